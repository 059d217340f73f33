"""Builds the lines of the environment tree from statuses: names, states and available subjects."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace

from core.api.health import failing_gateways
from core.api.status import ComponentStatus, InstanceStatus, NodeStatus
from tui.state.inferences import component_label
from tui.state.statuses import Branch
from tui.state.tree_line import GROUP_TITLES, LineKey, LineKind, TreeLine, group_of
from tui.widgets.glyphs import State
from tui.widgets.health import (
    component_state,
    environment_label,
    environment_state,
    fault_state,
    instance_state,
    node_state,
    object_state,
    others_state,
    worst,
)
from tui.widgets.text import format_count

__all__ = [
    "MORE",
    "PAGE",
    "LineKey",
    "LineKind",
    "TreeLine",
    "ancestors",
    "apply_paging",
    "instance_note",
    "tree_lines",
]

PAGE = 1000
"""The maximum number of a line's children that are shown at a time."""

MORE = "…"
"""The last part of the key of the placeholder for hidden lines."""

_KINDS: Mapping[str, tuple[LineKind, LineKind]] = {
    "KubernetesPod": ("pod", "replica"),
    "DockerStandaloneHost": ("host", "container"),
}
"""The kinds of a component's line and of its children."""

_TAGS = {
    "KubernetesPod": "workload",
    "DockerStandaloneHost": "Docker host",
    "KubernetesManifest": "manifest",
    "HelmRelease": "Helm release",
}


def tree_lines(
    branches: Iterable[Branch],
    toggled: frozenset[LineKey],
    filter_text: str,
    now: float,
    *,
    pages: Mapping[LineKey, int] | None = None,
    contexts: Iterable[TreeLine] = (),
) -> list[TreeLine]:
    """The visible lines in order; `toggled` ones are expanded or collapsed contrary to their default.

    A filter keeps lines whose name contains it, with their ancestors, and expands them. A parent with more than a page
    of children shows `pages` pages, one by default. `contexts` are the lines of kubeconfigs, which come last.
    """
    lines = [*(line for branch in branches for line in _branch_lines(branch, now)), *contexts]
    visible_lines = _matching(lines, filter_text.lower()) if filter_text else list(_open_lines(lines, toggled))
    return apply_paging(visible_lines, pages or {})


def ancestors(key: LineKey) -> list[LineKey]:
    """The keys of a line's ancestors, the outermost first."""
    return [key[:length] for length in range(1, len(key))]


def _branch_lines(branch: Branch, now: float) -> Iterator[TreeLine]:
    status = branch.status
    key = (status.environment,)
    yield TreeLine(
        key,
        "environment",
        0,
        environment_state(status),
        status.environment,
        branch,
        note=branch.staleness(now)
        or environment_label(status) + (" · draft" if status.draft and status.deployed else ""),
        tag="server" if status.server else "simulated" if status.simulated else status.provider,
        expandable=bool(status.components),
        expanded=True,
    )
    clusters = {component.name for component in status.components if component.kind == "KubernetesCluster"}
    for component in status.components:
        if component.name in clusters:
            yield from _cluster_lines(branch, component, key, now)
        elif component.cluster not in clusters:
            yield from _pod_lines(branch, component, key, now)


def _cluster_lines(branch: Branch, cluster: ComponentStatus, parent: LineKey, now: float) -> Iterator[TreeLine]:
    state = component_state(branch.status, cluster)
    key = (*parent, cluster.name)
    aged = branch.for_component(cluster)
    yield TreeLine(
        key,
        "cluster",
        1,
        state,
        cluster.name,
        aged,
        _aged_note(cluster, aged, now) or component_label(branch.status, cluster),
        cluster.version,
        cluster,
        expandable=True,
        expanded=True,
    )
    yield from _group_lines(aged, cluster, key, "control-plane", 1)
    yield from _group_lines(aged, cluster, key, "workers", cluster.workers)
    for pool in cluster.pools:
        yield from _group_lines(aged, cluster, key, "pool", pool.count, pool=pool.name)
    yield from _group_lines(aged, cluster, key, "gateways", cluster.gateways)
    for component in branch.status.components:
        if component.cluster == cluster.name:
            yield from _pod_lines(branch, component, key, now)
    yield from _undeclared_lines(aged, cluster, (*key, "other workloads"))


