"""A copy of a pod's objects from before its new version. It lies in Secrets, because it contains the pod's own."""

from __future__ import annotations

import asyncio
import base64
import zlib
from collections.abc import Iterable, Sequence
from typing import Any

import msgspec

from core.engine.step import Report
from core.kube.client.api import Object
from core.kube.rows import AnyRow
from core.support.decodable import decodable
from core.workloads.pods.context import WorkloadContext
from core.workloads.pods.jobs.schedules import RESOURCES as JOBS
from core.workloads.pods.ownership import apply_owned, labels_of
from core.workloads.pods.publishing import RESOURCES as PUBLISHING
from core.workloads.pods.rendering import API_VERSIONS
from core.workloads.pods.secrets_and_files import RESOURCES as SETTINGS
from core.workloads.tenant import APPLICATION, SCOPE

PREVIOUS = "gondolier.io/previous-version"
"""The label of these Secrets; its value is the number of parts."""

_PART_BYTES = 512 * 1024
"""A Secret holds at most 1 MiB (kubernetes.io, "Secrets", "Size limit"), and so may each object in the copy."""

_COMPANIONS = {kind: ("v1", resource) for kind, resource in SETTINGS.items()} | PUBLISHING
"""The kinds that change before the workload does, and that its replicas or their clients depend on."""

_ALL_KINDS = _COMPANIONS | {"CronJob": JOBS["CronJob"]}

_OF_VERSION = frozenset({APPLICATION, SCOPE})
"""Each of those objects has one of these labels; the copy itself has neither."""


class PreviousObjects:
    """The copy of one pod. Its first part is written last and deleted first, so it exists only while all do."""

    def __init__(self, context: WorkloadContext, pod: str) -> None:
        self._context, self._pod = context, pod
        self._is_ours = context.tenant.owned_by(pod)

    async def exists(self) -> bool:
        return any(row.metadata.name == self._name(0) for row in await self._parts())

    async def write(self, workload: Object, *, with_schedules: bool = False) -> None:
        """Copy the workload, which before a rename has another name, and its other objects as they are now."""
        companions = await self._companions(workload["metadata"]["name"], _ALL_KINDS if with_schedules else _COMPANIONS)
        objects = [as_manifest(workload | {"apiVersion": API_VERSIONS[workload["kind"]]}), *companions]
        packed, cluster = zlib.compress(msgspec.json.encode(objects)), await self._context.cluster()
        parts = [packed[start : start + _PART_BYTES] for start in range(0, len(packed), _PART_BYTES)]
        for number, part in reversed(list(enumerate(parts))):
            await apply_owned(cluster, self._secret(number, len(parts), part), self._is_ours)

    async def read(self) -> list[Object]:
        """The manifests, that of the workload first; none if there is no copy."""
        if (first := await self._part(0)) is None:
            return []
        parts = [first, *[await self._part(number) for number in range(1, int(labels_of(first)[PREVIOUS]))]]
        packed = b"".join(base64.b64decode(part["data"]["objects"]) for part in parts if part)
        return msgspec.json.decode(zlib.decompress(packed), type=decodable(list[dict[str, Any]]))

    async def delete(self) -> None:
        cluster = await self._context.cluster()
        for metadata in sorted((row.metadata for row in await self._parts()), key=lambda metadata: metadata.name):
            await cluster.delete(self._context.path("v1", "secrets", metadata.name), uid=metadata.uid)

    async def restore_companions(self, report: Report) -> None:
        """Make the Services, Ingresses, Secrets and ConfigMaps what they were. Without a copy, none has changed."""
        if not (kept := await self.read()):
            return
        cluster, former = await self._context.cluster(), {_key(each): each for each in kept[1:]}
        live = {_key(each): each for each in await self._companions(self._pod, _COMPANIONS)}
        owner = kept[0]["metadata"]["name"]
        for kind, name in live.keys() - (former.keys() if owner == self._pod else ()):
            await cluster.delete(self._context.path(*_COMPANIONS[kind], name))
            report(f"{kind} {name} removed again")
        for key, manifest in former.items():
            if live.get(key) != manifest:
                await apply_owned(cluster, manifest, self._context.tenant.owned_by(owner))
                report(f"{' '.join(key)} is as it was")

    async def _companions(self, pod: str, kinds: Iterable[str]) -> list[Object]:
        lists = await asyncio.gather(*(self._of_kind(pod, kind) for kind in kinds))
        return [each for of_kind in lists for each in of_kind]

    async def _of_kind(self, pod: str, kind: str) -> list[Object]:
        cluster, selector = await self._context.cluster(), self._context.tenant.selector(pod)
        (version, resource), is_own = _ALL_KINDS[kind], self._context.tenant.owned_by(pod)
        listed: Sequence[Object] = await cluster.list(self._context.path(version, resource), dict, labels=selector)
        own = (each for each in listed if is_own(labels_of(each)) and labels_of(each).keys() & _OF_VERSION)
        return [as_manifest(each | {"apiVersion": version, "kind": kind}) for each in own]

    async def _parts(self) -> list[AnyRow]:
        context = self._context
        rows = await context.lists.rows(
            context.path("v1", "secrets"), AnyRow, f"{context.tenant.pod_selector},{PREVIOUS}"
        )
        return [row for row in rows if self._is_ours(row.metadata.labels)]

    async def _part(self, number: int) -> Object | None:
        secret = await (await self._context.cluster()).get(self._context.path("v1", "secrets", self._name(number)))
        return secret if secret and self._is_ours(labels_of(secret)) and PREVIOUS in labels_of(secret) else None

    def _secret(self, number: int, count: int, part: bytes) -> Object:
        tenant = self._context.tenant
        labels = tenant.labels(self._pod) | {PREVIOUS: str(count)}
        metadata = {"name": self._name(number), "namespace": tenant.namespace, "labels": labels}
        data = {"objects": base64.b64encode(part).decode()}
        return {"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "data": data}

    def _name(self, number: int) -> str:
        """No name of an application's Secret has a dot."""
        return f"{self._pod}.previous.{number}"


def _key(manifest: Object) -> tuple[str, str]:
    return manifest["kind"], manifest["metadata"]["name"]


def as_manifest(live: Object) -> Object:
    """An object without what the cluster has written about it; a bare pod may go to another node."""
    metadata = {key: live["metadata"].get(key) or {} for key in ("name", "namespace", "labels", "annotations")}
    manifest = {key: value for key, value in live.items() if key != "status"} | {"metadata": metadata}
    if live["kind"] in API_VERSIONS:
        annotations = metadata["annotations"].items()
        metadata["annotations"] = {key: value for key, value in annotations if key.startswith("gondolier.io/")}
        manifest["spec"] = {key: value for key, value in live["spec"].items() if key not in _OF_ONE_POD}
    return manifest


_OF_ONE_POD = ("nodeName", "ephemeralContainers")
