"""A billing service with FastStream. Its argument is "default-ack" or "nack-on-error"."""
import asyncio
import os
import sys

from faststream import AckPolicy, FastStream
from faststream.kafka import KafkaBroker, KafkaMessage
from pydantic import BaseModel


class Order(BaseModel):
    id: str
    cents: int


broker = KafkaBroker(os.environ["KAFKA_URL"], acks="all")
invoices = broker.publisher("invoices")
# By default, a timer commits the offset of a record even if its handler has not succeeded.
policy = {"default-ack": {}, "nack-on-error": {"ack_policy": AckPolicy.NACK_ON_ERROR}}[sys.argv[1]]


@broker.subscriber("orders", group_id="billing", auto_offset_reset="earliest", **policy)
async def bill(order: Order, message: KafkaMessage) -> None:
    await invoices.publish({"order": order.id, "cents": order.cents}, key=message.raw_message.key)


asyncio.run(FastStream(broker).run())
