"""Control planes that send alerts, with an API, a clock, disks and receivers in memory."""

from __future__ import annotations

import copy
import json
import math
from collections.abc import Mapping, Sequence
from dataclasses import asdict, dataclass, field

from core.agent.alerts.alerts import Alerts
from core.agent.alerts.cluster import MANAGED_BY, MANAGER, Cluster
from core.agent.alerts.settings import CONFIG_MAP, AlertSettings, Targets
from core.agent.certificates import election
from core.agent.certificates.settings import LEASE
from core.agent.common import kubernetes as api
from core.agent.common.disk_space import Disk
from core.agent.common.probe import Answer, Request
from core.agent.common.records import JSON

GIB = 2**30
NODES, DEPLOYMENTS = "/api/v1/nodes", "/apis/apps/v1/deployments"
GATEWAYS = ("gateway-1", "gateway-2")
VISITS = {name: {"request": Request(name, 80, "/")._asdict(), "must_exist": True} for name in GATEWAYS}


def deployment(name: str, *, ready: int, wanted: int = 2, **metadata: object) -> JSON:
    own = {"name": name, "namespace": "default", "labels": {MANAGED_BY: MANAGER, "id": name}}
    return {"metadata": own | metadata, "spec": {"replicas": wanted}, "status": {"readyReplicas": ready}}


def _node(name: str) -> JSON:
    addresses, ready = [{"type": "InternalIP", "address": name}], [{"type": "Ready", "status": "True"}]
    return {"metadata": {"name": name}, "status": {"addresses": addresses, "conditions": ready}}


class World:
    """The names of machines are their addresses. `status` is the receivers' answer, 0 for none."""

    def __init__(self) -> None:
        self.now, self.status = 1.8e9, 200
        self.objects: dict[str, JSON] = {path: {"metadata": {"resourceVersion": "1"}} for path in (CONFIG_MAP, LEASE)}
        self.lists = {DEPLOYMENTS: [deployment("web", ready=2)], NODES: [_node("worker")]}
        self.targets = Targets(["web"], {"web at port 80": VISITS}, ["/"], ["shop/shop"])
        self.answers: dict[str, Answer] = {}
        self.marks: dict[str, float] = {}
        self.without_api, self.full, self.events, self.beats = set[str](), set[str](), list[JSON](), list[float]()
        self.planes: dict[str, Plane] = {}

    def start(self, count: int = 1) -> None:
        self.planes = {name: Plane(self, name) for name in (f"kube-{number + 1}" for number in range(count))}
        for plane in self.planes.values():
            plane.restart()
        self.run(20)

    def run(self, seconds: int) -> list[str]:
        """The texts of the events that arrive in this time."""
        before = len(self.events)
        for _ in range(seconds // 10):
            self.now += 10
            for plane in (plane for plane in self.planes.values() if plane.is_on):
                plane.election.tick()
                plane.alerts.tick()
        return [event["text"] for event in self.events[before:]]

    def free(self, machine: str) -> int:
        return 0 if machine in self.full else 30 * GIB


class _Server(api.Api):
    """The API server, or the kubelet, of one machine."""

    def __init__(self, world: World, name: str) -> None:
        self._world, self._name = world, name

    def request(self, method: str, path: str, body: JSON | None) -> JSON | None:
        world = self._world
        if path == "/stats/summary":
            sizes = {"capacityBytes": 40 * GIB, "availableBytes": world.free(self._name)}
            return {"node": {"fs": sizes | {"inodes": 100, "inodesFree": 90}}}
        if self._name in world.without_api or not world.planes[self._name].is_on:
            raise api.NoAnswer("connection refused")
        if "resourceVersion=0" in path:
            return {"items": world.lists.get(path.partition("?")[0], [])}
        if body:
            version = int(world.objects[path]["metadata"]["resourceVersion"]) + 1
            world.objects[path] |= body | {"metadata": {"resourceVersion": str(version)}}
        return copy.deepcopy(world.objects.get(path))


@dataclass
class Plane:
    """A control plane, whose disk has `ledger`."""

    world: World
    name: str
    ledger: str = ""
    is_on: bool = True
    log: list[str] = field(default_factory=list)

    def restart(self) -> None:
        world, planes = self.world, {name: name for name in self.world.planes}
        settings = AlertSettings("site", "alpha", self.name, "https://hook.test", None, "https://beat.test", planes)
        servers = api.AnyApi([_Server(world, name) for name in {self.name: "", **planes}])
        self.election = election.Election(election.Lease(servers, self.name))
        site = Cluster(settings, self, self.election, lambda address: _Server(world, address), "account")
        self.alerts = Alerts(settings, self, site, self.log.append)

    def now(self) -> float:
        return self.world.now

    def read(self, path: str) -> str:
        return json.dumps(asdict(self.world.targets))

    def age(self, path: str) -> float:
        return self.world.now - self.world.marks.get(path, -math.inf)

    def load(self) -> str:
        return self.ledger

    def save(self, ledger: str) -> None:
        if self.name in self.world.full:
            raise OSError("No space left on device")
        self.ledger = ledger

    def disks(self, paths: Sequence[str]) -> list[Disk]:
        return [Disk(("/",), 40 * GIB, self.world.free(self.name), 100, 90)]

    def probe(self, requests: Sequence[Request]) -> list[Answer]:
        return [self.world.answers.get(request.address, Answer(status=200)) for request in requests]

    def is_alive(self, address: str) -> bool:
        return self.world.planes[address].is_on

    def call(self, url: str, body: bytes | None, headers: Mapping[str, str]) -> int:
        if not self.world.status:
            raise OSError("no answer")
        if self.world.status == 200 and body:
            self.world.events.append(json.loads(body))
        elif self.world.status == 200:
            self.world.beats.append(self.world.now)
        return self.world.status
