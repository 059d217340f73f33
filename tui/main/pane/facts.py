"""Detail rows for the selected tree item: its components, machines and pods, and the facts from its status."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from core.api.status import ComponentStatus, EtcdStatus, InstanceStatus, NodeStatus
from tui.main.pane.sheet import SheetRow
from tui.state.tree import instance_note
from tui.state.tree_line import TreeLine, is_in_group
from tui.widgets.health import age, instance_state, node_state, restarts_text
from tui.widgets.text import format_count

Facts = list[tuple[str, str]]

_MOST_ROWS = 12
"""The maximum number of rows for machines or pods; the tree shows all of them."""

_COUNTED = {"KubernetesPod": "pod", "DockerStandaloneHost": "container"}


def parts_of(line: TreeLine) -> list[ComponentStatus]:
    """The components of a tree item: all for an environment, a cluster with those in it, else the item's own one."""
    if line.component is None:
        return list(line.environment.components)
    inside = (part for part in line.environment.components if part.cluster == line.component.name)
    return [line.component, *(inside if line.kind == "cluster" else ())]


def machines_of(line: TreeLine) -> list[NodeStatus]:
    """The machines at or below a line."""
    if line.node is not None:
        return [line.node]
    nodes = [] if line.instance else [node for part in parts_of(line) for node in part.nodes]
    is_whole = line.component is None or line.is_component
    return [node for node in nodes if is_whole or is_in_group(node, line)]


def instances_of(line: TreeLine) -> list[InstanceStatus]:
    """The pods of a workload or the containers of a host, or the one that is selected."""
    instances = line.component.instances if line.component is not None else ()
    return [instance for instance in instances if line.instance in ("", instance.name)]


def counts(line: TreeLine) -> str:
    """How many of an item's machines, pods or containers are ready, as text; "" if the status is not current."""
    is_current = line.branch.live and line.branch.stale_since is None
    if not is_current or line.node or line.instance or any(part.seen is not None for part in parts_of(line)):
        return ""
    return (
        component_counts(line.component) if line.component and line.is_component else _machine_counts(machines_of(line))
    )


def component_counts(component: ComponentStatus) -> str:
    """How many of a component's machines, pods, containers or objects are ready."""
    if component.kind == "KubernetesCluster":
        return _machine_counts(component.nodes)
    return _ready_of(component.ready_replicas, component.replicas, _COUNTED.get(component.kind, "object"))


def _machine_counts(nodes: Sequence[NodeStatus]) -> str:
    return _ready_of(sum(node.ready for node in nodes), len(nodes), "machine")


def _ready_of(ready: int, total: int, noun: str) -> str:
    return f"{ready} of {format_count(total, noun)} ready" if total else ""


def member_rows(line: TreeLine) -> dict[str, Sequence[SheetRow]]:
    """The machines of a group, the pods of a workload or the containers of a host, by their title."""
    if line.component is None or line.node or line.instance or line.kind == "cluster":
        return {}
    if line.is_component:
        title = "Containers" if line.kind == "host" else "Pods"
        rows = [SheetRow(each.name, _instance_text(line, each), instance_state(each)) for each in instances_of(line)]
    else:
        title, rows = "Machines", list(_machine_rows(line, line.component))
    rows.sort(key=lambda row: row.state == "ready")
    shown = [row if line.branch.stale_since is None else row._replace(state="stale") for row in rows[:_MOST_ROWS]]
    return {title: [*shown, SheetRow("", f"and {len(rows) - len(shown):,} more" if rows[_MOST_ROWS:] else "")]}


def _machine_rows(line: TreeLine, cluster: ComponentStatus) -> Iterator[SheetRow]:
    for node in machines_of(line):
        yield SheetRow(node.name, f"{node.address}  {node.note}", node_state(line.environment, cluster, node))


def _instance_text(line: TreeLine, instance: InstanceStatus) -> str:
    place = f" on {instance.node}" if instance.node and line.kind != "host" else ""
    restarts = f", {format_count(instance.restarts, 'restart')}" if instance.restarts else ""
    return f"{instance_note(instance)}{place}, {age(instance.age_seconds)} old{restarts}"


