"""
The loop that both Python programs of the client matrix share: it reads commands as JSON lines from
standard input and prints answers and events as JSON lines. `../client.ts` sends the commands.
"""
import json
import os
import sys
import threading

bootstrap = sys.argv[1]
# The hang limit of the tests, in place of each timeout.
hang_s = int(os.environ["SAMSA_WAIT_TIMEOUT_MS"]) // 1000
writing = threading.Lock()


def tell(**line):
    with writing:
        sys.stdout.write(json.dumps(line, separators=(",", ":")) + "\n")
        sys.stdout.flush()


def text(data):
    return None if data is None else data.decode()


def encoded(value):
    return None if value is None else value.encode()


def record(offset, timestamp, key, value, headers):
    return {
        "offset": offset,
        "timestamp": timestamp,
        "key": text(key),
        "value": text(value),
        "headers": {name: text(data) for name, data in headers or []},
    }


def commands():
    """Yields id, name and arguments of each command, until standard input closes."""
    for line in sys.stdin:
        command = json.loads(line)
        yield command.pop("id"), command.pop("do"), command
