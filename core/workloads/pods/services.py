"""Compares the services of a pod's applications with the declaration, and updates them."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from typing import Any

from core.engine.step import Change, Report
from core.kube.rows import IPV6, PUBLISH, ServiceRow
from core.model.ports.opening import Opening
from core.model.schema.pod import KubernetesPod
from core.workloads.endpoints import port_opening
from core.workloads.pods.context import WorkloadContext
from core.workloads.pods.ownership import apply_owned, describe_object, foreign_objects_error
from core.workloads.pods.plan_summary import summarise_object
from core.workloads.pods.ports import (
    DesiredService,
    desired_services,
    in_namespace,
    is_application_service,
    obsolete_services,
)
from core.workloads.pods.rendering import digest_of
from core.workloads.pods.siblings import Aliases


class Services:
    """Probe and apply of a pod's services; ports are allocated from the live services each time."""

    def __init__(self, context: WorkloadContext, pod: KubernetesPod) -> None:
        self._context = context
        self._pod = pod

    async def probe(self) -> Sequence[Change]:
        live = await self._context.services()
        changes = [replace(_change(desired), opens=self._opens(desired)) for desired in self._differing(live)]
        deletions = [
            Change("delete", f"service {row.metadata.name}")
            for row in obsolete_services(self._pod, live, self._context.tenant)
        ]
        return [*changes, *deletions, *Aliases(self._context, self._pod, live).changes()]

    async def advice(self) -> Sequence[str]:
        """Warnings about names and numbers that do not lead to the pod's applications."""
        live = await self._context.services()
        return Aliases(self._context, self._pod, live).clashes + [
            f"other pods reach port {port.port} of {self._pod.name}/{service.application} only at "
            f"{service.ports[port]}: another of its ports has kept that number – give that one another `published`"
            for service in self._desired(live)
            for port in service.hidden_numbers
        ]

    async def apply(self, _: Sequence[Change], report: Report) -> None:
        cluster = await self._context.cluster()
        live = await self._context.services()
        for warning in await self.advice():
            report(warning, "warning")
        for desired in self._differing(live):
            await apply_owned(cluster, desired.manifest, self._context.tenant.owned_by(self._pod.name))
            report(f"service {desired.manifest['metadata']['name']}: {_ports(desired.manifest)}")
        await Aliases(self._context, self._pod, live).apply(report)
        for row in obsolete_services(self._pod, live, self._context.tenant):
            await cluster.delete(self._context.path("v1", "services", row.metadata.name), uid=row.metadata.uid)
            report(f"service {row.metadata.name} removed")

    def _opens(self, desired: DesiredService) -> tuple[Opening, ...]:
        audience = self._context.audience
        return tuple(
            port_opening(audience, self._pod.name, desired.application, port, number)
            for port, number in (desired.newly_published.items() if audience.has_gateways else ())
        )

    def _desired(self, live: Sequence[ServiceRow]) -> list[DesiredService]:
        context = self._context
        return desired_services(
            context.declaration, context.cluster_name, self._pod, live, context.ports, tenant=context.tenant
        )

    def _differing(self, live: Sequence[ServiceRow]) -> list[DesiredService]:
        """The services to create or update; raises `Refusal` if a foreign service has one of their names."""
        context, tenant = self._context, self._context.tenant
        differing = [service for service in self._desired(live) if not _is_current(service)]
        names = {service.manifest["metadata"]["name"] for service in differing}
        foreign = (row.metadata for row in in_namespace(live, tenant) if not is_application_service(row, tenant))
        foreign_names = {
            metadata.name: metadata.labels
            for metadata in foreign
            if not context.leaves_manifest("Service", metadata.name, metadata.labels)
        }
        if conflicts := sorted(names & foreign_names.keys()):
            raise foreign_objects_error(
                {describe_object("Service", name, tenant.namespace): foreign_names[name] for name in conflicts},
                context.name,
            )
        return differing


def _is_current(desired: DesiredService) -> bool:
    """An edit by hand leaves the digest as it is, so what decides where connections go is compared, too."""
    live = desired.live
    if live is None or live.metadata.annotations.digest != digest_of(desired.manifest):
        return False
    return _summary(live, desired.manifest) == summarise_object(desired.manifest)


def _change(desired: DesiredService) -> Change:
    subject = f"service {desired.manifest['metadata']['name']}"
    after = summarise_object(desired.manifest)
    if desired.live is None:
        return Change("create", subject, after=after)
    return Change("update", subject, before=_summary(desired.live, desired.manifest), after=after)


def _summary(live: ServiceRow, manifest: dict[str, Any]) -> str:
    edits = {
        "selects other pods": live.spec.selector != manifest["spec"]["selector"],
        f"has the type {live.spec.type}": live.spec.type != manifest["spec"]["type"],
    }
    return "\n".join([summarise_object(_as_object(live)), *filter(edits.get, edits)])


def _as_object(row: ServiceRow) -> dict[str, Any]:
    ports = [{"port": port.port, "protocol": port.protocol, "targetPort": port.target_port} for port in row.spec.ports]
    annotations = row.metadata.annotations
    metadata = {"name": row.metadata.name, "annotations": {PUBLISH: annotations.publish or "", IPV6: annotations.ipv6}}
    return {"kind": "Service", "metadata": metadata, "spec": {"ports": ports}}


def _ports(manifest: dict[str, Any]) -> str:
    return ", ".join(f"{port['port']}/{port['protocol']} → {port['targetPort']}" for port in manifest["spec"]["ports"])
