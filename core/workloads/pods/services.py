"""Compares the services of a pod's applications with the declaration, and updates them."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from core.engine.step import Change, Report
from core.kube.rows import PUBLISH, ServiceRow
from core.model.schema.pod import KubernetesPod
from core.workloads.pods.context import Site
from core.workloads.pods.manifest import digest_of
from core.workloads.pods.outline import outline
from core.workloads.pods.ownership import apply_owned, describe_object, foreign_object
from core.workloads.pods.ports import WantedService, in_namespace, is_ours, obsolete_services, wanted_services


class Services:
    """Probe and apply of a pod's services; ports are allocated from the live services each time."""

    def __init__(self, site: Site, pod: KubernetesPod) -> None:
        self._site = site
        self._pod = pod

    async def probe(self) -> Sequence[Change]:
        live = await self._site.services()
        changes = [_change(wanted) for wanted in self._differing(live)]
        deletions = [
            Change("delete", f"service {row.metadata.name}")
            for row in obsolete_services(self._pod, live, self._site.place)
        ]
        return [*changes, *deletions]

    async def apply(self, _: Sequence[Change], report: Report) -> None:
        cluster = await self._site.cluster()
        live = await self._site.services()
        for wanted in self._differing(live):
            await apply_owned(cluster, wanted.manifest, self._site.place.owned_by(self._pod.name))
            report(f"service {wanted.manifest['metadata']['name']}: {_ports(wanted.manifest)}")
        for row in obsolete_services(self._pod, live, self._site.place):
            await cluster.delete(self._site.path("v1", "services", row.metadata.name), uid=row.metadata.uid)
            report(f"service {row.metadata.name} removed")

    def _differing(self, live: Sequence[ServiceRow]) -> list[WantedService]:
        """The services to create or update; raises `Refusal` if a foreign service has one of their names."""
        site, place = self._site, self._site.place
        wanted = wanted_services(site.declaration, site.cluster_name, self._pod, live, site.ports, place=place)
        differing = [service for service in wanted if not _is_current(service)]
        names = {service.manifest["metadata"]["name"] for service in differing}
        foreign = (row.metadata for row in in_namespace(live, place) if not is_ours(row, place))
        others = {other.name for other in foreign if not site.leaves_manifest("Service", other.name, other.labels)}
        if taken := sorted(names & others):
            raise foreign_object([describe_object("Service", name, place.namespace) for name in taken], site.name)
        return differing


def _is_current(wanted: WantedService) -> bool:
    live = wanted.live
    return live is not None and live.metadata.annotations.digest == digest_of(wanted.manifest)


def _change(wanted: WantedService) -> Change:
    subject = f"service {wanted.manifest['metadata']['name']}"
    after = outline(wanted.manifest)
    if wanted.live is None:
        return Change("create", subject, after=after)
    return Change("update", subject, before=outline(_as_object(wanted.live)), after=after)


def _as_object(row: ServiceRow) -> dict[str, Any]:
    ports = [{"port": port.port, "protocol": port.protocol, "targetPort": port.target_port} for port in row.spec.ports]
    metadata = {"name": row.metadata.name, "annotations": {PUBLISH: row.metadata.annotations.publish or ""}}
    return {"kind": "Service", "metadata": metadata, "spec": {"ports": ports}}


def _ports(manifest: dict[str, Any]) -> str:
    return ", ".join(f"{port['port']}/{port['protocol']} → {port['targetPort']}" for port in manifest["spec"]["ports"])
