"""Python's clients get into each kind of secured cluster with the options of `access()`."""

import asyncio

import pytest
from aiokafka import AIOKafkaProducer
from confluent_kafka import Producer
from kafka import KafkaProducer

from samsa import SamsaError, start_cluster


async def send_with_aiokafka(options):
    async with AIOKafkaProducer(**options) as producer:
        await producer.send_and_wait("orders", b"aiokafka")


@pytest.mark.parametrize(
    "options",
    [{}, {"security": "SSL"}, {"security": "SASL_PLAINTEXT"}, {"security": "SASL_SSL", "sasl_mechanism": "SCRAM-SHA-512"}],
)
def test_three_clients_write_as_the_user_that_the_acls_allow(options):
    with start_cluster(brokers=1, topics=["orders"], acls=True, **options) as cluster:
        cluster.set_acls([{"user": "client" if options else "ANONYMOUS", "allow": "Write", "topic": "orders"}])
        access = cluster.access()
        confluent = Producer(access.librdkafka)
        confluent.produce("orders", "confluent")
        confluent.flush()
        pure = KafkaProducer(**access.kafka_python)
        pure.send("orders", b"kafka-python").get()
        pure.close()
        asyncio.run(send_with_aiokafka(access.kafka_python))
        assert [each.text() for each in cluster.records("orders")] == ["confluent", "kafka-python", "aiokafka"]


@pytest.mark.samsa(brokers=1, security="SASL_PLAINTEXT", sasl_mechanism="OAUTHBEARER")
def test_confluent_kafka_fetches_a_token(kafka):
    producer = Producer(kafka.access("admin").librdkafka)
    producer.produce("orders", "a book")
    assert kafka.until.records("orders")[0].text() == "a book"
    with pytest.raises(SamsaError, match="there are admin, client"):
        kafka.access("nobody")
