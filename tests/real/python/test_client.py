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
    with pytest.raises(SamsaError, match="is no record"):
        kafka.produce("orders", {"value": "1"})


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
    assert kafka.clock.advance(timedelta(days=8)) > datetime.now(timezone.utc) + timedelta(days=7)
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
        node, network = kafka.node(1), kafka.network
        for begin, end in (node.freeze, node.thaw), (lambda: network.partition([[1], [2, 3]]), network.heal):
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
