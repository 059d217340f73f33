"""Sample statuses of an environment, and the text of their overview."""

from __future__ import annotations

from dataclasses import replace

from core.api.status import ComponentStatus, ConditionStatus, EnvironmentStatus
from tests.tui.fakes.data import NOON, alpha, condition, lab, landscape, web
from tui.main.pane.environment_overview import environment_overview
from tui.main.pane.readings import Readings
from tui.main.pane.sheet import sheet_lines
from tui.state.shared import SharedState
from tui.state.statuses import EnvironmentStatuses
from tui.state.tree import TreeLine
from tui.widgets.glyphs import UNICODE
from tui.widgets.text import plain

WEB = replace(web(), published=True)


def lab_of(*components: ComponentStatus, status: str = "ready") -> EnvironmentStatus:
    return replace(lab(status), components=components)


def without(name: str, gateways: int = 1) -> ComponentStatus:
    """The cluster after it lost a machine."""
    cluster, note = alpha(gateways=gateways), "Kubelet stopped posting node status."
    conditions = (
        condition("Ready", f"NodesReady: {name}: {note}", "ConditionsMissing", False),
        condition("NodesReady", f"{name}: {note}", "NodesNotReady", False),
        ConditionStatus("GatewaysServing", "Unknown", "CannotLook", f"{name}: this machine is not running"),
    )
    nodes = tuple(replace(node, ready=False, note=note) if node.name == name else node for node in cluster.nodes)
    return replace(cluster, nodes=nodes, conditions=conditions if name.startswith("gateway") else conditions[:2])


def seen(*history: EnvironmentStatus) -> EnvironmentStatuses:
    statuses = EnvironmentStatuses()
    statuses.reload(history[:1])
    for status in history:
        statuses.receive(status)
    return statuses


def overview(line: TreeLine, shared: SharedState | None = None, readings: Readings | None = None) -> list[str]:
    sheet = environment_overview(
        line, readings or Readings(landscape()), shared or SharedState(clock=lambda: NOON + 60)
    )
    return [" ".join(plain(row).split()) for row in sheet_lines(sheet, 110, UNICODE) if row]
