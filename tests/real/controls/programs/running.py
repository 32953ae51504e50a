"""librdkafka's clients. `../libraries.ts` describes the lines."""
import os
import sys
import threading

from confluent_kafka import Consumer, KafkaError, KafkaException, Producer

producers = {}
writing = threading.Lock()
protocols = {
    "eager": {"partition.assignment.strategy": "range", "heartbeat.interval.ms": 1000},
    "cooperative": {"partition.assignment.strategy": "cooperative-sticky", "heartbeat.interval.ms": 1000},
    "kip848": {"group.protocol": "consumer"},
}


def tell(*words):
    with writing:
        print(*words, flush=True)


def common(name):
    return {"bootstrap.servers": os.environ["KAFKA_BROKERS"], "client.id": name, "reconnect.backoff.max.ms": 1000}


def open_producer(name, kind):
    config = {**common(name), "enable.idempotence": kind != "plain"}
    if kind == "transactional":
        config["transactional.id"] = name
    producers[name] = Producer(config)
    if kind == "transactional":
        producers[name].init_transactions()


def consume(name, kind):
    def telling(event):
        return lambda _, partitions: [tell(name, event, each.partition) for each in partitions]

    group = {"group.id": name, "auto.offset.reset": "earliest", "auto.commit.interval.ms": 500}
    consumer = Consumer({**common(name), **group, **protocols[kind]})
    consumer.subscribe([name], on_assign=telling("assigned"), on_revoke=telling("revoked"))
    while True:
        message = consumer.poll(1)
        if message is None:
            continue
        if error := message.error():
            tell(name, "ended" if error.code() == KafkaError._FATAL else "error", error)
        else:
            tell(name, "read", message.value().decode())


def write(name, *values):
    results = []
    for partition, value in enumerate(values):
        producers[name].produce(name, value, partition=partition, on_delivery=lambda error, _: results.append(error))
    producers[name].flush()
    for error in filter(None, results):
        raise KafkaException(error)


commands = {
    "producer": open_producer,
    "consumer": lambda *words: threading.Thread(target=consume, args=words).start(),
    "write": write,
    "begin": lambda name: producers[name].begin_transaction(),
    "commit": lambda name: producers[name].commit_transaction(),
    "abort": lambda name: producers[name].abort_transaction(),
}


def obey(name, command, *words):
    try:
        commands[command](name, *words)
        tell(name, "answer", "ok")
    except Exception as why:
        tell(name, "answer", repr(why))


for line in sys.stdin:
    threading.Thread(target=obey, args=line.split()).start()
os._exit(0)
