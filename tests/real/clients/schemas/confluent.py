"""Python's confluent-kafka does the work that job.ts describes."""
import json
import sys

from confluent_kafka import OFFSET_BEGINNING, Consumer, Producer, TopicPartition
from confluent_kafka.schema_registry import (
    Schema,
    SchemaReference,
    SchemaRegistryClient,
    header_schema_id_serializer,
)
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.error import SchemaRegistryError
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf import descriptor_pb2, descriptor_pool, json_format, message_factory
from google.protobuf import timestamp_pb2  # noqa: F401, it adds its file to the pool

job = json.loads(sys.argv[1])
kafka = {
    "bootstrap.servers": job["bootstrap"],
    "security.protocol": "SASL_PLAINTEXT",
    "sasl.mechanism": "PLAIN",
    "sasl.username": job["username"],
    "sasl.password": job["password"],
}

pool = descriptor_pool.Default()
for descriptor in job["descriptors"]:
    pool.Add(json_format.ParseDict(descriptor, descriptor_pb2.FileDescriptorProto()))
Order = message_factory.GetMessageClass(pool.FindMessageTypeByName("shop.Order"))


def connect(password=job["password"]):
    login = f"{job['username']}:{password}"
    return SchemaRegistryClient({"url": job["url"], "basic.auth.user.info": login})


def serialize(client, format, conf, context):
    if format == "PROTOBUF":
        order = json_format.ParseDict(job["order"], Order())
        return ProtobufSerializer(Order, client, conf)(order, context)
    schemas = job["formats"][format]
    name = schemas["name"]
    client.register_schema(name, Schema(schemas["address"], format))
    schema = Schema(schemas["order"], format, [SchemaReference(name, name, 1)])
    if format == "AVRO":
        return AvroSerializer(client, schema, conf=conf)(job["order"], context)
    return JSONSerializer(schema, client, conf=conf)(job["order"], context)


def write(client):
    producer = Producer(kafka)
    for format in job["formats"]:
        for key, conf in {"id": {}, "guid": {"schema.id.serializer": header_schema_id_serializer}}.items():
            context = SerializationContext(f"python-{format}", MessageField.VALUE, [])
            value = serialize(client, format, conf, context)
            producer.produce(context.topic, value, key, headers=context.headers)
    producer.flush()


def status_of(call):
    try:
        call()
        return 200
    except SchemaRegistryError as error:
        return error.http_status_code


def admin(client, subject):
    first, compatible, incompatible = (Schema(job[key]) for key in ("first", "compatible", "incompatible"))
    first_id = client.register_schema(subject, first)
    second_id = client.register_schema(subject, compatible)
    client.set_compatibility(subject, "FULL")
    return {
        "incompatible": status_of(lambda: client.register_schema(subject, incompatible)),
        "isCompatible": client.test_compatibility(subject, incompatible),
        "isFound": connect().lookup_schema(subject, first).schema_id == first_id,
        "isLatest": client.get_latest_version(subject).schema_id == second_id,
        "isListed": subject in client.get_subjects() and subject in client.get_subjects_by_schema_id(first_id),
        "isReferenced": len(client.get_referenced_by(job["formats"]["AVRO"]["name"], 1)) > 0,
        "types": sorted(client.get_schema_types()),
        "contexts": client.get_contexts(),
        "versions": client.get_versions(subject),
        "level": client.get_compatibility(subject),
        "defaultLevel": client.get_compatibility(),
        "mode": client.update_mode(subject, "READONLY") and client.get_mode(subject),
        "defaultMode": client.delete_mode(subject) and client.get_global_mode(),
        "deletedVersion": client.delete_version(subject, 2),
        "deletedSoftly": client.delete_subject(subject),
        "deletedForGood": client.delete_subject(subject, permanent=True),
        "unknown": status_of(lambda: client.get_versions(subject)),
        "wrongPassword": status_of(connect("wrong").get_subjects),
    }


def read(client):
    protobuf = ProtobufDeserializer(Order, schema_registry_client=client)
    deserializers = {
        "AVRO": AvroDeserializer(client),
        "JSON": JSONDeserializer(None, schema_registry_client=client),
        "PROTOBUF": lambda value, context: json_format.MessageToDict(protobuf(value, context)),
    }
    consumer = Consumer({**kafka, "group.id": "python", "enable.auto.commit": False})
    consumer.assign([TopicPartition(topic, 0, OFFSET_BEGINNING) for topic in job["topics"]])
    values = {}
    while len(values) < job["count"]:
        record = consumer.poll()
        if record.error():
            continue
        context = SerializationContext(record.topic(), MessageField.VALUE, record.headers())
        try:
            value = deserializers[record.topic().split("-")[1]](record.value(), context)
        except Exception as error:
            value = repr(error)
        values[f"{record.topic()} {record.key().decode()}"] = value
    consumer.close()
    return values


write(connect())
print(json.dumps({"admin": admin(connect(), "python-admin"), "read": read(connect())}))
