"""The objects that publish a pod's ports: Ingresses and, in a cluster without gateways, Services with an address."""

from __future__ import annotations

import asyncio
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from itertools import compress
from typing import Any

from core.cluster.openings import ENTRY_POINTS, is_https_only, opened_by
from core.engine.step import Change, Report
from core.kube.client.api import Object
from core.kube.rows import DIGEST, IngressRow, ServiceRow
from core.model.ports.nginx import PREFIX
from core.model.ports.opening import Opening
from core.model.schema.container import Application, ApplicationPort
from core.model.schema.pod import KubernetesPod
from core.model.schema.providers.kubeconfig import PublicService
from core.model.schema.scope import Protocol, Scope
from core.workloads.drift import edited_fields
from core.workloads.pods.context import WorkloadContext
from core.workloads.pods.ingress.guards import ingress_warnings, refuse_open_ingresses, require_logins
from core.workloads.pods.ingress.manifests import REDIRECT, IngressTarget, Serving, ingresses
from core.workloads.pods.ownership import apply_owned
from core.workloads.pods.ports import allocated_ports
from core.workloads.pods.rendering import Manifest, digest_of, service_name, with_digest
from core.workloads.tenant import ALIAS, APPLICATION, ID, SCOPE, Labels, Tenant

PublishingRow = ServiceRow | IngressRow
Key = tuple[str, str]
"""Kind and name of an object."""

INGRESS = "ingress"
"""The value of the label `SCOPE` of an Ingress; that of a Service is the scope of its ports."""

RESOURCES = {"Service": ("v1", "services"), "Ingress": ("networking.k8s.io/v1", "ingresses")}


class Publishing:
    """Probe and apply of the objects that publish a pod's ports; each port is published by one of them."""

    def __init__(self, context: WorkloadContext, pod: KubernetesPod) -> None:
        self._context = context
        self._pod = pod

    async def probe(self) -> Sequence[Change]:
        live, desired = await live_publishing_objects(self._context, self._pod.name), await self._desired()
        differing = await self._differing(desired, live)
        await refuse_open_ingresses(self._context, _annotated(differing))
        changes = [
            replace(_change(key, manifest, live), opens=await self._opens(key, manifest, live))
            for key, manifest in differing.items()
        ]
        return [*changes, *(Change("delete", " ".join(key)) for key in live.keys() - desired.keys())]

    async def advice(self) -> Sequence[str]:
        """Warnings about annotations that may do nothing."""
        return await ingress_warnings(self._context, _annotated(await self._desired()))

    async def apply(self, _: Sequence[Change], report: Report) -> None:
        cluster = await self._context.cluster()
        live, desired = await live_publishing_objects(self._context, self._pod.name), await self._desired()
        differing = await self._differing(desired, live)
        await require_logins(self._context, _annotated(differing))
        for warning in await self.advice():
            report(warning, "warning")
        # New ones first, so that a name which moves to another Ingress stays served.
        for key, manifest in sorted(differing.items(), key=lambda item: item[0] in live):
            await apply_owned(cluster, manifest, lambda labels: self._owns(labels, manifest))  # noqa: B023
            report(f"{' '.join(key)}: {', '.join(_lines(manifest))}")
        for kind, name in live.keys() - desired.keys():
            await cluster.delete(self._context.path(*RESOURCES[kind], name), uid=live[kind, name].metadata.uid)
            report(f"{kind} {name} removed")

    async def _differing(
        self, desired: Mapping[Key, Manifest], live: Mapping[Key, PublishingRow]
    ) -> dict[Key, Manifest]:
        """The objects that are missing, are of another version, or have been changed by hand."""

        async def differs(key: Key, manifest: Manifest) -> bool:
            if key not in live or live[key].metadata.annotations.digest != digest_of(manifest):
                return True
            fields = {"metadata": {"annotations": manifest["metadata"]["annotations"]}, "spec": manifest["spec"]}
            return (whole := await self._whole(key)) is None or bool(edited_fields(fields, whole))

        verdicts = await asyncio.gather(*(differs(*item) for item in desired.items()))
        return dict(compress(desired.items(), verdicts))

    async def _whole(self, key: Key) -> Object | None:
        """Rows lack the managers of an object's fields, and the annotations that limit it."""
        return await (await self._context.cluster()).get(self._context.path(*RESOURCES[key[0]], key[1]))

    async def _opens(self, key: Key, manifest: Manifest, live: Mapping[Key, PublishingRow]) -> tuple[Opening, ...]:
        context, before = self._context, await self._whole(key) if key in live else None
        what = f"{self._pod.name}/{manifest['metadata']['labels'][APPLICATION]}"
        return opened_by(context.audience, what, context.tenant.namespace, before, manifest)

    def _owns(self, labels: Labels, manifest: Manifest) -> bool:
        scope = manifest["metadata"]["labels"][SCOPE]
        return self._context.tenant.owned_by(self._pod.name)(labels) and labels.get(SCOPE) == scope

    async def _desired(self) -> dict[Key, Manifest]:
        if not (self._context.tenant.is_shared or self._pod.has_hosts):
            return {}
        cluster_services = {
            row.metadata.labels.get(APPLICATION, ""): row
            for row in await self._context.services()
            if self._context.tenant.owned_by(self._pod.name)(row.metadata.labels) and SCOPE not in row.metadata.labels
        }
        context = self._context
        manifests = publishing_manifests(
            self._pod,
            context.publish,
            context.tenant,
            cluster_services,
            https=context.has_acme,
            own_ingress=context.has_ingress,
        )
        return {(manifest["kind"], manifest["metadata"]["name"]): manifest for manifest in manifests}


