"""Compares the Secrets of a pod's applications with the declaration, and updates them."""

from __future__ import annotations

import asyncio
from collections.abc import Collection, Iterator, Sequence
from functools import partial

from core.engine.step import Change, Report
from core.kube.rows import AnyRow
from core.model.schema.pod import KubernetesPod
from core.support.errors import Unknown
from core.workloads.pods.context import WorkloadContext
from core.workloads.pods.ownership import apply_owned, check_names_free
from core.workloads.pods.plain_secrets import is_declared_elsewhere, plain_secret, plain_secret_name
from core.workloads.pods.rendering import (
    Manifest,
    digest_of,
    files_manifest,
    files_name,
    secret_manifest,
    secret_name,
)
from core.workloads.tenant import APPLICATION, ID, Labels

RESOURCES = {"Secret": "secrets", "ConfigMap": "configmaps"}
"""No ConfigMap is declared; one in which an earlier release has left files is removed."""

Key = tuple[str, str]
"""Kind and name of an object."""


class SecretsAndFiles:
    """Probe and apply of the objects with a pod's secret variables and files; changes never contain a secret's text."""

    def __init__(self, context: WorkloadContext, pod: KubernetesPod) -> None:
        self._context = context
        self._pod = pod

    async def check_names(self) -> None:
        """Raise `Refusal` if a foreign object has the name of one of the pod's Secrets."""
        if not self._context.exists():
            return
        cluster, live = await self._context.cluster(), await self._live()
        for key in (key for key in _names(self._pod) if key not in live):
            await check_names_free(cluster, [self._stub(*key)], partial(self._is_available, key))

    def _is_available(self, key: Key, labels: Labels) -> bool:
        return self._context.tenant.owned_by(self._pod.name)(labels) or self._context.leaves_manifest(*key, labels)

    async def probe(self) -> Sequence[Change]:
        live = await self._live()
        try:
            desired = self._desired(await self._free_names(live), generate=False)
        except Unknown as unknown:
            return [Change("create", f"secrets and files of {self._pod.name}", after=unknown.details)]
        changes = [
            _change(manifest, live.get(key)) for key, manifest in desired.items() if _differs(manifest, live.get(key))
        ]
        return [*changes, *(Change("delete", " ".join(key)) for key in live.keys() - desired.keys())]

    async def apply(self, _: Sequence[Change], report: Report) -> None:
        cluster = await self._context.cluster()
        live = await self._live()
        desired = self._desired(await self._free_names(live), generate=True)
        for key, manifest in desired.items():
            if _differs(manifest, live.get(key)):
                await apply_owned(cluster, manifest, self._context.tenant.owned_by(self._pod.name))
                report(f"{' '.join(key)}: {', '.join(manifest['data'])}")
        for kind, name in live.keys() - desired.keys():
            await cluster.delete(self._context.path("v1", RESOURCES[kind], name), uid=live[kind, name].metadata.uid)
            report(f"{kind} {name} removed")

    async def advice(self) -> Sequence[str]:
        """Point out the copies that cannot have their names; an earlier release accepted such a document."""
        free = await self._free_names(await self._live())
        return [
            f"the Secret {name} is somebody else's: the secret variables of {self._pod.name}/{application.name} are "
            f"only in {secret_name(self._pod.name, application.name)}"
            for application in self._pod.applications
            if (name := plain_secret_name(self._pod, application)) and name not in free
        ]

    async def _free_names(self, live: Collection[Key]) -> set[str]:
        """The names of the pod's plainly named Secrets that nothing else has."""
        names = filter(None, (plain_secret_name(self._pod, application) for application in self._pod.applications))
        return {name for name in names if await self._is_free(name, live)}

    async def _is_free(self, name: str, live: Collection[Key]) -> bool:
        if ("Secret", name) in live:
            return ("Secret", name) not in self._context.raw_objects
        if is_declared_elsewhere(self._context, self._pod, name):
            return False
        path = self._context.path("v1", "secrets", name)
        return not self._context.exists() or await (await self._context.cluster()).read(path, AnyRow) is None

    def _desired(self, free: Collection[str], *, generate: bool) -> dict[Key, Manifest]:
        return {
            (manifest["kind"], manifest["metadata"]["name"]): manifest
            for manifest in self._manifests(free, generate=generate)
        }

    def _manifests(self, free: Collection[str], *, generate: bool) -> Iterator[Manifest]:
        variables = self._context.variables(self._pod, generate=generate)
        for application in self._pod.applications:
            has_copy = plain_secret_name(self._pod, application) in free
            manifests = (
                plain_secret(self._pod, application, variables[application.name], self._context.tenant)
                if has_copy
                else None,
                secret_manifest(self._pod, application, variables[application.name], self._context.tenant),
                files_manifest(self._pod, application, self._context.tenant),
            )
            yield from (manifest for manifest in manifests if manifest is not None)

    async def _live(self) -> dict[Key, AnyRow]:
        if not self._context.exists():
            return {}
        lists = await asyncio.gather(*(self._of_kind(kind) for kind in RESOURCES))
        return {key: row for rows in lists for key, row in rows.items()}

    async def _of_kind(self, kind: str) -> dict[Key, AnyRow]:
        path = self._context.path("v1", RESOURCES[kind])
        rows = await self._context.lists.rows(path, AnyRow, f"{self._context.tenant.pod_selector},{APPLICATION}")
        return {(kind, row.metadata.name): row for row in rows if row.metadata.labels[ID] == self._pod.name}

    def _stub(self, kind: str, name: str) -> Manifest:
        metadata = {"name": name, "namespace": self._context.tenant.namespace}
        return {"apiVersion": "v1", "kind": kind, "metadata": metadata}


def _names(pod: KubernetesPod) -> Iterator[Key]:
    """The names that the pod's Secrets may have; which variables are secret may not be known yet."""
    for application in pod.applications:
        if application.env or application.secret_files:
            yield "Secret", secret_name(pod.name, application.name)
        if application.file_texts:
            yield "Secret", files_name(pod.name, application.name)


def _differs(desired: Manifest, live: AnyRow | None) -> bool:
    return live is None or live.metadata.annotations.digest != digest_of(desired)


def _change(desired: Manifest, live: AnyRow | None) -> Change:
    subject = f"{desired['kind']} {desired['metadata']['name']}"
    return Change("create" if live is None else "update", subject, after=", ".join(desired["data"]), secret=True)
