from confluent_kafka import Producer


def test_an_order_is_stored_once_although_the_answer_is_lost(samsa):
    lost = samsa.post("/faults", match={"api": "Produce"}, effect={"disconnect": "after"})

    producer = Producer({"bootstrap.servers": samsa.brokers, "enable.idempotence": True})
    producer.produce("orders", "a book")
    producer.flush()

    assert samsa.get(f"/faults/{lost['fault']}")["count"] == 1
    assert [record["value"] for record in samsa.get("/topics/orders/records")["records"]] == ["a book"]


def test_each_test_begins_without_the_orders_of_others(samsa):
    samsa.post("/topics/orders", records=[{"value": "a lamp"}])

    assert [record["value"] for record in samsa.get("/topics/orders/records")["records"]] == ["a lamp"]