async def live_publishing_objects(context: WorkloadContext, pod: str = "") -> dict[Key, PublishingRow]:
    """The objects that publish the ports of a pod, or of all pods of the environment."""
    if not context.exists():
        return {}
    services, ingress_rows = await asyncio.gather(
        context.services(),
        context.lists.rows(context.path(*RESOURCES["Ingress"]), IngressRow, context.tenant.pod_selector),
    )
    rows: list[tuple[str, PublishingRow]] = [("Service", row) for row in services] + [
        ("Ingress", row) for row in ingress_rows
    ]
    return {
        (kind, row.metadata.name): row
        for kind, row in rows
        if (labels := row.metadata.labels).get(SCOPE, ALIAS) != ALIAS and context.tenant.owns(labels)
        if pod in ("", labels.get(ID))
    }


def publishing_manifests(
    pod: KubernetesPod,
    publish: PublicService,
    tenant: Tenant,
    cluster_services: Mapping[str, ServiceRow],
    *,
    https: bool = False,
    own_ingress: bool = True,
) -> Iterator[Manifest]:
    """The objects that publish a pod's ports; `cluster_services` has its applications' own Services.

    They are separate Services, because a Service with an external address exposes all of its ports there.
    """
    serving = Serving(https, own_certificates=not tenant.is_shared, own_ingress=own_ingress and not tenant.is_shared)
    for application in pod.applications:
        for scope, kind in ((Scope.CLOUD, "NodePort"), (Scope.PUBLIC, publish)):
            ports = [port for port in application.ports if port.scope is scope and not port.host]
            if ports and tenant.is_shared:
                yield _service(pod, application, kind, ports, tenant)
        target = _target(pod, application, cluster_services.get(application.name), tenant)
        for ingress in ingresses(pod.name, application, target, serving):
            labels = _labels(pod, application, INGRESS, tenant)
            yield _manifest("Ingress", ingress.name, labels, ingress.spec, tenant, annotations=ingress.annotations)


def _service(
    pod: KubernetesPod, application: Application, kind: str, ports: Sequence[ApplicationPort], tenant: Tenant
) -> Manifest:
    scope = str(ports[0].scope)
    name = service_name(pod.name, f"{application.name}-{scope}")
    service_ports = [_service_port(port, kind) for port in ports]
    spec = {"type": kind, "selector": tenant.replica_labels(pod.name), "ports": service_ports}
    return _manifest("Service", name, _labels(pod, application, scope, tenant), spec, tenant)


def _service_port(port: ApplicationPort, kind: str) -> Manifest:
    fields = {"name": f"{port.port}-{port.protocol}".lower(), "port": port.port, "protocol": str(port.protocol)}
    if port.published is None:
        return fields
    return fields | (
        {"nodePort": port.published} if kind == "NodePort" else {"port": port.published, "targetPort": port.port}
    )


def _target(pod: KubernetesPod, application: Application, row: ServiceRow | None, tenant: Tenant) -> IngressTarget:
    """The application's Service, as it is or will be."""
    if row is None:
        return IngressTarget(service_name(pod.name, application.name), {})
    numbers = allocated_ports([row], tenant).items()
    return IngressTarget(
        row.metadata.name, {key.container_port: port for key, port in numbers if key.protocol is Protocol.TCP}
    )


def _labels(pod: KubernetesPod, application: Application, scope: str, tenant: Tenant) -> dict[str, str]:
    return tenant.labels(pod.name) | {APPLICATION: application.name, SCOPE: scope}


def _manifest(
    kind: str,
    name: str,
    labels: dict[str, str],
    spec: dict[str, Any],
    tenant: Tenant,
    *,
    annotations: Labels | None = None,
) -> Manifest:
    metadata = {"name": name, "namespace": tenant.namespace, "labels": labels, "annotations": dict(annotations or {})}
    return with_digest({"apiVersion": RESOURCES[kind][0], "kind": kind, "metadata": metadata, "spec": spec})


def _annotated(manifests: Mapping[Key, Manifest]) -> list[Manifest]:
    """Those that have the document's annotations."""
    return [each for each in manifests.values() if not _is_redirection(each)]


def _change(key: Key, desired: Manifest, live: Mapping[Key, PublishingRow]) -> Change:
    return Change("update" if key in live else "create", " ".join(key), after="\n".join(_lines(desired)))


def _lines(manifest: Manifest) -> Iterator[str]:
    """How the ports are published, for plans and reports."""
    spec, annotations = manifest["spec"], manifest["metadata"]["annotations"]
    if "type" in spec:
        numbers = (f"{port.get('nodePort', port['port'])}/{port['protocol']}" for port in spec["ports"])
        fallback = ", or node ports if the cluster assigns no address" if spec["type"] == "LoadBalancer" else ""
        yield f"{spec['type']} for {', '.join(numbers)}{fallback}"
    elif _is_redirection(manifest):
        target = annotations[REDIRECT].partition("://")[2].partition("$")[0]
        yield from (f"{rule['host']} redirects to {target}" for rule in spec["rules"])
    else:
        yield from _rule_lines(manifest)


def _rule_lines(ingress: Manifest) -> Iterator[str]:
    scheme, annotations = "https" if is_https_only(ingress) else "http", ingress["metadata"]["annotations"]
    for rule in ingress["spec"]["rules"]:
        for path in rule["http"]["paths"]:
            number = path["backend"]["service"]["port"]["number"]
            yield f"{scheme}://{rule['host']}{path['path'].rstrip('/')} to port {number}"
    shown = sorted(annotations.items() - {(ENTRY_POINTS, "websecure")})
    yield from (f"annotation {key}" for key, _ in shown if key not in (DIGEST, f"{PREFIX}ssl-redirect"))


def _is_redirection(manifest: Manifest) -> bool:
    return bool(manifest["metadata"]["name"].endswith(".redirect"))
