"""A line of the environment tree, and the subjects of its actions."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Literal

from core.actions import Selection, Subject
from core.api.objects import ClusterRef
from core.api.status import ComponentStatus, EnvironmentStatus, NodeStatus, ObjectFault
from core.support.lazy_dataclasses import dataclass
from tui.state.statuses import Branch
from tui.widgets.glyphs import State

LineKind = Literal[
    "environment",
    "cluster",
    "control-plane",
    "workers",
    "pool",
    "gateways",
    "machine",
    "pod",
    "replica",
    "host",
    "container",
    "pod-container",
    "other",
    "undeclared",
    "fault",
    "more",
    "context",
    "namespace",
    "group",
]
LineKey = tuple[str, ...]

_SUBJECTS: Mapping[LineKind, tuple[Subject, ...]] = {
    "environment": ("environment",),
    "cluster": ("cluster", "environment"),
    "control-plane": ("control-plane", "environment"),
    "workers": ("workers", "environment"),
    "pool": ("pool", "environment"),
    "gateways": ("gateways", "environment"),
    "pod": ("pod", "environment"),
    "replica": ("pod", "environment"),
    "host": ("host", "environment"),
    "container": ("container", "host", "environment"),
    "pod-container": ("pod", "environment"),
    "more": ("environment",),
    "other": ("environment",),
    "undeclared": ("environment",),
    "fault": (),
    "context": (),
    "namespace": (),
    "group": (),
}
_GROUP_OF: Mapping[str, LineKind] = {"control-plane": "control-plane", "worker": "workers", "gateway": "gateways"}
GROUP_TITLES: Mapping[LineKind, str] = {"control-plane": "control plane", "workers": "workers", "gateways": "gateways"}


@dataclass(frozen=True, slots=True)
class TreeLine:
    """A line of the tree: `key` identifies it for its lifetime, `note` and `tag` are its second and third column.

    `node`, `instance`, `container` and `pool` are set for machines, replicas, containers and pools of workers.
    `cluster` and `namespaces` (all if empty) are set for contexts of kubeconfigs. A line that is not `expanded` is
    collapsed until the user opens it. `uid` is that of its live object, so that actions never hit a namesake.
    `fault` is set below a cluster's other workloads.
    """

    key: LineKey
    kind: LineKind
    depth: int
    state: State
    name: str
    branch: Branch
    note: str = ""
    tag: str = ""
    component: ComponentStatus | None = None
    node: NodeStatus | None = None
    instance: str = ""
    container: str = ""
    pool: str = ""
    expandable: bool = False
    expanded: bool = False
    cluster: ClusterRef | None = None
    namespaces: tuple[str, ...] = ()
    uid: str = ""
    fault: ObjectFault | None = None

    @property
    def environment(self) -> EnvironmentStatus:
        """The environment that the line belongs to."""
        return self.branch.status

    @property
    def has_document(self) -> bool:
        """Whether the line belongs to a document, not to a kubeconfig."""
        return self.kind not in ("context", "namespace", "group")

    @property
    def is_component(self) -> bool:
        """Whether the line stands for a whole component."""
        return self.kind in ("cluster", "pod", "host", "other")

    @property
    def has_page(self) -> bool:
        """Whether its overview is the page of an application."""
        return self.kind in ("pod", "container")

    @property
    def title(self) -> str:
        """The name without counts; a placeholder for hidden lines stands for its environment."""
        return self.key[0] if self.kind == "more" else GROUP_TITLES.get(self.kind, self.key[-1])

    @property
    def noun(self) -> str:
        """The noun for this line's kind. As in the tables, "pod" always means a Kubernetes pod."""
        return {
            "pod": "workload",
            "replica": "pod",
            "pod-container": "container",
            "other": self.tag,
            "undeclared": "part of a cluster",
            "fault": self.tag,
            "host": self.tag,
        }.get(self.kind, self.kind)

    @property
    def shown_state(self) -> State:
        """The state, unless it is out of date."""
        return "stale" if self.branch.stale_since is not None else self.state

    @property
    def subjects(self) -> tuple[Subject, ...]:
        """The subjects of the line's actions, the nearest first; a machine also offers those of its group."""
        return ("machine", *_SUBJECTS[group_of(self.node)]) if self.node else _SUBJECTS[self.kind]

    def selection(self, subject: Subject) -> Selection:
        """The selection for an action on this subject."""
        component = None if subject == "environment" else self.component
        return Selection(self.environment, component, part=self.part(subject))

    def part(self, subject: Subject) -> str:
        """The application, pool or machine for an action on this subject, "" if it applies to the whole component."""
        if self.node is not None:
            return {"machine": self.node.name, "pool": self.node.pool}.get(subject, "")
        return {"container": self.instance, "pool": self.pool}.get(subject, "")


def group_of(node: NodeStatus) -> LineKind:
    """The kind of the line above a machine of a cluster."""
    return "pool" if node.pool else _GROUP_OF[node.role]


def is_in_group(node: NodeStatus, line: TreeLine) -> bool:
    """Whether a machine belongs to the group of a line, or stands in for it."""
    return node.pool == line.pool and line.kind in (group_of(node), *map(_GROUP_OF.get, node.extra_roles))
