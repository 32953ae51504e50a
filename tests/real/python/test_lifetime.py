"""However pytest ends, its cluster ends too, although a forked worker has inherited its files."""

import os
import signal
import subprocess
import sys
import time

import pytest

FORKING = """
import multiprocessing, os, pytest, signal

@pytest.fixture
def application(kafka):
    yield
    print("the teardown sees", len(kafka.nodes), "node")

@pytest.mark.samsa(brokers=1)
def test_worker(kafka, application):
    fork = multiprocessing.get_context("fork")
    closer = fork.Process(target=kafka.close)
    closer.start()
    closer.join()
    fork.Process(target=signal.pause, daemon=True).start()
    kafka.until.ready()
    signal.signal(signal.SIGINT, signal.default_int_handler)
    print("forked", flush=True)
    os.read(0, 1)
"""


@pytest.mark.parametrize("end", ["passes", "ctrl-c", "kill -9"])
def test_no_cluster_stays(tmp_path, end):
    (tmp_path / "test_worker.py").write_text(FORKING)
    with subprocess.Popen(
        [sys.executable, "-m", "pytest", "-qs"],
        cwd=tmp_path,
        env={**os.environ, "TMPDIR": str(tmp_path)},
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        text=True,
        start_new_session=True,
    ) as runner:
        assert runner.stdout.readline() == "forked\n"
        [data] = tmp_path.glob("samsa-*")
        if end == "kill -9":
            runner.kill()
            try:
                while data.exists():
                    time.sleep(0.05)
            finally:
                os.killpg(runner.pid, signal.SIGKILL)
            return
        if end == "ctrl-c":
            os.killpg(runner.pid, signal.SIGINT)
        output, _ = runner.communicate()
        assert runner.returncode == (0 if end == "passes" else 2), output
        assert "the teardown sees 1 node" in output
        assert not data.exists()
