import pytest
from confluent_kafka import Producer


def test_an_order_is_stored_once_although_the_answer_is_lost(kafka):
    lost = kafka.fault({"api": "Produce"}, {"disconnect": "after"})

    producer = Producer({"bootstrap.servers": kafka.bootstrap_servers, "enable.idempotence": True})
    producer.produce("orders", "a book")
    producer.flush()

    assert lost.count == 1
    assert [record.text() for record in kafka.records("orders")] == ["a book"]


@pytest.mark.samsa(brokers=1, security="SASL_SSL")
def test_an_order_is_stored_after_a_login(kafka):
    producer = Producer(kafka.access().librdkafka)
    producer.produce("orders", '{"item": "a lamp"}')

    [order] = kafka.until.records("orders", 1)
    assert order.json() == {"item": "a lamp"}
