"""logins.py FILE...: writes two records with each file of properties, in JSON. ../../logins.test.ts describes the story."""
import json
import os
import sys
import time
from pathlib import Path

from confluent_kafka import Producer

hang_s = int(os.environ["SAMSA_WAIT_TIMEOUT_MS"]) // 1000
configs = [json.loads(Path(file).read_text()) for file in sys.argv[1:]]
producers = [(Producer(config), config["client.id"]) for config in configs]


def write(value):
    for producer, topic in producers:
        producer.produce(topic, value)
    for producer, _ in producers:
        assert producer.flush(hang_s) == 0


write("before")
time.sleep(3)
write("after")
