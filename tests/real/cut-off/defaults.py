"""librdkafka with its default timeouts. clients.ts describes its arguments and output."""
import os
import sys
import threading
import time

from confluent_kafka import Consumer, KafkaException, Producer

topic, group, copier_group, transactional_id = sys.argv[1:]
client = {"bootstrap.servers": os.environ["BROKERS"]}
if "CA_FILE" in os.environ:
    client |= {
        "security.protocol": "SASL_SSL",
        "ssl.ca.location": os.environ["CA_FILE"],
        "sasl.mechanism": "SCRAM-SHA-512",
        "sasl.username": "load",
        "sasl.password": os.environ["PASSWORD"],
    }
# If the group's coordinator leaves the cluster, send_offsets_to_transaction waits until any connection opens or
# closes (librdkafka #5511).
WORKAROUND = {"connections.max.idle.ms": 2000}


def say(role, partition):
    # One write for each line, because several threads print.
    os.write(1, f"{role} {partition}\n".encode())


def delivered(failure, record):
    if failure is None:
        say("producer", record.partition())
    else:
        print(failure, file=sys.stderr)


def consume():
    consumer = Consumer({**client, "group.id": group})
    consumer.subscribe([topic])
    while True:
        record = consumer.poll()
        if not record.error():
            say("group", record.partition())


def copy(consumer, producer):
    producer.init_transactions()
    for position in consumer.committed(consumer.assignment()):
        if position.offset >= 0:
            consumer.seek(position)
    while True:
        records = [record for record in consumer.consume(1000, 0.5) if not record.error()]
        if not records:
            continue
        producer.begin_transaction()
        for record in records:
            producer.produce(f"{topic}-copy", "x", partition=record.partition())
        offsets = consumer.position(consumer.assignment())
        producer.send_offsets_to_transaction(offsets, consumer.consumer_group_metadata())
        producer.commit_transaction()
        for partition in {record.partition() for record in records}:
            say("copier", partition)


def keep_copying():
    """After a failure, a new producer continues at the committed offsets."""
    consumer = Consumer({**client, "group.id": copier_group, "enable.auto.commit": False})
    consumer.subscribe([topic])
    while True:
        try:
            copy(consumer, Producer({**client, **WORKAROUND, "transactional.id": transactional_id}))
        except KafkaException as failure:
            print(failure, file=sys.stderr)


for work in (consume, keep_copying):
    threading.Thread(target=work, daemon=True).start()
plain = Producer(client)
while True:
    for index in range(3):
        plain.produce(topic, "x", partition=index, on_delivery=delivered)
    time.sleep(0.5)
    plain.poll(0)
