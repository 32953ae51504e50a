"""The controls of a cluster. They have the names of the JavaScript test kit, in snake case."""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from typing import Any, Literal, Unpack

from .access import Access, read_access
from .control import Control, in_api_terms
from .names import in_python_terms
from .options import (
    ClusterOptions,
    FaultEffect,
    FaultMatch,
    Limit,
    Peer,
    ProduceOptions,
    Reading,
    RecordFilter,
    RequestFilter,
    TopicOptions,
    flags_of,
)
from .process import Process
from .records import Record, RecordToSend, Written, from_json, to_json


def start_cluster(**options: Unpack[ClusterOptions]) -> Cluster:
    """Starts a cluster on free ports. It ends with `close()`, with its `with` block, or with this process."""
    process = Process(flags_of(options))
    cluster = Cluster(process.ready["control"], process.ready.get("access"))
    cluster._process = process
    return cluster


class Cluster:
    def __init__(self, control_url: str, access_file: str | None = None) -> None:
        """Connects to a cluster that runs with `--control`."""
        self.control_url = control_url
        self._access_file = access_file
        self._process: Process | None = None
        self._call = Control(control_url)
        self.until = Until(self._call)
        self.network = Network(self._call)
        self.clock = Clock(self._call)
        self.requests = Requests(self._call)
        described = self._call("GET", "cluster")
        self.cluster_id: str = described["clusterId"]
        self.schema_registry_url: str | None = described.get("schemaRegistryUrl")

    @property
    def bootstrap_servers(self) -> str:
        """The addresses of all brokers, running or not, with commas between them."""
        return str(self._call("GET", "cluster")["bootstrapServers"])

    def get_bootstrap_server(self) -> str:
        """Returns `bootstrap_servers`, as a container does."""
        return self.bootstrap_servers

    @property
    def brokers(self) -> list[str]:
        return self.bootstrap_servers.split(",")

    @property
    def nodes(self) -> list[Node]:
        return [self.node(each["id"]) for each in self._call("GET", "cluster")["nodes"]]

    def access(self, user: str = "client") -> Access:
        """Returns the addresses for clients, and in a secured cluster also the certificates and the credentials."""
        return read_access(self._access_file, user, self.bootstrap_servers, self.schema_registry_url)

    def create_topic(
        self, name: str, *, records: Iterable[RecordToSend | Record] = (), **options: Unpack[TopicOptions]
    ) -> None:
        self._call("POST", "topics", name, records=to_json(records, options), **options)

    def delete_topic(self, name: str) -> None:
        self._call("DELETE", "topics", name)

    def produce(
        self, topic: str, records: Iterable[RecordToSend | Record], **options: Unpack[ProduceOptions]
    ) -> list[Written]:
        answer = self._call("POST", "topics", topic, "records", records=to_json(records, options), **options)
        return [Written(each["partition"], each["offset"], each["timestamp"]) for each in answer["stored"]]

    def records(self, topic: str, *, limit: int | None = None, **options: Unpack[Reading]) -> list[Record]:
        """Returns the records that the topic has now. `until.records` waits for them."""
        answer = self._call("GET", "topics", topic, "records", limit=limit, **options)
        return [from_json(each) for each in answer["records"]]

    def delete_records(self, topic: str, partition: int, before: int) -> None:
        self._call("DELETE", "topics", topic, "partitions", partition, "records", before=before)

    def move_leader(self, topic: str, partition: int, node: int) -> None:
        self._call("POST", "topics", topic, "partitions", partition, "leader", node=node)

    def move_coordinator(self, group: str, node: int) -> None:
        self._call("POST", "groups", group, "coordinator", node=node)

    def rebalance(self, group: str, *, timeout_ms: int | None = None) -> None:
        """Returns when the group is stable again, so its consumers must poll in another thread."""
        self._call("POST", "groups", group, "rebalance", timeout_ms=timeout_ms)

    def set_acls(self, rules: Iterable[Mapping[str, object]]) -> None:
        self._call("POST", "acls", rules=[in_api_terms(rule) for rule in rules])

    def fault(self, match: FaultMatch, effect: FaultEffect) -> Fault:
        """Injects a fault into the next request that fits `match`, or into as many as its `times` says."""
        answer = self._call("POST", "faults", match=in_api_terms(match), effect=in_api_terms(effect))
        return Fault(self._call, answer["fault"])

    def clear_faults(self) -> None:
        self._call("DELETE", "faults")

    def node(self, id: int) -> Node:
        return Node(self._call, id)

    def disk(self, node: int) -> Disk:
        return Disk(self._call, node)

    def partition(self, groups: Sequence[Sequence[int]]) -> None:
        """Separates the nodes into groups that cannot reach each other."""
        self.network.partition(groups)

    def heal(self) -> None:
        """Ends all faults of the network. A disk has its own `heal()`."""
        self.network.heal()

    def add_broker(self) -> Node:
        return self.node(self._call("POST", "nodes")["id"])

    def remove_broker(self, id: int) -> None:
        self._call("DELETE", "nodes", id)

    def add_controller(self) -> Node:
        return self.node(self._call("POST", "controllers")["id"])

    def remove_controller(self, id: int) -> None:
        self._call("DELETE", "controllers", id)

    def reset(self) -> list[str]:
        """Restores the initial state. Returns an explanation of each fault that has met no request."""
        return [in_python_terms(each) for each in self._call("POST", "reset").get("unmetFaults", [])]

    def close(self) -> None:
        """Stops the cluster and removes its data, if this process has started it."""
        if self._process:
            self._process.stop()

    def __enter__(self) -> Cluster:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def __getstate__(self) -> dict[str, object]:
        """A worker of `multiprocessing` gets the controls, but does not own the process."""
        return {**self.__dict__, "_process": None}


