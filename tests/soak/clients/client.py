"""The librdkafka client of the soak test. programs.ts describes its arguments, commands and answers."""
import logging
import os
import queue
import sys
import threading
import traceback

from confluent_kafka import Consumer, KafkaError, KafkaException, Producer

name, group, topics = sys.argv[1:]
client = {
    "bootstrap.servers": os.environ["BROKERS"],
    "security.protocol": "SASL_SSL",
    "ssl.ca.location": os.environ["CA_FILE"],
    "sasl.mechanism": "SCRAM-SHA-512",
    "sasl.username": "load",
    "sasl.password": os.environ["PASSWORD"],
    "socket.timeout.ms": 10000,
    "socket.connection.setup.timeout.ms": 5000,
    "reconnect.backoff.max.ms": 1000,
}
producing = {**client, "request.timeout.ms": 10000, "enable.idempotence": True}
transactions = queue.Queue()


def say(*words):
    # One write for each line, because several threads print.
    os.write(1, (" ".join(map(str, words)) + "\n").encode())


def delivered(failure, record):
    record_id = record.value().decode().strip()
    if failure is None:
        say("acknowledged", record_id, -1 if record.offset() is None else record.offset())
    else:
        say("expired" if failure.code() == KafkaError._MSG_TIMED_OUT else "failed", record_id, failure)


class EpochWatch(logging.Handler):
    def emit(self, entry):
        text = entry.getMessage()
        if entry.levelno > logging.DEBUG or text.startswith(("DRAIN", "ERRSEQ")):
            print(entry.created, text, file=sys.stderr)
        if "epoch bump" in text and text.endswith("skipped sequence numbers"):
            say("overtaken")


def send(producer, records):
    for record in records:
        topic, partition, key, record_id, padding = record.split(",")
        producer.produce(topic, record_id + " " * int(padding), key, int(partition), on_delivery=delivered)


def transact():
    producer = None
    while True:
        command, records = transactions.get()
        try:
            if producer is None:
                producer = Producer({**producing, "transactional.id": name})
                producer.init_transactions(60)
            producer.begin_transaction()
            send(producer, records)
            producer.flush()
            (producer.commit_transaction if command == "commit" else producer.abort_transaction)(60)
            say("ended")
        except KafkaException as failure:
            producer = None
            say("unknown", failure)


def consume():
    timeouts = {"session.timeout.ms": 10000, "max.poll.interval.ms": 30000}
    consumer = Consumer({**client, **timeouts, "group.id": group, "auto.offset.reset": "earliest", "check.crcs": True})
    consumer.subscribe(topics.split(","), on_assign=lambda *_: say("assigned"))
    while True:
        record = consumer.poll()
        if record.error():
            print(record.error(), file=sys.stderr)
        else:
            say("read", record.value().decode().strip(), record.offset(), f"{record.topic()}-{record.partition()}")


def report():
    while True:
        idempotent.poll(1)


def end(failure):
    traceback.print_exception(failure.exc_value)
    os._exit(1)


threading.excepthook = end
log = logging.Logger(name)
log.addHandler(EpochWatch())
# Some faults outlast this timeout. librdkafka then raises its epoch, and may write records twice.
idempotent = Producer({**producing, "delivery.timeout.ms": 15000, "compression.type": "zstd", "debug": "eos", "logger": log})
for work in (transact, consume, report):
    threading.Thread(target=work, daemon=True).start()
for line in sys.stdin:
    command, *records = line.split()
    if command == "send":
        send(idempotent, records)
    else:
        transactions.put((command, records))
os._exit(0)
