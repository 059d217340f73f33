"""A cluster inside a test: controllers, scheduler and kubelets with a common set of objects, but no API server."""

from __future__ import annotations

import asyncio
import time
from collections.abc import AsyncIterator, Callable, Iterable
from contextlib import asynccontextmanager
from dataclasses import dataclass, field

from core.simulator.kubernetes.controllers.lifecycle import Settings
from core.simulator.kubernetes.controllers.manager import Controllers
from core.simulator.kubernetes.kubelet.addresses import PodNetwork
from core.simulator.kubernetes.kubelet.fleet import Fleet
from core.simulator.kubernetes.kubelet.kubelet import Kubelet, NodeFaults
from core.simulator.kubernetes.kubelet.node import NodeFacts
from core.simulator.kubernetes.kubelet.pace import Pace
from core.simulator.kubernetes.objects import Objects
from core.simulator.kubernetes.scheduler.scheduler import Scheduler
from core.simulator.kubernetes.unstructured import Object

QUICK = Pace(
    sandbox=0.005,
    pull=0.01,
    pull_per_gigabyte=0.0,
    start=0.005,
    short_delay=0.01,
    stop=0.01,
    time_scale=0.005,
    lease=0.05,
    status=30.0,
    sync=0.01,
)
"""Almost no delays."""


@dataclass
class Running:
    """The cluster's components; `troubles` contains errors of the controllers."""

    objects: Objects
    fleet: Fleet
    controllers: Controllers
    kubelets: dict[str, Kubelet] = field(default_factory=dict)
    troubles: list[str] = field(default_factory=list)

    async def join(self, name: str, faults: NodeFaults | None = None) -> Kubelet:
        """Add a node."""
        number = len(self.kubelets) + 1
        kubelet = Kubelet(self.fleet, NodeFacts(name, f"10.0.0.{number}"), faults or NodeFaults())
        self.kubelets[name] = kubelet
        await kubelet.start()
        return kubelet

    async def until(
        self, resource: str, done: Callable[[list[Object]], bool], namespace: str = "default"
    ) -> list[Object]:
        """Wait until a resource's objects meet a condition, and return them."""
        subscription = self.objects.subscribe(resource)
        try:
            async with asyncio.timeout(10):
                while not done(matching := self.objects.list(resource, namespace)):
                    await subscription.batch()
                return matching
        except TimeoutError:
            raise AssertionError(f"never came true of {self.objects.list(resource, namespace)}") from None
        finally:
            subscription.close()

    async def ready(self, count: int) -> list[Object]:
        """Wait until the default namespace has exactly this number of pods and all are ready; returns them."""
        return await self.until("pods", lambda pods: len(pods) == count and all(map(is_ready, pods)))

    def reasons(self, name: str) -> list[str]:
        """The reasons of all events for an object."""
        return [event["reason"] for event in self.objects.list("events") if event["involvedObject"]["name"] == name]

    def change(self, resource: str, name: str, change: Callable[[Object], None], namespace: str = "default") -> None:
        """Change an object like a user with kubectl."""
        manifest = self.objects.get(resource, namespace, name)
        assert manifest is not None
        change(manifest)
        self.objects.update(resource, manifest)


def is_ready(pod: Object) -> bool:
    """Whether a pod is ready."""
    return any(
        condition["type"] == "Ready" and condition["status"] == "True"
        for condition in pod["status"].get("conditions", ())
    )


def _usable(node: Object) -> bool:
    return is_ready(node) and not node["spec"].get("taints")


@asynccontextmanager
async def cluster(nodes: Iterable[str] = ("kube-1", "kube-2", "kube-3"), pace: Pace = QUICK) -> AsyncIterator[Running]:
    """A cluster with ready nodes."""
    objects = Objects()
    settings, troubles = Settings(grace=0.3, time_scale=0.001, authority="PEM"), list[str]()
    driver = Controllers(objects, settings, failed=troubles.append)
    running = Running(objects, Fleet(objects, PodNetwork("10.244.0.0/16"), pace=pace), driver, troubles=troubles)
    scheduler = Scheduler(objects, time.time)
    await driver.start()
    await scheduler.start()
    try:
        for name in nodes:
            await running.join(name)
        count = len(running.kubelets)
        await running.until("nodes", lambda registered: len(registered) == count and all(map(_usable, registered)), "")
        yield running
    finally:
        for kubelet in running.kubelets.values():
            await kubelet.stop()
        await scheduler.stop()
        await driver.stop()
    assert running.troubles == []
