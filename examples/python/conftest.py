"""Copy this file beside your tests. A test that takes `samsa` gets a Kafka cluster in its initial state."""

import json
import os
import shutil
import subprocess
from urllib.error import HTTPError
from urllib.request import ProxyHandler, Request, build_opener

import pytest

# Add your options here, such as "--topic", "orders:6" or "--setup", "kafka.yaml".
START = ["start", "--ephemeral", "--port", "0", "--control", "0", "--no-console", "--json", "--stop-at-eof"]


class Samsa:
    def __init__(self, brokers, control):
        self.brokers = brokers
        self.control = control

    def get(self, path):
        return self.request("GET", path)

    def post(self, path, /, **body):
        return self.request("POST", path, body)

    def request(self, method, path, body=None):
        data = None if body is None else json.dumps(body).encode()
        url = f"{self.control}/{path.lstrip('/')}"
        try:
            # The cluster runs on this machine, so no proxy may get its requests.
            with build_opener(ProxyHandler({})).open(Request(url, data, method=method)) as answer:
                return json.load(answer)
        except HTTPError as error:
            raise RuntimeError(f"{method} {path}: {error.read().decode()}") from None


@pytest.fixture(scope="session")
def samsa_cluster():
    """One cluster for each process of pytest, or that of `samsa run --control`."""
    if "SAMSA_CONTROL" in os.environ:
        if int(os.environ.get("PYTEST_XDIST_WORKER_COUNT", 1)) > 1:
            pytest.fail("parallel tests would reset each other's cluster; run pytest -n without samsa run", False)
        shared = Samsa(os.environ["KAFKA_BROKERS"], os.environ["SAMSA_CONTROL"])
        shared.post("/reset")
        yield shared
        return
    command = shutil.which(os.environ.get("SAMSA", "samsa"))
    if command is None:
        pytest.fail("samsa is missing; run `npm install --global FOLDER_OF_SAMSA`, or set SAMSA to its path", False)
    # The cluster stops when its input is closed, so it also ends if pytest is killed.
    with subprocess.Popen([command, *START], stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        for event in map(json.loads, process.stdout):
            if event["event"] == "ready":
                yield Samsa(event["bootstrap.servers"], event["control"])
                return
            if event["event"] == "error":
                pytest.fail(f"samsa has not started: {event['message']}", False)
        pytest.fail("samsa has not started; see its output", False)


@pytest.fixture
def samsa(samsa_cluster):
    yield samsa_cluster
    # A test whose fault has met no request has not tested it.
    for unmet in samsa_cluster.post("/reset").get("unmetFaults", []):
        pytest.fail(unmet, False)
