"""A member of a consumer group: prints its records and assignments, and leaves on SIGTERM.

group_member.py BOOTSTRAP GROUP TOPIC
"""
import os
import signal
import sys

from confluent_kafka import Consumer

bootstrap, group, topic = sys.argv[1:4]
hang_s = int(os.environ["SAMSA_WAIT_TIMEOUT_MS"]) // 1000
consumer = Consumer(
    {
        "bootstrap.servers": bootstrap,
        "group.id": group,
        "auto.offset.reset": "earliest",
        "auto.commit.interval.ms": 200,
        "session.timeout.ms": hang_s * 1000,
        "max.poll.interval.ms": hang_s * 1000,
        "heartbeat.interval.ms": 300,
    }
)
going = True


def leave(*_):
    global going
    going = False


signal.signal(signal.SIGTERM, leave)


def owned(_, partitions):
    print("owns", ",".join(str(p.partition) for p in partitions), flush=True)


consumer.subscribe([topic], on_assign=owned)
while going:
    message = consumer.poll(0.1)
    if message is None:
        continue
    if message.error():
        print("error", message.error(), flush=True)
        continue
    print("read", message.partition(), message.offset(), message.value().decode(), flush=True)
consumer.close()
print("left", flush=True)
