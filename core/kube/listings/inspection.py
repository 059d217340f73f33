"""Finds the faults of a table's rows that only other objects or the passing of time reveal."""

from __future__ import annotations

import asyncio
import time
from collections.abc import AsyncIterator, Awaitable, Callable, Iterable, Mapping, Sequence
from contextlib import suppress
from datetime import UTC, datetime
from typing import Any, NamedTuple

from core.api.objects import ClusterRef, Kind
from core.api.tables import Health, SourceState
from core.kube.client import paths
from core.kube.client.api import Cluster
from core.kube.client.decoding import TypedRows
from core.kube.diagnosis.configuration import Use, changed_at, outdated_use, read_config_maps, uses_of
from core.kube.diagnosis.objects import Pod, Port, Slice
from core.kube.diagnosis.pods import overdue
from core.kube.diagnosis.services import backends_by_service, port_fault, ports_of
from core.kube.rows import IngressRow, PodRow, ServiceRow
from core.kube.tables.kinds import ENDPOINT_SLICE, POD, SERVICE
from core.support.errors import Trouble

Faults = dict[str, Health]
"""By the uid of the object."""

_SHORTEST_PAUSE, _LONGEST_PAUSE, _PAUSE_PER_SECOND = 5.0, 120.0, 30
"""The seconds between two inspections; they grow with the time that one takes, which spares large clusters."""


async def inspections(
    kind: Kind,
    state: Callable[[], SourceState],
    open_cluster: Callable[[ClusterRef], Awaitable[Cluster]],
    rows: Callable[[], Sequence[Any]],
) -> AsyncIterator[Faults]:
    """The faults among the rows of a table's source, again and again while it is connected."""
    inspector, faults = Inspector(), Faults()
    while True:
        began, source = time.monotonic(), state()
        if source.since is None:
            # The table tells of a lost cluster; what the user may not read stays unknown, and `why` says so.
            with suppress(Trouble):
                faults = await inspector.faults(await open_cluster(source.cluster), source.namespace, kind, rows())
            yield faults | (_overdue(rows()) if kind.built_in == POD.kind else {})
        await asyncio.sleep(min(max(_SHORTEST_PAUSE, _PAUSE_PER_SECOND * (time.monotonic() - began)), _LONGEST_PAUSE))


class _Details(NamedTuple):
    """The parts of a pod that never change, and that its row omits."""

    uses: tuple[Use, ...] = ()
    ports: tuple[Port, ...] = ()


class Inspector:
    """Inspects the same rows again and again; each pod is read only once."""

    def __init__(self) -> None:
        self._details: dict[str, _Details] = {}

    async def faults(self, cluster: Cluster, namespace: str, kind: Kind, rows: Sequence[Any]) -> Faults:
        """The faults among rows of a namespace, "" for all. Raises `Trouble` if something cannot be read."""
        self._cluster, self._namespace = cluster, namespace
        rules: Mapping[str, Callable[[Sequence[Any]], Awaitable[Faults]]] = {
            "Pod": self._pods,
            "Service": self._services,
            "Ingress": self._ingresses,
        }
        return await rules[kind.built_in](rows) if rows else {}

    async def _pods(self, pods: Sequence[PodRow]) -> Faults:
        config_maps, newest = await read_config_maps(self._cluster, self._namespace), dict[str, datetime]()
        for (namespace, _), config_map in config_maps.items():
            if changed := changed_at(config_map):
                newest[namespace] = max(changed, newest.get(namespace, changed))
        older = [pod for pod in pods if _is_older(pod, newest.get(pod.metadata.namespace))]
        details = await self._details_of({pod.metadata.uid: pod.metadata.namespace for pod in older})
        outdated = (
            pod for pod in older if outdated_use(pod, details.get(pod.metadata.uid, _Details()).uses, config_maps)
        )
        return {pod.metadata.uid: "warn" for pod in outdated}

    async def _services(self, services: Sequence[ServiceRow]) -> Faults:
        backends = await self._backends()
        details = await self._details_of({uids[0]: namespace for (namespace, _), uids in backends.items() if uids[0]})
        faults: Faults = {}
        for service in (service for service in services if service.spec.type != "ExternalName"):
            uids = backends.get((service.metadata.namespace, service.metadata.name))
            pod = details.get(uids[0]) if uids and service.spec.selector else None
            if fault := _worst(port_fault(port, pod.ports) for port in service.spec.ports if pod) if uids else "bad":
                faults[service.metadata.uid] = fault
        return faults

    async def _ingresses(self, ingresses: Sequence[IngressRow]) -> Faults:
        services = await self._cluster.list(self._path(SERVICE.version, SERVICE.resource), ServiceRow)
        aliases = {(each.metadata.namespace, each.metadata.name) for each in services if each.spec.external_name}
        working = aliases.union(await self._backends())
        return {
            ingress.metadata.uid: "bad"
            for ingress in ingresses
            if any((ingress.metadata.namespace, name) not in working for name in ingress.service_names)
        }

    async def _backends(self) -> Mapping[tuple[str, str], Sequence[str]]:
        path = self._path(ENDPOINT_SLICE.version, ENDPOINT_SLICE.resource)
        return backends_by_service(await self._cluster.list(path, Slice))

    async def _details_of(self, namespaces: Mapping[str, str]) -> Mapping[str, _Details]:
        """The details of pods, given with their namespaces by uid; those of other pods are forgotten."""
        details = {uid: self._details[uid] for uid in namespaces if uid in self._details}
        unread = {namespace for uid, namespace in namespaces.items() if uid not in self._details}
        for namespace in unread if len(unread) < 2 else {self._namespace}:
            async for pods, _ in self._cluster.pages(paths.pods(namespace or None), TypedRows(Pod)):
                wanted = (pod for pod in pods if pod.metadata.uid in namespaces)
                details |= {pod.metadata.uid: _Details(uses_of(pod), ports_of([pod])) for pod in wanted}
        self._details = details
        return details

    def _path(self, version: str, resource: str) -> str:
        return paths.collection(version, resource, self._namespace or None)


def _overdue(pods: Iterable[PodRow]) -> Faults:
    """The pods that should have started or ended long ago; that needs no request."""
    now = datetime.now(UTC)
    return {pod.metadata.uid: health for pod in pods if (health := overdue(pod, now))}


def _is_older(pod: PodRow, moment: datetime | None) -> bool:
    created = pod.metadata.creation_timestamp
    return pod.status.phase == "Running" and moment is not None and created is not None and created < moment


def _worst(faults: Iterable[Health | None]) -> Health | None:
    return min(filter(None, faults), key=("bad", "warn").index, default=None)