@dataclass
class _Part:
    _call: Control = field(repr=False)


@dataclass
class Fault(_Part):
    id: int

    @property
    def count(self) -> int:
        """How many requests have met the fault. A test that has read this may leave the fault unmet."""
        return int(self._call("GET", "faults", self.id)["count"])

    def used(self, times: int = 1, *, timeout_ms: int | None = None) -> None:
        """Waits until this many requests have met the fault."""
        self._call("GET", "faults", self.id, used=times, timeout_ms=timeout_ms)

    reached = used

    def release(self) -> None:
        self._call("POST", "faults", self.id, "release")

    def remove(self) -> None:
        self._call("DELETE", "faults", self.id)


@dataclass
class Node(_Part):
    id: int

    def is_running(self) -> bool:
        return any(each["id"] == self.id and each["running"] for each in self._call("GET", "cluster")["nodes"])

    def kill(self) -> None:
        self._call("POST", "nodes", self.id, "kill")

    def stop(self) -> None:
        self._call("POST", "nodes", self.id, "stop")

    def start(self) -> None:
        self._call("POST", "nodes", self.id, "start")

    def freeze(self) -> None:
        self._call("POST", "nodes", self.id, "freeze")

    def thaw(self) -> None:
        self._call("POST", "nodes", self.id, "thaw")


@dataclass
class Disk(_Part):
    node: int

    def full(self) -> None:
        self._call("POST", "nodes", self.node, "disk", fault="full")

    def fail(self, operation: Literal["read", "write", "sync"]) -> None:
        self._call("POST", "nodes", self.node, "disk", fault=operation)

    def slow(self, *, ms: int) -> None:
        self._call("POST", "nodes", self.node, "disk", fault="slow", ms=ms)

    def heal(self) -> None:
        self._call("DELETE", "nodes", self.node, "disk")


class Network(_Part):
    def partition(self, groups: Sequence[Sequence[Peer]]) -> None:
        self._call("POST", "network", "partition", groups=groups)

    def cut(self, peers: Sequence[Peer]) -> None:
        self._call("POST", "network", "cut", peers=peers)

    def delay(self, peers: Sequence[Peer], *, ms: int, jitter_ms: int | None = None) -> None:
        self._call("POST", "network", "delay", peers=peers, ms=ms, jitter_ms=jitter_ms)

    def lose(self, nodes: Sequence[int], rate: float) -> None:
        self._call("POST", "network", "lose", nodes=nodes, rate=rate)

    def limit(self, peers: Sequence[Peer], **limit: Unpack[Limit]) -> None:
        self._call("POST", "network", "limit", peers=peers, **limit)

    def heal(self) -> None:
        self._call("POST", "network", "heal")


class Clock(_Part):
    def now(self) -> datetime:
        return _time(self._call("GET", "clock")["now"])

    def advance(self, by: timedelta | str | int) -> datetime:
        """Also takes a text such as "8 days", or milliseconds. Returns the new time of the cluster."""
        return _time(self._call("POST", "clock", "advance", by=by)["now"])


def _time(text: str) -> datetime:
    return datetime.fromisoformat(text.replace("Z", "+00:00"))


class Requests(_Part):
    def __call__(self, **wanted: Unpack[RequestFilter]) -> list[dict[str, Any]]:
        """Returns the latest requests of clients, with the field names of Kafka's protocol."""
        return list(self._call("GET", "requests", **wanted)["requests"])

    def clear(self) -> None:
        self._call("DELETE", "requests")


class Until(_Part):
    """A wait that times out raises a SamsaError, which describes the state that it saw instead."""

    def records(
        self, topic: str, count: int = 1, *, timeout_ms: int | None = None, **wanted: Unpack[RecordFilter]
    ) -> list[Record]:
        answer = self._call("GET", "until", "topics", topic, "records", count, timeout_ms=timeout_ms, **wanted)
        return [from_json(each) for each in answer["records"]]

    def ready(self, *, timeout_ms: int | None = None) -> None:
        self._call("GET", "until", "ready", timeout_ms=timeout_ms)

    def topic(self, name: str, *, timeout_ms: int | None = None) -> None:
        self._call("GET", "until", "topics", name, timeout_ms=timeout_ms)

    def in_sync(self, topic: str, *, timeout_ms: int | None = None) -> None:
        self._call("GET", "until", "topics", topic, "in-sync", timeout_ms=timeout_ms)

    def leader(
        self,
        topic: str,
        partition: int,
        *,
        is_: int | None = None,
        not_: int | None = None,
        timeout_ms: int | None = None,
    ) -> int:
        path = ("until", "topics", topic, "partitions", partition, "leader")
        return int(self._call("GET", *path, is_=is_, not_=not_, timeout_ms=timeout_ms)["leader"])

    def group(self, group: str, state: str, *, timeout_ms: int | None = None) -> None:
        self._call("GET", "until", "groups", group, "state", state, timeout_ms=timeout_ms)

    def lag(self, group: str, records: int, *, timeout_ms: int | None = None) -> None:
        self._call("GET", "until", "groups", group, "lag", records, timeout_ms=timeout_ms)
