"""Maps lines of the tree to live objects."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping

from core.api.health import REACHABLE, failing_gateways, unmet_conditions
from core.api.objects import ClusterRef, Kind, Target
from core.api.status import ComponentStatus, EnvironmentStatus, ObjectFault
from tui.state.tree_line import TreeLine, is_in_group
from tui.widgets.glyphs import FAULTS
from tui.widgets.health import component_state

NAMESPACE = Kind("Namespace", "namespaces", "v1", False, ("ns",))
NODE = Kind("Node", "nodes", "v1", False, ("no",))
POD = Kind("Pod", "pods", "v1", True, ("po",))
WORKLOADS: Mapping[str, Kind] = {
    "Deployment": Kind("Deployment", "deployments", "apps/v1", True, ("deploy",)),
    "ReplicationController": Kind("ReplicationController", "replicationcontrollers", "v1", True, ("rc",)),
    "Pod": POD,
}
"""The kinds of objects that a declared pod may be, by the name in its document."""

_WITH_FAULTS: Mapping[str, Kind] = {
    **WORKLOADS,
    "Service": Kind("Service", "services", "v1", True, ("svc",)),
    "Ingress": Kind("Ingress", "ingresses", "networking.k8s.io/v1", True, ("ing",)),
}


def cluster_of(line: TreeLine | None) -> ClusterRef | None:
    """The cluster that a line belongs to, or None."""
    if line is not None and line.cluster is not None:
        return line.cluster
    if line is None or line.component is None:
        return None
    component = line.component
    if component.kind == "KubernetesCluster":
        return ClusterRef(line.environment.environment, component.name)
    # The cluster of a kubeconfig has no name in the document.
    belongs = component.cluster or component.namespace
    return ClusterRef(line.environment.environment, component.cluster) if belongs else None


def clusters_of(line: TreeLine | None) -> tuple[ClusterRef, ...]:
    """The cluster of a line, or all clusters of its environment."""
    line_cluster = cluster_of(line)
    if line_cluster is not None:
        return (line_cluster,)
    if line is None or line.component is not None:
        # A Docker host does not belong to a cluster.
        return ()
    environment = line.environment
    if environment.provider == "kubeconfig":
        return (ClusterRef(environment.environment, ""),) if environment.deployed else ()
    clusters = (part for part in environment.components if part.kind == "KubernetesCluster")
    return tuple(ClusterRef(environment.environment, cluster.name) for cluster in clusters)


def measured_clusters(line: TreeLine | None) -> tuple[ClusterRef, ...]:
    """The clusters of a line that answer now, so that asking for their usage starts no login and no wait."""
    if line is None or not line.branch.live or line.branch.stale_since is not None:
        return ()
    if not line.has_document:
        return clusters_of(line) if line.state == "ready" else ()
    silent = {part.name for part in line.environment.components if part.seen is not None or not part.nodes}
    return tuple(cluster for cluster in clusters_of(line) if cluster.cluster not in silent)


def namespaces_of(line: TreeLine) -> tuple[str, ...]:
    """The namespaces to which tables of a line's objects are limited; empty for all.

    In an existing cluster, an environment may have rights only in its own namespaces.
    """
    if line.cluster is not None or line.environment.provider != "kubeconfig":
        return line.namespaces
    return tuple(dict.fromkeys(part.namespace for part in line.environment.components if part.namespace))


def target_of(line: TreeLine | None) -> Target | None:
    """The live object of a line: a machine's node, a pod of a replica or container, a namespace or a broken object."""
    cluster = cluster_of(line)
    if line is None or cluster is None:
        return None
    if line.kind == "namespace":
        return Target(cluster, NAMESPACE, line.name, uid=line.uid)
    if line.fault is not None:
        return next(_broken_objects(cluster, [line.fault]), None)
    if line.node is not None:
        return Target(cluster, NODE, line.node.name, uid=line.uid)
    return _pod(cluster, line) if line.instance else None


def _broken_objects(cluster: ClusterRef, faults: Iterable[ObjectFault]) -> Iterator[Target]:
    """A newer server may name other kinds."""
    known = (fault for fault in faults if fault.kind in _WITH_FAULTS)
    return (Target(cluster, _WITH_FAULTS[fault.kind], fault.name, fault.namespace, fault.uid) for fault in known)


def _pod(cluster: ClusterRef, line: TreeLine) -> Target:
    namespace = line.component.namespace if line.component is not None else ""
    return Target(cluster, POD, line.instance, namespace, line.uid, line.container)


def workload_of(environment: str, component: ComponentStatus) -> Target | None:
    """The live object of a declared pod; None for other components."""
    kind = WORKLOADS.get(component.workload)
    return (
        Target(ClusterRef(environment, component.cluster), kind, component.name, component.namespace) if kind else None
    )


def unhealthy_target(line: TreeLine | None) -> Target | None:
    """The live object that explains a line: its own, otherwise the worst part of its cluster or environment."""
    if line is None or not line.has_document:
        return None
    return target_of(line) or next(_unhealthy_parts(line), None)


def _unhealthy_parts(line: TreeLine) -> Iterator[Target]:
    """What is broken below a line: a lost node explains its pods, a cordoned one hardly anything."""
    environment, chosen = line.environment, line.component
    parts = [part for part in environment.components if chosen is None or chosen.name in (part.name, part.cluster)]
    nodes = [
        (Target(ClusterRef(environment.environment, part.name), NODE, node.name), node)
        for part in parts
        if part.kind == "KubernetesCluster"
        for node in part.nodes
        if chosen is None or line.is_component or is_in_group(node, line)
    ]
    yield from (target for target, node in nodes if not node.ready)
    for part in parts if chosen is None or line.is_component else ():
        target = workload_of(environment.environment, part)
        if target is not None and component_state(environment, part) in FAULTS:
            yield from _lost_gateways(environment, part)
            yield from _faults_of(environment, part) if not unmet_conditions(part) else ()
            yield target
    for part in parts if chosen is None or line.is_component or line.kind == "undeclared" else ():
        yield from _faults_of(environment, part) if line.kind != "undeclared" or part is chosen else ()
    yield from (target for target, node in nodes if node.ready and node.note)


def _faults_of(environment: EnvironmentStatus, part: ComponentStatus) -> Iterator[Target]:
    """The broken objects that no condition covers."""
    cluster = ClusterRef(environment.environment, part.cluster or part.name)
    return _broken_objects(cluster, part.others.faults if part.others else part.faults)


def _lost_gateways(environment: EnvironmentStatus, workload: ComponentStatus) -> Iterator[Target]:
    """The nodes that explain an unreachable workload, whose own diagnosis would find nothing."""
    if any(condition.type == REACHABLE for condition in workload.conditions):
        for cluster in (part for part in environment.components if part.name == workload.cluster):
            place = ClusterRef(environment.environment, cluster.name)
            yield from (Target(place, NODE, node.name) for node in failing_gateways(cluster))


def pod_labels(name: str) -> str:
    """The label selector of a declared pod's replicas; Gondolier sets this label, and documents cannot override it."""
    return f"id={name}"
