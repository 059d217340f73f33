"""Status and resource usage as text."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence

from core.agent.common.periods import age_text
from core.agent.common.quantities import size_text
from core.api.data_ages import age_of_copy, data_title
from core.api.health import impact_text
from core.api.status import (
    NOTICES,
    ComponentStatus,
    ConditionStatus,
    EnvironmentStatus,
    InstanceStatus,
    ObjectFault,
    OtherWorkloads,
    UsageStatus,
)
from core.cli.output import columns
from core.support.spelling import counted

_GLYPHS = {"True": "●", "False": "✖", "Unknown": "·"}


def status_lines(status: EnvironmentStatus) -> list[str]:
    """The status of an environment, line by line."""
    flags = {"simulated": status.simulated, "paused": status.paused, "protected": status.protected}
    marks = dict.fromkeys(
        [status.status, status.provider, status.server, *(name for name, holds in flags.items() if holds)]
    )
    lines = [f"{status.environment}  {health_text(status)}", f"  status: {', '.join(filter(None, marks))}"]
    lines += [f"  {line}" for line in _conditions(status.conditions)]
    for component in status.components:
        lines += _component(component, status.taken)
    return lines


def health_text(status: EnvironmentStatus) -> str:
    """The health with its cause."""
    return f"{status.health}: {status.cause}" if status.cause else status.health


def _conditions(conditions: Sequence[ConditionStatus]) -> Iterator[str]:
    width = max([16, *(len(condition.type) for condition in conditions)])
    for condition in conditions:
        glyph = "▲" if condition.type in NOTICES else _GLYPHS[condition.status]
        yield f"{glyph} {condition.type:<{width}} {condition.status:<8} {condition.message}"


def _component(component: ComponentStatus, now: float) -> list[str]:
    lines = [f"  {component.name}  {component.kind}  {component.version}".rstrip()]
    lines += [f"    {line}" for line in _conditions(component.conditions)]
    otherwise = "not ready" if component.seen is None else "unknown"
    nodes = [[n.name, n.role_names, "ready" if n.ready else otherwise, n.address, n.note] for n in component.nodes]
    members = [
        [m.name, "learner" if m.learner else "voter", "healthy" if m.healthy else "down"]
        for m in component.etcd.members
    ]
    replicas = [[i.name, i.status, i.node, _restarts(i)] for i in component.instances]
    impacts = [[node.name, impact_text(node.impact)] for node in component.nodes if node.impact]
    data = [[f"{'●' if each.saved else '▲'} {data_title(each)}", age_of_copy(each, now)] for each in component.data]
    sections = {"nodes": nodes, "etcd": members, "if a machine dies": impacts, "data": data, "replicas": replicas}
    sections |= {"faults": _faults(component.faults), "not in the document": _others(component.others)}
    for title, rows in sections.items():
        lines += [f"    {title}", *(f"      {line}" for line in columns(rows))] if rows else []
    return lines


def _faults(faults: Sequence[ObjectFault]) -> list[list[str]]:
    return [[f"▲ {fault.kind} {fault.namespace}/{fault.name}", f"{fault.health}: {fault.cause}"] for fault in faults]


def _others(others: OtherWorkloads | None) -> list[list[str]]:
    if others is None:
        return []
    unlisted = others.broken - len(others.faults)
    return [*_faults(others.faults), *([[f"and {unlisted} more", ""]] if unlisted else [])]


def _restarts(instance: InstanceStatus) -> str:
    last = instance.restarted_seconds
    return counted(instance.restarts, "restart") + ("" if last is None else f" ({age_text(last)} ago)")


def usage_lines(usages: Iterable[UsageStatus]) -> list[str]:
    """The usage of containers, one line each."""
    header = ["application", "processors", "memory", "of", "received", "sent", "processes"]
    return columns([header, *(_usage(usage) for usage in usages)])


def _usage(usage: UsageStatus) -> list[str]:
    amounts = [size_text(number) for number in (usage.memory, usage.memory_limit, usage.received, usage.sent)]
    return [usage.application, f"{usage.cpu:.2f}", *amounts, str(usage.processes)]
