"""The Services that give applications their plain names, such as `db`.

They are aliases (`ExternalName`) of the applications' own Services. So a name keeps its address for clients that
resolve it once, and pods get no variable such as `REDIS_PORT=tcp://…`, which the kubelet makes only for Services with
an address (kubernetes, pkg/kubelet/envvars, `FromServices`).
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from core.engine.step import Change, Report
from core.kube.rows import PUBLISH, ServiceRow
from core.model.ports.siblings import PlainName, plain_names
from core.model.schema.pod import KubernetesPod
from core.workloads.pods.context import WorkloadContext
from core.workloads.pods.ownership import apply_owned
from core.workloads.pods.ports import in_namespace, is_alias, service_names
from core.workloads.pods.rendering import NOT_PUBLISHED, Manifest
from core.workloads.tenant import ALIAS, ID, SCOPE, Labels, Tenant


class Aliases:
    """The aliases of one pod's applications, given the `live` Services."""

    def __init__(self, context: WorkloadContext, pod: KubernetesPod, live: Sequence[ServiceRow]) -> None:
        self._context, self._pod = context, pod
        rows = in_namespace(live, context.tenant)
        self._live = {row.metadata.name: row for row in rows if is_alias(row, context.tenant)}
        self._services = service_names(context.declaration, context.cluster_name, live, context.tenant)
        holders = {name: row.metadata.labels[ID] for name, row in self._live.items()}
        self._all_names = plain_names(context.pods, holders, self._taken(rows))
        self._names = [name for name in self._all_names if pod.name in name.pods]

    @property
    def clashes(self) -> list[str]:
        """The warnings about names that do not lead to the pod's applications, or not only to them."""
        return [name.clash for name in self._names if name.clash and not self._is_reached_anyway(name)]

    def changes(self) -> list[Change]:
        changes = [
            Change("update", f"service {name}", before=self._live[name].spec.external_name, after=target)
            if name in self._live
            else Change("create", f"service {name}", after=f"another name of {target}")
            for name, target in self._differing().items()
        ]
        return [*changes, *(Change("delete", f"service {row.metadata.name}") for row in self._obsolete())]

    async def apply(self, report: Report) -> None:
        context, cluster = self._context, await self._context.cluster()
        for name, target in self._differing().items():
            # It may be another pod's, whose application has moved here.
            await apply_owned(
                cluster, alias_manifest(self._context.tenant, self._pod.name, name, target), self._is_alias
            )
            report(f"service {name}: another name of {self._services[self._pod.name, name]}")
        for row in self._obsolete():
            await cluster.delete(context.path("v1", "services", row.metadata.name), uid=row.metadata.uid)
            report(f"service {row.metadata.name} removed")

    def _taken(self, rows: Iterable[ServiceRow]) -> dict[str, str]:
        context = self._context
        others = {row.metadata.name: "another Service" for row in rows if row.metadata.name not in self._live}
        declared = {name: "a manifest's Service" for kind, name in context.raw_objects if kind == "Service"}
        ours = {name: f"the Service of {'/'.join(owner)}" for owner, name in self._services.items()}
        reserved = {"kubernetes": "the API's Service"} if context.tenant.namespace == "default" else {}
        return others | declared | reserved | ours

    def _is_reached_anyway(self, name: PlainName) -> bool:
        """Whether a manifest's Service of that name selects the pod: its author has given the name on purpose."""
        manifests = (manifest for component in self._context.manifests for manifest in component.manifests)
        services = (each for each in manifests if (each["kind"], each["metadata"]["name"]) == ("Service", name.name))
        labels = (dict(self._pod.labels) | self._context.tenant.labels(self._pod.name)).items()
        selectors = (spec.get("selector") for each in services if isinstance(spec := each.get("spec"), dict))
        return any(
            isinstance(each, dict) and each and all(item in labels for item in each.items()) for each in selectors
        )

    def _differing(self) -> dict[str, str]:
        """The targets of the aliases to create or update, by name."""
        domain = f"{self._context.tenant.namespace}.svc.{self._context.dns_domain}"
        held = (name.name for name in self._names if name.holder == self._pod.name)
        targets = {name: f"{self._services[self._pod.name, name]}.{domain}" for name in held}
        return {name: target for name, target in targets.items() if not self._leads_to(name, target)}

    def _leads_to(self, name: str, target: str) -> bool:
        row = self._live.get(name)
        return row is not None and (row.metadata.labels[ID], row.spec.external_name) == (self._pod.name, target)

    def _obsolete(self) -> list[ServiceRow]:
        """The pod's aliases that nobody wants; one that another pod or a manifest has now is taken over by that."""
        wanted = {name.name for name in self._all_names if name.holder}
        return [
            row
            for name, row in self._live.items()
            if row.metadata.labels[ID] == self._pod.name and name not in wanted
            if ("Service", name) not in self._context.raw_objects
        ]

    def _is_alias(self, labels: Labels) -> bool:
        return self._context.tenant.owns(labels) and labels.get(SCOPE) == ALIAS


def alias_manifest(tenant: Tenant, pod: str, name: str, target: str) -> Manifest:
    """The Service by which `name` leads to the DNS name `target`."""
    labels, annotations = tenant.labels(pod) | {SCOPE: ALIAS}, {PUBLISH: NOT_PUBLISHED}
    metadata = {"name": name, "namespace": tenant.namespace, "labels": labels, "annotations": annotations}
    spec = {"type": "ExternalName", "externalName": target}
    return {"apiVersion": "v1", "kind": "Service", "metadata": metadata, "spec": spec}
