"""Chooses tables of live objects for lines of the tree and for opened objects."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import field, replace
from typing import Any
from urllib.parse import quote

from core.api.live.derived import CONTAINERS, GROUPS, PERMISSIONS, SERVICE_ACCOUNT_USER, USERS
from core.api.live.releases import RELEASE_OBJECTS
from core.api.live.trees import TREE, TreeRow
from core.api.objects import ClusterRef, Target
from core.api.tables import LiveRow, TableQuery
from core.support.lazy_dataclasses import dataclass
from tui.state.command_parser import FIELDS, OWNER, Command
from tui.state.live_targets import clusters_of, namespaces_of, pod_labels, target_of
from tui.state.tree import TreeLine


@dataclass(frozen=True, slots=True)
class ObjectView:
    """A table of live objects: its query, its filter, and the object under the cursor at first.

    One that `follows` shows the current namespaces of its cluster, whenever it is shown.
    """

    query: TableQuery
    title: str = ""
    filter: str = ""
    name: str = ""
    follows: bool = field(default=False, compare=False)

    def in_namespaces(self, names: tuple[str, ...]) -> ObjectView:
        """The same table in other namespaces, without a title that names the former one."""
        outdated = names != self.query.namespaces and self.title.rpartition(" of ")[2] in self.query.namespaces
        return replace(self, query=replace(self.query, namespaces=names), title="" if outdated else self.title)

    @property
    def command(self) -> str:
        """The command that opens this view, for bookmarks."""
        query = self.query
        parts = [query.resource, ",".join(query.namespaces)]
        parts.append(f"-l {query.labels}" if query.labels and "=" not in query.labels else query.labels)
        # Labels also find the pods of a workload that was created again, which a uid does not.
        parts.append(f"{OWNER}{query.owner}" if query.owner and not query.labels else "")
        parts.append(f"{FIELDS}{query.fields}" if query.fields else "")
        parts.append("@" + ",".join(map(str, query.clusters)))
        # The filter comes last because it extends to the end of the line.
        pattern = self.filter or (rf"^({'|'.join(query.names)})\s" if query.names else "")
        parts.append(f"/{pattern}" if pattern else "")
        return " ".join(part for part in parts if part)


def default_view(line: TreeLine | None) -> ObjectView | None:
    """The objects for a line: its pods, or the nodes of a group; None outside clusters."""
    clusters = clusters_of(line)
    if line is None or not clusters:
        return None
    if line.cluster is not None:
        return ObjectView(TableQuery(clusters, "pods", line.namespaces), follows=_is_whole(line))
    if line.node is not None:
        return pods_of_node(clusters[0], line.node.name)
    if line.fault is not None and (target := target_of(line)):
        return view_of_object(target)
    if line.kind == "undeclared":
        return ObjectView(TableQuery(clusters, "pods"), f"pods of {clusters[0]}")
    if line.kind in ("control-plane", "workers", "pool", "gateways"):
        return ObjectView(TableQuery(clusters, "nodes"), f"nodes of {clusters[0]}")
    if line.component is not None and line.component.kind == "KubernetesPod":
        query = TableQuery(clusters, "pods", (line.component.namespace,), pod_labels(line.component.name))
        return ObjectView(query, f"pods of {line.component.name}", name=line.instance)
    return ObjectView(
        TableQuery(clusters, "pods", namespaces_of(line)), f"pods of {line.key[-1]}", follows=_is_whole(line)
    )


def _is_whole(line: TreeLine) -> bool:
    """Whether a line stands for one whole cluster."""
    return line.kind in ("context", "cluster")


def events_view(line: TreeLine | None) -> ObjectView | None:
    """The events for a line: those of its object, or of its clusters."""
    clusters = clusters_of(line)
    if line is None or not clusters:
        return None
    if line.cluster is not None:
        return ObjectView(TableQuery(clusters, "events", line.namespaces), follows=_is_whole(line))
    name = line.node.name if line.node is not None else line.fault.name if line.fault else line.instance
    fields = f"involvedObject.name={name}" if name else ""
    return ObjectView(
        TableQuery(clusters, "events", namespaces_of(line), fields=fields), f"events of {name or line.key[-1]}"
    )


def view_of_command(command: Command, clusters: tuple[ClusterRef, ...]) -> ObjectView:
    """The table that a command names, in these clusters."""
    resource = " ".join((command.verb, *command.words))
    query = TableQuery(
        clusters, resource, command.namespaces or (), command.labels, command.fields, owner=command.owner
    )
    title = f"tree of {' '.join(command.words) or 'workloads'}" if command.verb == TREE else ""
    return ObjectView(query, title, command.filter, follows=len(clusters) == 1)


def tree_view(target: Target, name: str = "") -> ObjectView:
    """The tree of an object or a namespace, with the cursor on the line with this name."""
    if target.kind.built_in == "Namespace":
        return ObjectView(TableQuery((target.cluster,), TREE, (target.name,)), f"tree of {target}")
    query = TableQuery(
        (target.cluster,), f"{TREE} {target.kind.id}", (target.namespace,), fields=f"metadata.name={target.name}"
    )
    return ObjectView(query, f"tree of {target}", name=name)


def pods_of_node(cluster: ClusterRef, node: str) -> ObjectView:
    """The pods on a node."""
    return ObjectView(TableQuery((cluster,), "pods", fields=f"spec.nodeName={node}"), f"pods on {node}")


def view_of_object(target: Target) -> ObjectView:
    """The table of an object's kind, with the cursor on the object."""
    namespaces = (target.namespace,) if target.namespace else ()
    return ObjectView(TableQuery((target.cluster,), target.kind.id, namespaces), f"{target}", name=target.name)


