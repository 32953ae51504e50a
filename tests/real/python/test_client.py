"""Calls the methods of the client on a real cluster."""

import json
import pickle
from datetime import datetime, timedelta, timezone
from threading import Event, Thread
from urllib.request import Request, urlopen

import pytest
from confluent_kafka import Consumer, Producer

from samsa import SamsaError

pytestmark = pytest.mark.samsa(schema_registry=True)


def test_records_keep_their_bytes_headers_and_times(kafka):
    at = datetime.now(timezone.utc).replace(microsecond=0) + timedelta(minutes=30)
    headers = {"trace_id": b"\xff", "by": ["ada", None]}
    kafka.create_topic("orders", partitions=2, records=[{"key": "gone", "value": None, "partition": 0}])
    [written] = kafka.produce("orders", [{"key": b"\xfe", "value": "é", "headers": headers, "timestamp": at}], partition=1)
    kafka.produce("orders", [{"key": 7, "value": {"order_id": 7}, "headers": {"by": "shop"}}], partition=0)

    tombstone, order, binary = kafka.records("orders")
    assert (tombstone.key_text(), tombstone.value, tombstone.header("by")) == ("gone", None, None)
    assert (order.key_json(), order.json(), order.header("by")) == (7, {"order_id": 7}, "shop")
    assert (binary.key, binary.text(), written.timestamp) == (b"\xfe", "é", at.timestamp() * 1000)
    assert binary.headers == [("trace_id", b"\xff"), ("by", b"ada"), ("by", None)]
    assert kafka.records("orders", from_=at, partition=[0, 1]) == [binary]
    assert kafka.until.records("orders", field="order_id=7") == [order]
    kafka.create_topic("copy", partitions=2, records=[binary])
    assert kafka.records("copy") == [binary]
    kafka.delete_records("orders", 0, before=1)
    assert pickle.loads(pickle.dumps(kafka)).records("orders", limit=1) == [order]


def test_a_64_bit_id_keeps_its_digits(kafka):
    kafka.produce("orders", [{"value": {"id": 2**63 - 1, "price": 20.0}}])
    assert kafka.records("orders")[0].text() == '{"id":9223372036854775807,"price":20.0}'


def test_a_subject_encodes_a_value_and_json_decodes_it(kafka):
    schema = json.dumps({"schema": '"string"'}).encode()
    url = f"{kafka.access().schema_registry['url']}/subjects/names/versions"
    urlopen(Request(url, schema, {"Content-Type": "application/json"})).close()
    kafka.produce("names", [{"value": "ada"}], subject="names")
    [record] = kafka.records("names")
    assert (record.value[0], record.json()) == (0, "ada")


def test_errors_have_a_reason_and_the_code_of_kafka(kafka):
    kafka.create_topic("orders")
    with pytest.raises(SamsaError) as refused:
        kafka.create_topic("orders")
    assert refused.value.code == "TOPIC_ALREADY_EXISTS"
    kafka.delete_topic("orders")
    with pytest.raises(SamsaError, match="waited"):
        kafka.until.topic("orders", timeout_ms=1)


def test_advice_has_the_names_of_python(kafka):
    mistakes = {
        "is no record": lambda: kafka.produce("orders", ["1"]),
        "also for a single record": lambda: kafka.produce("orders", {"value": "1"}),
        "give a datetime, or whole milliseconds": lambda: kafka.produce("orders", [{"timestamp": 1.5}]),
        "timeout_s: there is no such field; did you mean timeout_ms?": lambda: kafka.until.records("a", timeout_s=1),
        'effect.delay_ms: "delayMs" is not': lambda: kafka.fault({}, {"delay_ms": "delayMs"}),
        "throttleTimeMs": lambda: kafka.fault({"api": "Produce"}, {"answer": {"throttleTimeM": 1}}),
        'add "registry": True': lambda: kafka.fault({}, {"http_error": 500}),
        "from_: ": lambda: kafka.records("orders", from_="soon"),
        "first call until.group('a/b c', 'Stable')": lambda: kafka.rebalance("a/b c"),
        "call remove_controller(1) first": lambda: kafka.remove_broker(1),
        "set_acls: start the cluster with the option acls=True": lambda: kafka.set_acls([]),
    }
    for advice, mistake in mistakes.items():
        with pytest.raises(SamsaError) as refused:
            mistake()
        assert advice in str(refused.value)


def test_a_reset_explains_why_produce_has_met_no_fault(kafka):
    kafka.fault({"client_id": "clientId"}, {"hold": True})
    kafka.produce("orders", [{"value": "1"}])
    [why] = kafka.reset()
    assert "{ client_id: 'clientId' }" in why
    assert why.endswith("only to Kafka clients, and not to methods such as produce() and records()")