def detail_rows(line: TreeLine) -> list[SheetRow]:
    """The facts that no other section has."""
    return [SheetRow(label, text) for label, text in _facts(line)]


def _facts(line: TreeLine) -> Facts:
    component = line.component
    if component is None:
        return _environment_facts(line)
    if line.node is not None:
        return _machine_facts(line.node, component)
    if line.instance:
        return _instance_facts(instances_of(line)[0], is_pod=line.kind != "container")
    if component.kind == "KubernetesCluster":
        facts = _cluster_facts(component)
        return [(label, text) for group, label, text in facts if line.kind == "cluster" or group == line.key[-1]]
    return _component_facts(component, is_counted=bool(counts(line)))


def _environment_facts(line: TreeLine) -> Facts:
    status = line.environment
    return [
        ("provider", status.provider + (": there are no real machines" if status.simulated else "")),
        ("server", status.server),
        ("protected", "it cannot be destroyed or abandoned" if status.protected else ""),
    ]


def _cluster_facts(cluster: ComponentStatus) -> list[tuple[str, str, str]]:
    """A cluster's facts as (group, label, value); `group` is the key of the machine group that also shows the fact."""
    api = next((node.address for node in cluster.nodes if node.is_control_plane), "")
    return [
        ("control-plane", "API", f"https://{api}:6443" if api else ""),
        ("control-plane", "etcd", _etcd_summary(cluster.etcd)),
        ("control-plane", "etcd voters", ", ".join(each.name for each in cluster.etcd.members if not each.learner)),
        ("", "network", cluster.network),
        ("workers", "workers", f"{cluster.workers} (maximum {cluster.workers_max})"),
        *((f"pool {pool.name}", f"pool {pool.name}", f"{pool.count} (maximum {pool.max})") for pool in cluster.pools),
        ("gateways", "gateways", f"{cluster.gateways} (maximum {cluster.gateways_max})"),
    ]


def _component_facts(component: ComponentStatus, *, is_counted: bool) -> Facts:
    counted = _COUNTED.get(component.kind, "object") + "s"
    return [
        ("declared as", component.kind),
        ("runs as", component.workload),
        ("version", component.version),
        ("cluster", component.cluster),
        ("namespace", component.namespace),
        *(("machine", f"{node.name}  {node.address}") for node in component.nodes),
        (counted, f"{component.replicas} declared" if component.replicas and not is_counted else ""),
    ]


def _machine_facts(node: NodeStatus, cluster: ComponentStatus) -> Facts:
    member = next((member for member in cluster.etcd.members if member.name == node.name), None)
    role = "" if member is None else ("learner, no vote yet" if member.learner else "voter")
    return [
        ("role", node.role_names.replace("-", " ")),
        ("pool", node.pool),
        ("address", node.address),
        ("note", node.note),
        ("etcd", role + ("" if member is None or member.healthy else ", unhealthy")),
    ]


def _instance_facts(instance: InstanceStatus, *, is_pod: bool) -> Facts:
    return [
        ("status", instance.status),
        ("node" if is_pod else "machine", instance.node),
        ("containers", ", ".join(instance.containers) if is_pod else ""),
        ("image", instance.image),
        ("restarts", restarts_text([instance])),
        ("age", age(instance.age_seconds)),
    ]


def _etcd_summary(etcd: EtcdStatus) -> str:
    if not etcd.members:
        return ""
    voters = [member for member in etcd.members if not member.learner]
    learners = len(etcd.members) - len(voters)
    unhealthy = [member.name for member in etcd.members if not member.healthy]
    spare = sum(member.healthy for member in voters) - (len(voters) // 2 + 1)
    parts = [format_count(len(voters), "voter"), f"tolerates the loss of {spare}" if spare > 0 else "cannot lose any"]
    parts += [format_count(learners, "learner")] if learners else []
    parts += [f"unhealthy: {', '.join(unhealthy)}"] if unhealthy else []
    return ", ".join(parts)
