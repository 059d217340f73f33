"""CPU and memory usage of nodes and pods from metrics.k8s.io, with a short history for sparklines."""

from __future__ import annotations

import asyncio
import time
from collections.abc import AsyncGenerator, Callable, Iterator, Mapping, Sequence

import msgspec

from core.agent.common.quantities import parse_quantity
from core.api.views import Usage, UsagePoint
from core.kube.client.api import Cluster
from core.kube.client.decoding import decode
from core.support.errors import Trouble

_GROUP = "/apis/metrics.k8s.io"
POINTS = 8
"""The number of bars in a sparkline; with ten thousand pods, each additional point needs a megabyte."""
_SLICE = 500
"""The number of items processed before yielding to the event loop."""
PAUSE_SECONDS = 15.0
"""The metrics server does not collect metrics more often."""


class _Amounts(msgspec.Struct, frozen=True):
    cpu: str = "0"
    memory: str = "0"


class _Metadata(msgspec.Struct, frozen=True):
    name: str
    namespace: str = ""


class _Container(msgspec.Struct, frozen=True):
    name: str = ""
    usage: _Amounts = _Amounts()


class _Item(msgspec.Struct, frozen=True):
    metadata: _Metadata
    usage: _Amounts | None = None
    containers: tuple[_Container, ...] = ()

    @property
    def amounts(self) -> Sequence[_Amounts]:
        return [self.usage] if self.usage else [container.usage for container in self.containers]

    @property
    def name(self) -> str:
        namespace = self.metadata.namespace
        return f"{namespace}/{self.metadata.name}" if namespace else self.metadata.name


class _Items(msgspec.Struct, frozen=True):
    items: tuple[_Item, ...] | None = None


class _Version(msgspec.Struct, frozen=True, rename="camel"):
    group_version: str


class _Group(msgspec.Struct, frozen=True, rename="camel"):
    preferred_version: _Version


class _History:
    """The latest points for each name; names that are no longer reported are removed."""

    def __init__(self) -> None:
        self._points: dict[str, tuple[UsagePoint, ...]] = {}
        self.containers: dict[str, tuple[UsagePoint, ...]] = {}

    async def add(self, now: float, items: Sequence[_Item]) -> Mapping[str, tuple[UsagePoint, ...]]:
        """Add the items of one reading in slices; returns the points for each name, oldest first."""
        points: dict[str, tuple[UsagePoint, ...]] = {}
        containers: dict[str, tuple[UsagePoint, ...]] = {}
        for start in range(0, len(items), _SLICE):
            for item in items[start : start + _SLICE]:
                name = item.name
                points[name] = (*self._points.get(name, ())[1 - POINTS :], _point(now, item.amounts))
                containers.update(self._of_containers(item, points[name]))
            await asyncio.sleep(0)
        self._points, self.containers = points, containers
        return points

    def _of_containers(self, pod: _Item, total: tuple[UsagePoint, ...]) -> Iterator[tuple[str, tuple[UsagePoint, ...]]]:
        """The usage history of each container of a pod.

        A sole container shares the pod's point, to save time and memory.
        """
        for container in pod.containers:
            name = f"{pod.name}/{container.name}"
            point = total[-1] if len(pod.containers) == 1 else _point(total[-1].time, [container.usage])
            yield name, (*self.containers.get(name, ())[1 - POINTS :], point)


async def watch_usage(
    cluster: Cluster, pause: float = PAUSE_SECONDS, clock: Callable[[], float] = time.time
) -> AsyncGenerator[Usage, None]:
    """Read the metrics of the cluster at intervals, without end; if they are unavailable, the value has the reason."""
    nodes, pods = _History(), _History()
    while True:
        try:
            bodies = await _read_metrics(cluster)
            if None in bodies:
                yield Usage(False, "the cluster serves no metrics: it has no metrics server")
            else:
                now = clock()
                results = [decode(body, _Items).items or () for body in bodies if body is not None]
                yield Usage(
                    True,
                    "",
                    await nodes.add(now, results[0]),
                    await pods.add(now, results[1]),
                    containers=pods.containers,
                )
        except (Trouble, ValueError) as trouble:
            yield Usage(False, f"metrics cannot be read: {trouble}")
        await asyncio.sleep(pause)


async def _read_metrics(cluster: Cluster) -> Sequence[bytes | None]:
    """The metrics of nodes and pods in the preferred version: v1beta1, or v1, which has the same fields."""
    group = await cluster.read(_GROUP, _Group)
    if group is None:
        return (None,)
    root = f"/apis/{group.preferred_version.group_version}"
    return await asyncio.gather(cluster.fetch(f"{root}/nodes"), cluster.fetch(f"{root}/pods"))


def _point(now: float, amounts: Sequence[_Amounts]) -> UsagePoint:
    cpu = sum(parse_quantity(amount.cpu) for amount in amounts)
    return UsagePoint(now, cpu, int(sum(parse_quantity(amount.memory) for amount in amounts)))