def _undeclared_lines(branch: Branch, cluster: ComponentStatus, key: LineKey) -> Iterator[TreeLine]:
    """What no document declares, if there is any; it opens to the objects that are broken."""
    if (others := cluster.others) is None or not (others.workloads or others.broken or others.trouble):
        return
    note = "cannot be read" if others.trouble else format_count(others.broken, "fault") if others.broken else ""
    state, name = others_state(branch.status, cluster), key[-1] if note else f"{key[-1]} {others.workloads}"
    yield TreeLine(key, "undeclared", 2, state, name, branch, note, component=cluster, expandable=bool(others.faults))
    for fault in others.faults:
        name, state = f"{fault.namespace}/{fault.name}", object_state(branch.status, fault)
        place = (*key, f"{fault.kind} {name}")
        yield TreeLine(place, "fault", 3, state, name, branch, "", fault.kind, cluster, uid=fault.uid, fault=fault)


def _aged_note(component: ComponentStatus, aged: Branch, now: float) -> str:
    """The age of the status of a component that could not be checked, otherwise ""."""
    return aged.staleness(now) if component.seen else ""


def _group_lines(
    branch: Branch, cluster: ComponentStatus, parent: LineKey, kind: LineKind, desired: int, *, pool: str = ""
) -> Iterator[TreeLine]:
    nodes = [node for node in cluster.nodes if (group_of(node), node.pool) == (kind, pool)]
    desired = max(desired, len(nodes))
    has_stand_ins = not desired and not pool
    stand_ins = [node for node in cluster.nodes if has_stand_ins and node.is_control_plane]
    ready = sum(node.ready for node in nodes)
    state = _group_state(
        branch, [node_state(branch.status, cluster, node) for node in nodes or stand_ins], desired or has_stand_ins
    )
    if kind == "gateways" and state == "ready" and failing_gateways(cluster):
        state = fault_state(branch.status)
    is_checked = branch.live and cluster.seen != 0
    count = f"{ready}/{desired}" if is_checked else f"{desired}"
    key = (*parent, f"{kind} {pool}".rstrip())
    yield TreeLine(
        key,
        kind,
        2,
        state,
        GROUP_TITLES[kind] if has_stand_ins else f"{pool or GROUP_TITLES[kind]} {count}",
        branch,
        note="on the control plane" if has_stand_ins else _missing_note(nodes, state) if is_checked else "",
        component=cluster,
        pool=pool,
        expandable=bool(nodes),
        expanded=True,
    )
    for node in nodes:
        yield _machine_line(branch, cluster, key, node)


def _group_state(branch: Branch, states: list[State], desired: int) -> State:
    if len(states) < desired:
        missing: State = "working" if branch.running else "planned"
        states = [*states, missing] if branch.live or states else []
    return "degraded" if "failed" in states and len(set(states)) > 1 else worst(states)


def _missing_note(nodes: list[NodeStatus], state: State) -> str:
    notes = Counter("not ready" if not node.ready else node.note.partition(":")[0] for node in nodes)
    note = next((f"{notes[text]} {text}" for text in ("not ready", "cordoned") if notes[text]), "")
    return note or ("degraded" if state == "degraded" else "")


def _machine_line(branch: Branch, cluster: ComponentStatus, parent: LineKey, node: NodeStatus) -> TreeLine:
    state = node_state(branch.status, cluster, node)
    if state == "ready" and node in failing_gateways(cluster):
        state = fault_state(branch.status)
    return TreeLine(
        (*parent, node.name),
        "machine",
        3,
        state,
        node.name,
        branch,
        note="not ready" if state == "failed" else node.note or (node.address if node.ready else "not ready"),
        component=cluster,
        node=node,
        uid=node.uid,
    )


