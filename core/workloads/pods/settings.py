"""Compares the Secrets and ConfigMaps of a pod's applications with the declaration, and updates them."""

from __future__ import annotations

import asyncio
from collections.abc import Iterator, Sequence
from functools import partial

from core.engine.step import Change, Report
from core.kube.rows import AnyRow
from core.machines.steps import Unknown
from core.model.schema.pod import KubernetesPod
from core.workloads.place import APPLICATION, ID, Marks
from core.workloads.pods.context import Site
from core.workloads.pods.manifest import (
    Manifest,
    digest_of,
    files_manifest,
    files_name,
    secret_manifest,
    secret_name,
)
from core.workloads.pods.ownership import apply_owned, check_names_free

RESOURCES = {"Secret": "secrets", "ConfigMap": "configmaps"}

Key = tuple[str, str]
"""Kind and name of an object."""


class Settings:
    """Probe and apply of the objects with a pod's secret variables and files; changes never contain a secret's text."""

    def __init__(self, site: Site, pod: KubernetesPod) -> None:
        self._site = site
        self._pod = pod

    async def check_names(self) -> None:
        """Raise `Refusal` if a foreign object has the name of one of the pod's Secrets or ConfigMaps."""
        if not self._site.exists():
            return
        cluster, live = await self._site.cluster(), await self._live()
        for key in (key for key in _names(self._pod) if key not in live):
            await check_names_free(cluster, [self._stub(*key)], partial(self._is_available, key))

    def _is_available(self, key: Key, marks: Marks) -> bool:
        return self._site.place.owned_by(self._pod.name)(marks) or self._site.leaves_manifest(*key, marks)

    async def probe(self) -> Sequence[Change]:
        live = await self._live()
        try:
            wanted = self._wanted(generate=False)
        except Unknown as unknown:
            return [Change("create", f"secrets and files of {self._pod.name}", after=unknown.details)]
        changes = [
            _change(manifest, live.get(key)) for key, manifest in wanted.items() if _differs(manifest, live.get(key))
        ]
        return [*changes, *(Change("delete", " ".join(key)) for key in live.keys() - wanted.keys())]

    async def apply(self, _: Sequence[Change], report: Report) -> None:
        cluster = await self._site.cluster()
        live, wanted = await self._live(), self._wanted(generate=True)
        for key, manifest in wanted.items():
            if _differs(manifest, live.get(key)):
                await apply_owned(cluster, manifest, self._site.place.owned_by(self._pod.name))
                report(f"{' '.join(key)}: {', '.join(manifest['data'])}")
        for kind, name in live.keys() - wanted.keys():
            await cluster.delete(self._site.path("v1", RESOURCES[kind], name), uid=live[kind, name].metadata.uid)
            report(f"{kind} {name} removed")

    def _wanted(self, *, generate: bool) -> dict[Key, Manifest]:
        return {
            (manifest["kind"], manifest["metadata"]["name"]): manifest
            for manifest in self._manifests(generate=generate)
        }

    def _manifests(self, *, generate: bool) -> Iterator[Manifest]:
        variables = self._site.variables(self._pod, generate=generate)
        for application in self._pod.applications:
            made = (
                secret_manifest(self._pod, application, variables[application.name], self._site.place),
                files_manifest(self._pod, application, self._site.place),
            )
            yield from (manifest for manifest in made if manifest is not None)

    async def _live(self) -> dict[Key, AnyRow]:
        if not self._site.exists():
            return {}
        lists = await asyncio.gather(*(self._of_kind(kind) for kind in RESOURCES))
        return {key: row for found in lists for key, row in found.items()}

    async def _of_kind(self, kind: str) -> dict[Key, AnyRow]:
        path = self._site.path("v1", RESOURCES[kind])
        rows = await self._site.lists.rows(path, AnyRow, f"{self._site.place.ours},{APPLICATION}")
        return {(kind, row.metadata.name): row for row in rows if row.metadata.labels[ID] == self._pod.name}

    def _stub(self, kind: str, name: str) -> Manifest:
        metadata = {"name": name, "namespace": self._site.place.namespace}
        return {"apiVersion": "v1", "kind": kind, "metadata": metadata}


def _names(pod: KubernetesPod) -> Iterator[Key]:
    """The names that the pod's Secrets and ConfigMaps may have; which variables are secret may not be known yet."""
    yield from (
        ("Secret", secret_name(pod.name, application.name)) for application in pod.applications if application.env
    )
    yield from (
        ("ConfigMap", files_name(pod.name, application.name)) for application in pod.applications if application.files
    )


def _differs(wanted: Manifest, live: AnyRow | None) -> bool:
    return live is None or live.metadata.annotations.digest != digest_of(wanted)


def _change(wanted: Manifest, live: AnyRow | None) -> Change:
    subject = f"{wanted['kind']} {wanted['metadata']['name']}"
    hidden = wanted["kind"] == "Secret"
    return Change("create" if live is None else "update", subject, after=", ".join(wanted["data"]), secret=hidden)
