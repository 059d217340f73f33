"""A cluster's pods, as the steps of passwords need them."""

from __future__ import annotations

import base64
from collections.abc import Awaitable, Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass

from core.engine.step import Loss, Report
from core.kube.client.api import Object
from core.kube.rows import AnyRow, PodRow
from core.kube.streams.exec import ExecResult, execute
from core.model.schema.pod import KubernetesPod
from core.store.vault import MarkedSecret
from core.support.errors import Transient, Trouble
from core.workloads.passwords.declared import Declared, holding, holds
from core.workloads.passwords.dialects import NOT_STARTED, Shell
from core.workloads.passwords.runtime import InstalledDatabase
from core.workloads.pods.claim_writers import replace_replicas
from core.workloads.pods.context import WorkloadContext
from core.workloads.pods.ownership import apply_owned, labels_of
from core.workloads.pods.plain_secrets import plain_secret_name
from core.workloads.pods.plan_summary import pod_spec
from core.workloads.pods.rendering import file_key, secret_name
from core.workloads.pods.replacing.previous import as_manifest
from core.workloads.pods.replacing.replicas import Replicas
from core.workloads.pods.rollout import active_pods
from core.workloads.pods.workload import Workload, own_workloads, remove_workload
from core.workloads.variables import is_file

_UNREAD = "gondolier.io/unread"
"""The annotation of a Secret whose pods have not been restarted since it got a new password."""

_READY_SECONDS = 300.0


@dataclass(frozen=True, slots=True)
class InPods:
    """Implements `Runtime`; `has_directory` says whether a node has the data that a new claim would get."""

    context: WorkloadContext
    has_directory: Callable[[str], Awaitable[bool]]

    @property
    def name(self) -> str:
        return self.context.name

    def exists(self) -> bool:
        return self.context.exists()

    def loss(self, data: str, aspect: str, text: str) -> Loss:
        place = f"{self.name}:{data}" if is_file(data) else f"{self.name}/{self.context.tenant.namespace}/{data}"
        return Loss("volume" if is_file(data) else "claim", f"{place}:{aspect}", text)

    async def installed(self) -> Sequence[InstalledDatabase]:
        return [each for workload in await own_workloads(self.context) for each in _applications(workload)]

    async def secrets(self, installed: InstalledDatabase) -> Mapping[str, str]:
        secret = await self._secret(pod := installed.unit[0], secret_name(pod, installed.name))
        return {key: _decoded(text) for key, text in secret["data"].items()} if secret else {}

    async def claims(self) -> set[str]:
        rows = await self.context.lists.rows(self.context.path("v1", "persistentvolumeclaims"), AnyRow)
        return {row.metadata.name for row in rows}

    async def has_inherited(self, claim: str) -> bool:
        return claim not in await self.claims() and await self.has_directory(claim)

    async def shell(self, declared: Declared) -> Shell | None:
        cluster, container = await self.context.cluster(), declared.application.name
        running = (row for row in await self._replicas(declared) if _runs(row, container))
        if (row := next(running, None)) is None:
            return None

        async def run(command: Sequence[str], stdin: bytes) -> ExecResult:
            namespace, name = row.metadata.namespace, row.metadata.name
            try:
                return await execute(cluster, namespace, name, command, container=container, stdin=stdin or None)
            except Transient:
                raise
            except Trouble as trouble:
                lacks = "executable file not found" in trouble.what or "forbidden" in trouble.what.lower()
                return ExecResult(127 if lacks else NOT_STARTED, b"", trouble.what.encode())

        return Shell(row.status.pod_ip, run)

    async def outdated(self, client: Declared, passwords: Sequence[str]) -> list[str]:
        if (
            secret := await self._secret(client.host.name, secret_name(client.host.name, client.application.name))
        ) is None:
            return []
        values = {name: value for name, value in client.values().items() if isinstance(value, MarkedSecret)}
        live = {name: _decoded(secret["data"][_key(name)]) for name in values if _key(name) in secret["data"]}
        is_unread = _UNREAD in (secret["metadata"].get("annotations") or {})
        lacking = (
            name for each in passwords for name in holding(values, [each]) if not holds(live.get(name, each), each)
        )
        return sorted({*lacking, *(holding(live, passwords) if is_unread else ())})

    async def renew(self, client: Declared, names: Sequence[str], report: Report) -> None:
        pod, cluster = client.host, await self.context.cluster()
        assert isinstance(pod, KubernetesPod)
        own, values = secret_name(pod.name, client.application.name), client.values()
        secrets = {_key(name): value for name in names if isinstance(value := values[name], MarkedSecret)}
        for name in filter(None, (plain_secret_name(pod, client.application), own)):
            if secret := await self._secret(pod.name, name):
                data = {key: base64.b64encode(secrets[key].data).decode() for key in secrets.keys() & secret["data"]}
                metadata = {"annotations": {_UNREAD: "true"}} if name == own else {}
                await cluster.patch(self.context.path("v1", "secrets", name), {"metadata": metadata, "data": data})
        has_restarted = await self._restart(client, pod)
        await cluster.patch(self.context.path("v1", "secrets", own), {"metadata": {"annotations": {_UNREAD: None}}})
        if has_restarted and (problem := await Replicas(self.context, pod, 0, _READY_SECONDS).wait_for_previous()):
            raise Trouble(f"pod {pod.name} has the new password, but {problem}", where=self.name)

    async def _restart(self, client: Declared, pod: KubernetesPod) -> bool:
        """All replicas end at once, as none of them can log in any more."""
        cluster, tenant, replicas = await self.context.cluster(), self.context.tenant, await self._replicas(client)
        for kind, live in (await Workload(self.context, pod).live()).items() if replicas else ():
            if kind == "Pod":
                await remove_workload(cluster, kind, tenant.namespace, pod.name, live["metadata"]["uid"])
                await apply_owned(cluster, as_manifest(live | {"apiVersion": "v1"}), tenant.owned_by(pod.name))
            else:
                await replace_replicas(cluster, kind, tenant, pod.name)
        return bool(replicas)

    async def _replicas(self, declared: Declared) -> Sequence[PodRow]:
        path, labels = self.context.path("v1", "pods"), self.context.tenant.selector(declared.host.name)
        return active_pods(await (await self.context.cluster()).list(path, PodRow, labels=labels))

    async def _secret(self, pod: str, name: str) -> Object | None:
        secret = await (await self.context.cluster()).get(self.context.path("v1", "secrets", name))
        is_ours = secret and self.context.tenant.owned_by(pod)(labels_of(secret))
        return secret if secret and is_ours and secret.get("data") else None


def _applications(workload: Object) -> Iterator[InstalledDatabase]:
    spec, is_stopped = pod_spec(workload), workload["spec"].get("replicas") == 0
    claims = {volume["name"]: volume.get("persistentVolumeClaim") or {} for volume in spec.get("volumes") or ()}
    for container in spec["containers"]:
        mounted = (claims.get(each["name"]) for each in container.get("volumeMounts") or () if not each.get("readOnly"))
        written = frozenset(claim["claimName"] for claim in mounted if claim and not claim.get("readOnly"))
        yield InstalledDatabase(
            (workload["metadata"]["name"], ""), container["name"], container["image"], written, is_stopped
        )


def _runs(row: PodRow, container: str) -> bool:
    return any(status.name == container and status.state.running for status in row.status.container_statuses)


def _key(name: str) -> str:
    return file_key(name) if is_file(name) else name


def _decoded(text: str) -> str:
    return base64.b64decode(text).decode(errors="surrogateescape")