def _pod_lines(whole: Branch, component: ComponentStatus, parent: LineKey, now: float) -> Iterator[TreeLine]:
    branch = whole.for_component(component)
    kind, child_kind = _KINDS.get(component.kind, ("other", "replica"))
    state = component_state(branch.status, component)
    key = (*parent, component.name)
    count = _count(component) if kind != "other" and branch.live and component.seen != 0 else ""
    yield TreeLine(
        key,
        kind,
        len(parent),
        state,
        f"{component.name} {count}".rstrip(),
        branch,
        note=_aged_note(component, branch, now)
        or ("" if state == "ready" else component_label(branch.status, component)),
        tag=_TAGS.get(component.kind, component.kind),
        component=component,
        expandable=bool(component.instances),
        expanded=True,
    )
    for instance in component.instances:
        state = instance_state(instance)
        yield TreeLine(
            (*key, instance.name),
            child_kind,
            len(key),
            state,
            instance.name,
            branch,
            note=instance.node if instance.ready and kind == "pod" else instance_note(instance),
            tag=format_count(instance.restarts, "restart") if instance.restarts else "",
            component=component,
            instance=instance.name,
            expandable=child_kind == "replica" and bool(instance.containers),
            uid=instance.uid,
        )
        if child_kind == "replica":
            yield from _container_lines(branch, component, (*key, instance.name), instance)


def _count(component: ComponentStatus) -> str:
    """Ready and desired replicas or applications; a pod without replicas counts as one, a host may have none."""
    desired = component.replicas or (component.kind == "KubernetesPod")
    return f"{component.ready_replicas}/{desired:d}" if desired else ""


def _container_lines(
    branch: Branch, component: ComponentStatus, parent: LineKey, instance: InstanceStatus
) -> Iterator[TreeLine]:
    for container in instance.containers:
        yield TreeLine(
            (*parent, container),
            "pod-container",
            len(parent),
            instance_state(instance),
            container,
            branch,
            note="" if instance.ready else instance_note(instance),
            tag="container",
            component=component,
            instance=instance.name,
            container=container,
            uid=instance.uid,
        )


def instance_note(instance: InstanceStatus) -> str:
    """The status of a pod or container; "Running" would hide that it is not ready."""
    return "not ready" if instance.status == "Running" and not instance.ready else instance.status


def apply_paging(lines: Sequence[TreeLine], pages: Mapping[LineKey, int]) -> list[TreeLine]:
    """Limit each parent to its pages; a last line says how many children are left."""
    counts = Counter(line.key[:-1] for line in lines)
    if max(counts.values(), default=0) <= PAGE:
        return list(lines)
    positions: Counter[LineKey] = Counter()
    hidden: set[LineKey] = set()
    visible_lines: list[TreeLine] = []
    for line in lines:
        parent = line.key[:-1]
        positions[parent] += 1
        limit = PAGE * pages.get(parent, 1)
        if positions[parent] > limit or any(key in hidden for key in ancestors(line.key)):
            hidden.add(line.key)
            if positions[parent] == limit + 1:
                visible_lines.append(_more(line, counts[parent] - limit))
        else:
            visible_lines.append(line)
    return visible_lines


def _more(line: TreeLine, left: int) -> TreeLine:
    """A placeholder for the hidden children."""
    key = (*line.key[:-1], MORE)
    return TreeLine(key, "more", line.depth, "unknown", f"{left:,} more: press Enter to show them", line.branch)


def _open_lines(lines: Iterable[TreeLine], toggled: frozenset[LineKey]) -> Iterator[TreeLine]:
    closed: set[LineKey] = set()
    for line in lines:
        if not closed.isdisjoint(ancestors(line.key)):
            continue
        expanded = line.expanded != (line.key in toggled)
        if line.expandable and not expanded:
            closed.add(line.key)
        yield line if expanded == line.expanded else replace(line, expanded=expanded)


def _matching(lines: list[TreeLine], filter_text: str) -> list[TreeLine]:
    visible_keys = {line.key for line in lines if filter_text in line.name.lower()}
    visible_keys |= {key for match in tuple(visible_keys) for key in ancestors(match)}
    return [replace(line, expanded=line.expandable) for line in lines if line.key in visible_keys]
