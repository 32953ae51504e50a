"""Billing services with confluent-kafka. The arguments name a service and its variant."""
import json
import os
import queue
import signal
import sqlite3
import sys
import threading
import time
from contextlib import closing
from datetime import datetime, timezone

from confluent_kafka import Consumer, KafkaError, KafkaException, Producer

BROKERS = {"bootstrap.servers": os.environ["KAFKA_BROKERS"]}
running = True


def stop(*_):
    global running
    running = False


def fail(error):
    print(f"billing failed: {error}", file=sys.stderr, flush=True)
    os._exit(1)


def subscribe(config):
    consumer = Consumer({
        **BROKERS,
        "group.id": "billing",
        "auto.offset.reset": "earliest",
        "auto.commit.interval.ms": 1000,
        **config,
    })
    consumer.subscribe(["orders"])
    return closing(consumer)


def next_orders(consumer):
    orders = []
    for message in consumer.consume(100, 0.2):
        if not message.error():
            orders.append(message)
        elif message.error().fatal():
            raise KafkaException(message.error())
    return orders


def store_offset(consumer, message):
    try:
        consumer.store_offsets(message)
    except KafkaException as error:
        # The partition was revoked, and its next owner bills the order again.
        if error.args[0].code() != KafkaError._STATE:
            raise


def send_invoice(producer, message):
    order = json.loads(message.value())
    time.sleep(0.02)  # Stands for a call to a tax service.
    issued = datetime.now(timezone.utc).isoformat()
    invoice = json.dumps({"order": order["id"], "cents": order["cents"], "issued": issued})
    producer.produce("invoices", invoice, message.key(), on_delivery=lambda error, _: error and fail(error))


def workers(variant):
    """Each partition belongs to one worker, so the orders of a customer stay in order."""
    stores_when_done = variant == "store-when-done"
    # A worker that called the consumer would wait for as long as the main thread polls.
    done = queue.Queue()

    def work(inbox):
        producer = Producer({**BROKERS, "enable.idempotence": True})
        while (message := inbox.get()) is not None:
            send_invoice(producer, message)
            producer.flush()
            if stores_when_done:
                done.put(message)

    with subscribe({"enable.auto.offset.store": not stores_when_done}) as consumer:
        inboxes = [queue.Queue(), queue.Queue()]
        threads = [threading.Thread(target=work, args=(inbox,), daemon=True) for inbox in inboxes]
        for thread in threads:
            thread.start()
        while running:
            for message in next_orders(consumer):
                inboxes[message.partition() % len(inboxes)].put(message)
            while not done.empty():
                store_offset(consumer, done.get())
        for inbox, thread in zip(inboxes, threads):
            inbox.put(None)
            thread.join()


def batches(variant):
    """Closing the consumer commits the stored offsets."""
    # With these settings, no invoice overtakes one that has failed.
    in_order = {"enable.idempotence": True, "enable.gapless.guarantee": True, "max.in.flight": 1}
    producer = Producer({**BROKERS, **in_order})
    with subscribe({"enable.auto.offset.store": False}) as consumer:
        while running:
            orders = next_orders(consumer)
            for message in orders:
                send_invoice(producer, message)
            if variant == "flush":
                producer.flush()
            else:
                while running and len(producer) > 0:
                    producer.poll(0.1)
            for message in orders:
                store_offset(consumer, message)


def database(variant, path):
    connection = sqlite3.connect(path)
    insert = "INSERT INTO invoices SELECT :id, :customer, :cents"
    if variant != "insert-always":
        insert += " WHERE NOT EXISTS (SELECT 1 FROM invoices WHERE order_id = :id)"

    def save(message):
        with connection:
            connection.execute(insert, {**json.loads(message.value()), "customer": message.key().decode()})

    with subscribe({"enable.auto.commit": False}) as consumer:
        while running:
            for message in next_orders(consumer):
                if variant == "commit-then-insert":
                    consumer.commit(message, asynchronous=False)
                    save(message)
                else:
                    save(message)
                    consumer.commit(message, asynchronous=False)


signal.signal(signal.SIGTERM, stop)
threading.excepthook = lambda failure: fail(failure.exc_value)
{"workers": workers, "batches": batches, "database": database}[sys.argv[1]](*sys.argv[2:])
