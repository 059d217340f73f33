"""The health section of the overview: whether the selected item is healthy and, if not, why and which keys help."""

from __future__ import annotations

import re
from collections.abc import Iterator

from core.api.health import failing_gateways, own_conditions, unmet_conditions
from core.api.status import NOTICES, REBOOT_REQUIRED, ComponentStatus
from tui.main.pane.facts import component_counts, counts, instances_of, machines_of, parts_of
from tui.main.pane.hints import Hints
from tui.main.pane.sheet import Sheet, SheetRow
from tui.state.inferences import component_label
from tui.state.live_targets import unhealthy_target
from tui.state.tree import TreeLine
from tui.widgets.glyphs import FAULTS
from tui.widgets.health import component_state, condition_state, environment_label, others_state
from tui.widgets.text import EMPTY, Line, format_count

_RUN_FAILURES = {"deploy failure": "the last deployment failed", "delete failure": "destroying it failed"}
_OF_APPLICATIONS = ("ReplicasNotReady", "ObjectsNotReady")
"""The reasons of faults that deploying the same document does not repair."""


def verdict(line: TreeLine, diagnosis: str, hints: Hints, now: float) -> Sheet:
    """The top of an overview; `diagnosis` is the sentence of `why`, once it is known."""
    branch = line.branch
    causes = [branch.trouble] if branch.stale_since is not None else []
    causes += [branch.status.trouble, _RUN_FAILURES.get(branch.status.status, "") if line.state != "ready" else ""]
    if line.component is None and line.state in (*FAULTS, "stale") and branch.stale_since is None:
        causes.append(diagnosis or ("" if branch.status.trouble else branch.status.cause) or next(_causes(line), ""))
    elif line.state in (*FAULTS, "stale") and branch.stale_since is None:
        causes.append(
            diagnosis.removeprefix(f"{line.title} ") or next(_causes(line), "").removeprefix(f"{line.title}: ")
        )
    elif line.kind == "cluster" and branch.stale_since is None:
        causes += _failing_applications(line)
    headline = f"{line.title}: {branch.staleness(now) or _label(line)}"
    keys = [key for key in _keys(line, hints) if key]
    return Sheet(line.shown_state, headline, counts(line), [cause for cause in causes if cause], keys)


def _failing_applications(line: TreeLine) -> list[str]:
    """A remark that names the applications with a fault, which a healthy cluster would otherwise hide."""
    names = [part.name for part in parts_of(line) if component_state(line.environment, part) in FAULTS]
    if line.component is not None and others_state(line.environment, line.component) in FAULTS:
        names.append("other workloads")
    return [f"applications with a fault: {', '.join(names)}"] if names else []


def _label(line: TreeLine) -> str:
    if line.component is None:
        return environment_label(line.environment)
    if line.is_component:
        return component_label(line.environment, line.component)
    if line.state == "ready":
        return "ready"
    if line.node is not None:
        return "degraded" if line.node.ready else "unknown" if line.state == "unknown" else "not ready"
    return line.note or {"planned": "not created yet", "working": line.environment.status}.get(line.state, line.state)


def _causes(line: TreeLine) -> Iterator[str]:
    """The causes of an item's faults according to its status, the most specific first."""
    if line.component is None or line.is_component:
        for part in parts_of(line):
            name = "" if part is line.component else f"{part.name}: "
            yield from (
                name + (condition.message or condition.reason).removeprefix(name)
                for condition in unmet_conditions(part)
            )
        yield from (
            fault.cause for part in parts_of(line) for fault in (part.others.faults if part.others else part.faults)
        )
        return
    yield from (f"{node.name}: {node.note}" for node in machines_of(line) if node.note)
    yield from (f"{instance.name}: {instance.status}" for instance in instances_of(line) if not instance.ready)
    if failing_gateways(line.component):
        yield from (
            condition.message for condition in unmet_conditions(line.component) if condition.type == "GatewaysServing"
        )


def _keys(line: TreeLine, hints: Hints) -> Iterator[Line]:
    environment = line.environment
    if line.shown_state == "stale" or environment.trouble:
        yield hints.binding("tree.retry", "Retry now")
    if line.branch.running:
        yield hints.binding("pane.deployment", "Follow the run")
    elif not environment.deployed:
        yield from (hints.action("plan"), hints.action("deploy"))
    elif environment.status in _RUN_FAILURES and line.state != "ready":
        yield hints.binding("pane.deployment", "Show what failed")
        yield hints.action("deploy" if environment.status == "deploy failure" else "destroy", "Try again")
    elif line.state in (*FAULTS, "stale"):
        yield from _remedies(line, hints)


def _remedies(line: TreeLine, hints: Hints) -> Iterator[Line]:
    if line.state in FAULTS and unhealthy_target(line) is not None:
        yield hints.action("why")
    if any(not instance.ready for instance in instances_of(line)):
        yield hints.action("instance-logs") or hints.action("logs")
    if line.node is not None and line.node.note == "cordoned":
        yield hints.action("uncordon")
    elif any(
        condition.reason not in _OF_APPLICATIONS for part in parts_of(line) for condition in unmet_conditions(part)
    ):
        yield hints.action("plan", "Plan a repair")


def condition_rows(line: TreeLine, component: ComponentStatus, hints: Hints) -> Iterator[SheetRow]:
    """A row for each condition, the unmet ones first; during a run without their advice, which is for repairs."""
    for condition in sorted(own_conditions(component), key=lambda condition: condition.status == "True"):
        state = condition_state(line.environment, component, condition)
        text = "not yet" if state == "working" else condition.message or condition.reason
        hint = hints.action("reboot") if condition.type == REBOOT_REQUIRED else EMPTY
        first, *others = _statements(text)
        yield SheetRow(condition.type, first, state if line.branch.stale_since is None else "stale", hint)
        yield from (SheetRow("", statement) for statement in others)


def component_rows(line: TreeLine) -> Iterator[SheetRow]:
    """A row for each component below a line, with more for its notices and for several unmet conditions."""
    environment = line.environment
    for part in (part for part in parts_of(line) if part is not line.component):
        state = component_state(environment, part) if line.branch.stale_since is None else "stale"
        count = component_counts(part) if state == "ready" else ""
        label = component_label(environment, part) if line.branch.stale_since is None else "stale"
        unmet = unmet_conditions(part) if state in (*FAULTS, "stale") else []
        if len(unmet) == 1:
            label += f": {unmet.pop().message.removeprefix(f'{part.name}: ')}"
        yield SheetRow(part.name, count or label, state)
        for condition in (*unmet, *(condition for condition in part.conditions if condition.type in NOTICES)):
            yield SheetRow(f"  {condition.type}", condition.message or condition.reason)
    for cluster in (part for part in parts_of(line) if part.others and part.others.broken):
        broken = format_count(cluster.others.broken if cluster.others else 0, "fault")
        state = others_state(environment, cluster) if line.branch.stale_since is None else "stale"
        yield SheetRow("other workloads", f"{broken} in {cluster.name}", state)


def _statements(message: str) -> list[str]:
    """A message in parts, one for each machine or application that it lists."""
    return re.split(r"; (?=[\w.-]+: )", message)
