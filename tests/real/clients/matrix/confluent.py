"""confluent-kafka (librdkafka) in the client matrix: confluent.py BOOTSTRAP"""
import threading
import traceback

import confluent_kafka
from confluent_kafka import Consumer, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic
from serve import bootstrap, commands, encoded, hang_s, record, tell, text

common = {"bootstrap.servers": bootstrap}
admin = AdminClient(common)
producers = {}
members = {}


def consumer_of(group, **config):
    return Consumer(
        {**common, "group.id": group, "auto.offset.reset": "earliest", **config}
    )


def create(topic, partitions, replicas):
    for done in admin.create_topics([NewTopic(topic, partitions, replicas)]).values():
        done.result(hang_s)


def topics():
    return {"topics": list(admin.list_topics(timeout=hang_s).topics)}


def produce(topic, codec, records):
    if codec not in producers:
        producers[codec] = Producer(
            {**common, "enable.idempotence": True, "compression.type": codec, "linger.ms": 1}
        )
    refused = []
    for one in records:
        producers[codec].produce(
            topic,
            partition=one["partition"],
            key=encoded(one["key"]),
            value=encoded(one["value"]),
            headers=one.get("headers"),
            timestamp=one.get("timestamp", 0),
            on_delivery=lambda error, _: error and refused.append(str(error)),
        )
    if producers[codec].flush(hang_s) > 0 or refused:
        raise RuntimeError(f"not all were acknowledged: {refused}")


def read(topic, partition, count, timestamp=None):
    consumer = consumer_of("readers", **{"enable.auto.commit": False})
    wanted = TopicPartition(topic, partition)
    if timestamp is None:
        wanted.offset, _ = consumer.get_watermark_offsets(wanted, timeout=hang_s)
    else:
        wanted.offset = timestamp
        [wanted] = consumer.offsets_for_times([wanted], timeout=hang_s)
    consumer.assign([wanted])
    found = []
    while len(found) < count:
        message = consumer.poll(1)
        if message is None or message.error():
            continue
        _, time = message.timestamp()
        found.append(
            record(message.offset(), time, message.key(), message.value(), message.headers())
        )
    consumer.close()
    return {"start": wanted.offset, "records": found}


def begin(transactional_id):
    if transactional_id not in producers:
        producers[transactional_id] = Producer({**common, "transactional.id": transactional_id})
        producers[transactional_id].init_transactions(hang_s)
    producers[transactional_id].begin_transaction()
    return producers[transactional_id]


def end(producer, commit):
    if commit:
        producer.commit_transaction(hang_s)
    else:
        producer.abort_transaction(hang_s)


def transact(transactionalId, topic, records, commit):
    producer = begin(transactionalId)
    for one in records:
        producer.produce(topic, partition=one["partition"], value=encoded(one["value"]))
    try:
        end(producer, commit)
    except confluent_kafka.KafkaException:
        # Another producer with the same transactional id ends the transaction.
        del producers[transactionalId]
        raise


def transform(transactionalId, group, topic, to, count, commit):
    consumer = consumer_of(group, **{"enable.auto.commit": False})
    consumer.subscribe([topic])
    producer = begin(transactionalId)
    seen = 0
    while seen < count:
        message = consumer.poll(1)
        if message is None or message.error():
            continue
        producer.produce(to, key=message.key(), value=message.value().upper())
        seen += 1
    positions = consumer.position(consumer.assignment())
    producer.send_offsets_to_transaction(positions, consumer.consumer_group_metadata(), hang_s)
    end(producer, commit)
    consumer.close()


def read_as_member(member, consumer, leaving):
    while not leaving.is_set():
        message = consumer.poll(0.1)
        if message is None or message.error():
            continue
        tell(
            member=member,
            partition=message.partition(),
            offset=message.offset(),
            value=text(message.value()),
        )
    consumer.close()


def join(member, group, topic, protocol="classic"):
    times = {"heartbeat.interval.ms": 500, "session.timeout.ms": hang_s * 1000, "max.poll.interval.ms": hang_s * 1000}
    consumer = consumer_of(group, **(times if protocol == "classic" else {"group.protocol": protocol}))
    consumer.subscribe(
        [topic],
        on_assign=lambda _, owned: tell(member=member, owns=[one.partition for one in owned]),
    )
    leaving = threading.Event()
    thread = threading.Thread(target=read_as_member, args=(member, consumer, leaving))
    members[member] = (thread, leaving)
    thread.start()


def leave(member):
    thread, leaving = members.pop(member)
    leaving.set()
    thread.join()


def lag(group, topic, partitions):
    consumer = consumer_of(group)
    wanted = [TopicPartition(topic, partition) for partition in range(partitions)]
    found = [
        {
            "partition": one.partition,
            "committed": one.offset,
            "end": consumer.get_watermark_offsets(one, timeout=hang_s)[1],
        }
        for one in consumer.committed(wanted, timeout=hang_s)
    ]
    consumer.close()
    return {"lag": found}


def delete_records(topic, partition, offset):
    for done in admin.delete_records([TopicPartition(topic, partition, offset)]).values():
        done.result(hang_s)


known = {
    "create": create,
    "topics": topics,
    "produce": produce,
    "read": read,
    "transact": transact,
    "transform": transform,
    "join": join,
    "leave": leave,
    "lag": lag,
    "deleteRecords": delete_records,
}

tell(
    client="confluent-kafka",
    version=confluent_kafka.__version__,
    codecs=["none", "gzip", "snappy", "lz4", "zstd"],
    lacks=[],
    idempotent=True,
)
for number, name, arguments in commands():
    try:
        tell(id=number, answer=known[name](**arguments) or {})
    except Exception:
        tell(id=number, answer={"error": traceback.format_exc()})
for member in list(members):
    leave(member)
