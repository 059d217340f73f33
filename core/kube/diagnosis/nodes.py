"""Why a node does not accept or run pods.

The conditions are set by the kubelet (kubernetes/pkg/kubelet/nodestatus/setters.go), or by the node's controller when
the kubelet is silent (pkg/controller/nodelifecycle/node_lifecycle_controller.go).
"""

from __future__ import annotations

from collections.abc import Iterator

from core.api.live.diagnosis import ActionLink, Finding
from core.kube.diagnosis.facts import Facts, condition_evidence, condition_of
from core.kube.diagnosis.objects import Node
from core.kube.diagnosis.phrases import for_time, one_line
from core.kube.tables.kinds import NODE

_PRESSURES = {
    "MemoryPressure": ("memory", "little memory left, so it evicts pods"),
    "DiskPressure": ("disk", "little disk space left, so it evicts pods and removes images"),
    "PIDPressure": ("processes", "too many processes, so it accepts no more pods"),
    "NetworkUnavailable": ("network", "no network for pods yet"),
}


def diagnose_node(node: Node, facts: Facts) -> Iterator[Finding]:
    """What is wrong with a node, the worst first."""
    yield from node_not_ready(node, facts)
    yield from under_pressure(node, facts)
    yield from node_cordoned(node, facts)


def node_not_ready(node: Node, facts: Facts) -> Iterator[Finding]:
    """The node is not ready."""
    ready, name = condition_of(node.status.conditions, "Ready"), node.metadata.name
    if ready is not None and ready.status != "True":
        lasted = for_time(ready.last_transition_time, facts.now)
        silent = ready.status == "Unknown"
        why = f"has not answered{lasted}" if silent else f"is not ready{lasted}: {one_line(ready.message)}"
        cause = "node-silent" if silent else "node-not-ready"
        text = f"node {name} {why}"
        yield Finding(cause, text, "bad", (condition_evidence(ready),), facts.open_node(name), node=name)


def under_pressure(node: Node, facts: Facts) -> Iterator[Finding]:
    """The node lacks something."""
    for kind, (cause, problem) in _PRESSURES.items():
        condition = condition_of(node.status.conditions, kind)
        if condition is not None and condition.status == "True":
            name = node.metadata.name
            evidence = (condition_evidence(condition),)
            yield Finding(f"node-{cause}", f"node {name} has {problem}", "bad", evidence, node=name)


def node_cordoned(node: Node, facts: Facts) -> Iterator[Finding]:
    """The node is cordoned."""
    if node.spec.unschedulable:
        name = node.metadata.name
        remedy = ActionLink("uncordon", facts.target(NODE, name, row=node))
        yield Finding("cordoned", f"node {name} is cordoned: it accepts no new pods", "warn", remedies=(remedy,))