def contents_view(row: LiveRow) -> ObjectView | None:
    """What an object contains or refers to: pods of a workload, services of an ingress, objects of a custom kind."""
    if isinstance(row, TreeRow) and row.what != "Pod":
        return None if row.container else view_of_object(row.target)
    return _CONTENTS.get(row.kind.built_in or row.kind.id, _pods)(row)


def _beside(row: LiveRow, resource: str, noun: str = "", **selection: Any) -> ObjectView:
    """A view of related objects in the row's namespace."""
    query = TableQuery((row.cluster,), resource, (row.namespace,), **selection)
    return ObjectView(query, f"{noun or resource} of {row.name}")


def _selector(row: LiveRow) -> str:
    """The whole selector of a workload or a service, "" if it has none."""
    selector = getattr(getattr(row.row, "spec", None), "selector", "")
    return ",".join(map("=".join, selector.items())) if isinstance(selector, Mapping) else str(selector)


def _pods(row: LiveRow) -> ObjectView | None:
    """A view of the pods that a workload owns.

    It filters by owner, because the selector may also match others' pods.
    """
    labels, indirect = _selector(row), row.kind.built_in == "Deployment"
    return _beside(row, "pods", labels=labels, owner=row.target.uid, through_replica_sets=indirect) if labels else None


def _backends(service: LiveRow) -> ObjectView:
    if labels := _selector(service):
        return _beside(service, "pods", labels=labels)
    # Somebody else maintains the endpoints of a service without a selector.
    return _beside(service, "endpointslices", "endpoints", labels=f"kubernetes.io/service-name={service.name}")


def _services(ingress: LiveRow) -> ObjectView | None:
    # The row of an object that a release lacks has only its name.
    names = tuple(getattr(ingress.row, "service_names", ()))
    return _beside(ingress, "services", names=names) if names else None


def _applied(row: LiveRow) -> ObjectView:
    return _beside(row, RELEASE_OBJECTS.resource, "objects", fields=f"{row.kind.id}={row.name}")


def _permissions(row: LiveRow) -> ObjectView:
    name = f"{SERVICE_ACCOUNT_USER}{row.namespace}:{row.name}" if row.namespace else row.name
    subject = f"{'Group' if row.kind == GROUPS else 'User'}={quote(name, safe=':@')}"
    return ObjectView(TableQuery((row.cluster,), PERMISSIONS.resource, fields=subject), f"what {row.name} may do")


_CONTENTS: Mapping[str, Callable[[LiveRow], ObjectView | None]] = {
    "Pod": lambda row: _beside(row, CONTAINERS.resource, fields=f"metadata.name={row.name}"),
    "CronJob": lambda row: _beside(row, "jobs", owner=row.target.uid) if row.target.uid else None,
    "Service": _backends,
    "Ingress": _services,
    "Node": lambda row: pods_of_node(row.cluster, row.name),
    "Namespace": lambda row: ObjectView(
        TableQuery((row.cluster,), "pods", (row.name,)), f"pods of {row.name}", follows=True
    ),
    # Its name is that of the kind, with the group.
    "CustomResourceDefinition": lambda row: ObjectView(TableQuery((row.cluster,), row.name), row.name),
    "kustomizations.kustomize.toolkit.fluxcd.io": _applied,
    "applications.argoproj.io": _applied,
    **dict.fromkeys(("ServiceAccount", USERS.id, GROUPS.id), _permissions),
    PERMISSIONS.id: lambda row: view_of_object(row.row.binding),
}
"""The view that `enter` opens for a row, by the name of a built-in kind or the id of another kind."""

ENTER_HINTS = {
    **dict.fromkeys((USERS, GROUPS), (("enter", "What it may do"),)),
    PERMISSIONS: (("enter", "Its binding"),),
}
"""The hints for `enter` in the key line of tables whose rows have no actions."""