def test_headers_with_numbers_as_names_keep_their_order(kafka):
    kafka.produce("orders", [{"headers": {"b": ["x", "y"], "2": b"\xff", "1": "z"}}])
    assert kafka.records("orders")[0].headers == [("b", b"x"), ("b", b"y"), ("2", b"\xff"), ("1", b"z")]


def test_a_fault_holds_a_request(kafka):
    kafka.create_topic("orders")
    held = kafka.fault({"api": "Produce", "client_id": "shop"}, {"hold": True})
    producer = Producer({**kafka.access().librdkafka, "client.id": "shop"})
    producer.produce("orders", "a book")
    held.reached()
    assert kafka.records("orders") == []
    held.release()
    producer.flush()
    assert kafka.requests(api="Produce", client_id="shop")[0]["topics"] == ["orders"]
    kafka.requests.clear()
    assert kafka.requests(api="Produce") == []

    cleared = kafka.fault({"api": "Produce"}, {"delay_ms": 1})
    kafka.clear_faults()
    removed = kafka.fault({"api": "Produce"}, {"delay_ms": 1})
    removed.remove()
    producer.produce("orders", "a lamp")
    producer.flush()
    assert (held.count, cleared.count, removed.count) == (1, 0, 0)


def test_the_clock_lets_records_expire(kafka):
    kafka.create_topic("orders", records=[{"value": "a book"}])
    later = kafka.clock.advance(timedelta(days=8))
    assert kafka.clock.now() >= later > datetime.now(timezone.utc) + timedelta(days=7)
    assert kafka.records("orders") == []


class TestWholeCluster:
    def test_a_group_rebalances(self, kafka):
        kafka.create_topic("orders", records=[{"value": "a book"}])
        group, revoked, done = "shop/a b", Event(), Event()
        options = {"auto.offset.reset": "earliest", "heartbeat.interval.ms": 100, "auto.commit.interval.ms": 100}
        consumer = Consumer({**kafka.access().librdkafka, **options, "group.id": group})
        consumer.subscribe(["orders"], on_revoke=lambda *_: revoked.set())

        def consume():
            while not done.is_set():
                consumer.poll(0.1)
            consumer.close()

        thread = Thread(target=consume, daemon=True)
        thread.start()
        kafka.until.lag(group, 0)
        kafka.rebalance(group)
        assert revoked.is_set()
        done.set()
        thread.join()
        kafka.move_coordinator(group, 2)
        kafka.until.group(group, "Empty")

    def test_nodes_come_and_go(self, kafka):
        kafka.create_topic("orders", replicas=[[1, 2, 3]])
        kafka.move_leader("orders", 0, 2)
        assert kafka.until.leader("orders", 0, is_=2) == 2
        node = kafka.node(2)
        for end in (node.stop, node.kill):
            end()
            assert not node.is_running()
            assert kafka.until.leader("orders", 0, not_=2) != 2
            node.start()
            kafka.until.in_sync("orders")
        broker, controller = kafka.add_broker(), kafka.add_controller()
        assert (len(kafka.brokers), len(kafka.nodes)) == (4, 5)
        kafka.remove_controller(controller.id)
        kafka.remove_broker(broker.id)
        assert len(kafka.brokers) == 3

    def test_a_leader_that_is_away_is_replaced(self, kafka):
        kafka.create_topic("orders", replicas=[[1, 2, 3]])
        node = kafka.node(1)
        for begin, end in (node.freeze, node.thaw), (lambda: kafka.partition([[1], [2, 3]]), kafka.heal):
            kafka.move_leader("orders", 0, 1)
            begin()
            assert kafka.until.leader("orders", 0, not_=1) != 1
            end()
            kafka.until.ready()
            kafka.until.in_sync("orders")


@pytest.mark.parametrize(
    "control",
    [
        lambda kafka: kafka.network.cut(["clients", 9]),
        lambda kafka: kafka.network.delay([1, 9], ms=2, jitter_ms=1),
        lambda kafka: kafka.network.lose([1, 9], 0.5),
        lambda kafka: kafka.network.limit(["clients", 9], bytes_per_second=1000),
        lambda kafka: kafka.disk(9).full(),
        lambda kafka: kafka.disk(9).fail("sync"),
        lambda kafka: kafka.disk(9).slow(ms=1),
        lambda kafka: kafka.disk(9).heal(),
    ],
)
def test_the_cluster_accepts_the_fields_and_looks_for_the_node(kafka, control):
    with pytest.raises(SamsaError, match="no node 9"):
        control(kafka)
