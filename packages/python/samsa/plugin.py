"""The plug-in for pytest. It starts nothing until a test takes one of its fixtures."""

import os
import tomllib
import warnings
from collections.abc import Generator, Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytest

from .cluster import Cluster, start_cluster
from .error import SamsaError
from .options import check_names, flags_of

# Each cluster is a process, so only those of the latest markers stay, beside the project's own.
MARKED_MAX = 2
# These options concern a test, so they need no cluster of their own.
OF_TEST: dict[str, tuple[object, ...]] = {"reset": (True, False), "unmet_faults": ("error", "warn", "ignore")}


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", "samsa(**options): options for the fixture kafka, such as brokers=1")


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item: pytest.Item) -> Generator[None, Any]:
    """A suite that comes from a container may count on its one broker."""
    report = (yield).get_result()
    clusters = getattr(item, "funcargs", {}).get("_samsa_clusters")
    if not (report.failed and report.when == "call" and clusters) or os.environ.get("SAMSA_CONTROL"):
        return
    if "brokers" not in {**clusters.of_project, **_marked(item, item.config.rootpath)}:
        advice = "If the test expects one, set brokers = 1 under [tool.samsa] in pyproject.toml."
        report.sections.append(("samsa", f"The cluster has 3 brokers. {advice}"))


@pytest.fixture
def kafka(request: pytest.FixtureRequest, _samsa_clusters: Clusters) -> Iterator[Cluster]:
    """A Kafka cluster in its initial state. Options come from @pytest.mark.samsa and [tool.samsa]."""
    clusters = _samsa_clusters
    with _without_traceback():
        marked = _marked(request.node, request.config.rootpath)
        options = {**clusters.of_project, **marked}
        check_names(options, OF_TEST)
        resets, reaction = (_choice(options, name) for name in OF_TEST)
        cluster = clusters.get(marked)
        if resets and (cluster in clusters.used or cluster is clusters.of_fixtures):
            cluster.reset()
    clusters.used.add(cluster)
    yield cluster
    if not resets:
        return
    with _without_traceback():
        unmet = "\n".join(cluster.reset())
    clusters.used.remove(cluster)
    # A test whose fault has met no request has not tested it.
    if unmet and reaction == "error":
        pytest.fail(unmet, pytrace=False)
    if unmet and reaction == "warn":
        warnings.warn(unmet)


@pytest.fixture(scope="session")
def kafka_cluster(_samsa_clusters: Clusters) -> Cluster:
    """The cluster of the tests without a marker, for fixtures that outlive a test."""
    with _without_traceback():
        cluster = _samsa_clusters.get({})
    # Otherwise only the first test would see what such a fixture has written.
    _samsa_clusters.of_fixtures = cluster
    return cluster


@pytest.fixture(scope="session")
def _samsa_clusters(pytestconfig: pytest.Config) -> Iterator[Clusters]:
    clusters = Clusters(_of_project(pytestconfig.rootpath))
    yield clusters
    clusters.close()


class Clusters:
    """The clusters of one process of pytest. Tests with the same options share one."""

    def __init__(self, of_project: dict[str, Any]) -> None:
        self.of_project = of_project
        # A test has had these clusters since their last reset.
        self.used: set[Cluster] = set()
        # Other fixtures may write to this one between any two tests.
        self.of_fixtures: Cluster | None = None
        # The one that was needed last comes last.
        self._running: dict[tuple[str, ...], Cluster] = {}
        self._shared: Cluster | None = None

    def get(self, marked: Mapping[str, Any]) -> Cluster:
        if os.environ.get("SAMSA_CONTROL") and not _of_cluster(marked):
            self._shared = self._shared or _of_samsa_run()
            return self._shared
        options = _of_cluster(_merged(self.of_project, marked))
        flags, usual = flags_of(options), flags_of(_of_cluster(self.of_project))
        cluster = self._running.pop(flags, None)
        if cluster and cluster._process and cluster._process.has_ended():
            cluster.close()
            cluster = None
        self._running[flags] = cluster or start_cluster(**options)
        for oldest in [each for each in self._running if each != usual][:-MARKED_MAX]:
            self._running.pop(oldest).close()
        return self._running[flags]

    def close(self) -> None:
        for cluster in self._running.values():
            cluster.close()


def _of_samsa_run() -> Cluster:
    if int(os.environ.get("PYTEST_XDIST_WORKER_COUNT", 1)) > 1:
        raise SamsaError("parallel tests would reset each other's cluster; run pytest -n without samsa run")
    cluster = Cluster(os.environ["SAMSA_CONTROL"], os.environ.get("SAMSA_ACCESS"))
    cluster.reset()
    return cluster


def _of_project(root: Path) -> dict[str, Any]:
    # With a file such as tests/pytest.ini, the root of pytest lies below the project.
    for folder in (root, *root.parents):
        file = folder / "pyproject.toml"
        if file.is_file():
            table = tomllib.loads(file.read_text("utf-8-sig")).get("tool", {}).get("samsa", {})
            options = {name.replace("-", "_"): value for name, value in table.items()}
            flat = {name: _flat(value) for name, value in options.items() if not _has_topic_options(name, value)}
            return _located({**options, **flat}, folder)
    return {}


def _has_topic_options(name: str, value: Any) -> bool:
    """`orders = { partitions = 6 }` must be rejected, and not become the topic `orders.partitions`."""
    tables = value.values() if name == "topics" and isinstance(value, dict) else []
    fields = {"partitions", "replication_factor", "replicationFactor", "config"}
    return any(isinstance(each, dict) and fields & each.keys() for each in tables)


def _flat(table: Any) -> Any:
    """TOML reads `num.partitions = 6` without quotes as a nested table."""
    if not isinstance(table, dict):
        return table
    flat = {}
    for name, value in table.items():
        if value and isinstance(value, dict):
            flat.update({f"{name}.{rest}": inner for rest, inner in _flat(value).items()})
        else:
            flat[name] = value
    return flat


def _marked(test: pytest.Item, root: Path) -> dict[str, Any]:
    """The marker of a test overrides that of its class, and that one overrides the module's."""
    options: dict[str, Any] = {}
    for marker in reversed(list(test.iter_markers("samsa"))):
        if marker.args:
            raise SamsaError("the marker takes only named options, as in @pytest.mark.samsa(brokers=1)")
        options = _merged(options, marker.kwargs)
    return _located(options, root)


def _merged(outer: Mapping[str, Any], inner: Mapping[str, Any]) -> dict[str, Any]:
    """Tables such as `config` are joined, and all other values are replaced."""
    merged = {**outer, **inner}
    for name, value in inner.items():
        if isinstance(value, Mapping) and isinstance(outer.get(name), Mapping):
            merged[name] = {**outer[name], **value}
    return merged


def _located(options: dict[str, Any], folder: Path) -> dict[str, Any]:
    return {**options, "setup": folder / str(options["setup"])} if options.get("setup") else options


def _of_cluster(options: Mapping[str, Any]) -> dict[str, Any]:
    return {name: value for name, value in options.items() if name not in OF_TEST}


def _choice(options: Mapping[str, Any], name: str) -> object:
    choices = OF_TEST[name]
    chosen = options.get(name, choices[0])
    if chosen not in choices:
        raise SamsaError(f"{name}: {chosen!r} is not one of {choices}")
    return chosen


@contextmanager
def _without_traceback() -> Iterator[None]:
    try:
        yield
    except SamsaError as error:
        raise pytest.fail.Exception(f"samsa: {error}", pytrace=False) from None
