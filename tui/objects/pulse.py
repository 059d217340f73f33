"""Formats the pulse: the health of all environments on one screen."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime
from heapq import nlargest

from core.agent.common.quantities import cpu_text, memory_text
from core.api.health import unmet_conditions
from core.api.objects import ClusterRef
from core.api.status import ComponentStatus
from core.api.tables import LiveRow, Resource
from core.api.views import Usage
from tui.objects.usage_columns import pressure_tone, share_text
from tui.state.contexts import OpenContext
from tui.state.inferences import component_label
from tui.state.loads import cores_text
from tui.state.statuses import Branch
from tui.widgets.glyphs import TONE_OF, Glyphs, State
from tui.widgets.health import component_state, environment_label, environment_state
from tui.widgets.text import EMPTY, Line, Span, cell, fit, format_count, shorten, spread, truncate, width_of, wrap_text

_ORDER: tuple[State, ...] = ("failed", "degraded", "working", "ready", "unknown", "stale")
_NAME = 24
_MOST_WARNINGS = 3
_WARNING_SECONDS = 3600
_INDENT = Span("    ")


@dataclass(slots=True)
class ClusterPulse:
    """A cluster's pods by state and its warnings; `trouble` says why they are missing."""

    pods: Counter[State] = field(default_factory=Counter)
    warnings: Sequence[LiveRow] = ()
    unwell: dict[str, Collection[str]] = field(default_factory=dict)
    """The names of the objects that are not well, for each kind whose objects are all known."""
    trouble: str = ""
    usage: Usage = field(default_factory=lambda: Usage(False))
    allocatable: Mapping[tuple[str, Resource], float] = field(default_factory=dict)
    """The allocatable amount of each resource, keyed by node name and resource."""


def _current_warnings(pulse: ClusterPulse, now: float) -> Iterator[tuple[float, LiveRow]]:
    """The recent warnings with their times, except about objects that are known to be well or gone."""
    for event in pulse.warnings:
        about = event.row.involved_object
        if about.built_in in pulse.unwell and about.name not in pulse.unwell[about.built_in]:
            continue
        last = event.row.series.last_observed_time if event.row.series else None
        last_seen = last or event.row.last_timestamp or event.row.event_time or event.row.metadata.creation_timestamp
        if last_seen is not None and now - last_seen.timestamp() < _WARNING_SECONDS:
            yield last_seen.timestamp(), event


def _warning_text(event: LiveRow, seen: float, ellipsis: str) -> str:
    about = event.row.involved_object
    # Names are shortened because their ends distinguish them and the message matters most.
    name = shorten(about.name, _NAME, ellipsis)
    return f"{datetime.fromtimestamp(seen):%H:%M} {about.kind} {name}: {event.row.reason}, {event.row.message}"


def pulse_lines(
    branches: Iterable[Branch],
    pulses: Mapping[ClusterRef, ClusterPulse],
    glyphs: Glyphs,
    *,
    width: int,
    now: float,
    contexts: Iterable[OpenContext] = (),
) -> list[Line]:
    """A paragraph for each environment: its state, its faults, and its clusters with nodes, pods and usage.

    The connected contexts of kubeconfigs follow.
    """
    lines: list[Line] = []
    for branch in branches:
        lines += [_environment(branch, width, now, glyphs)]
        for state, text in sorted(_faults(branch), key=lambda fault: (fault[0] != "failed", fault[0] != "degraded")):
            lines += _remark(state, text, glyphs, width)
        for component in branch.status.components:
            if component.kind == "KubernetesCluster":
                ref = ClusterRef(branch.status.environment, component.name)
                nodes = _nodes(branch, component, now, glyphs)
                lines += _cluster(nodes, pulses.get(ref, ClusterPulse()), glyphs, width, now)
        lines.append(EMPTY)
    for context in contexts:
        ref = context.status.cluster
        prefix: Line = (
            glyphs.mark(context.state),
            Span(f" {cell(context.status.name, _NAME, glyphs.ellipsis)}", "strong"),
        )
        lines += [*_cluster((*prefix, Span("  ")), pulses.get(ref, ClusterPulse()), glyphs, width, now), EMPTY]
    return [fit(line, width, glyphs.ellipsis) for line in lines] or [(Span("no clusters yet", "dim"),)]


def _environment(branch: Branch, width: int, now: float, glyphs: Glyphs) -> Line:
    state: State = "stale" if branch.stale_since is not None else environment_state(branch.status)
    label = branch.staleness(now) or environment_label(branch.status)
    left: Line = (
        glyphs.mark(state),
        Span(f" {branch.status.environment}", "strong"),
        Span(f"   {label}", TONE_OF[state]),
    )
    badge = "simulated" if branch.status.simulated else branch.status.provider
    return spread(left, (Span(badge, "badge" if branch.status.simulated else "dim"),), width, glyphs.ellipsis)


def _cluster(nodes: Line, pulse: ClusterPulse, glyphs: Glyphs, width: int, now: float) -> list[Line]:
    """A cluster's numbers and usage, followed by its warnings and errors."""
    lines: list[Line] = [(*nodes, *_pods(pulse, glyphs))]
    if pulse.usage.nodes:
        cpu, memory = (_INDENT, *_usage(pulse, "cpu", glyphs)), (_INDENT, *_usage(pulse, "memory", glyphs))
        lines += [cpu + memory] if width_of(cpu + memory) <= width else [cpu, memory]
    for seen, event in nlargest(_MOST_WARNINGS, _current_warnings(pulse, now), key=lambda warning: warning[0]):
        lines += _remark("degraded", _warning_text(event, seen, glyphs.ellipsis), glyphs, width)
    return lines + (_remark("stale", pulse.trouble, glyphs, width) if pulse.trouble else [])


def _remark(state: State, text: str, glyphs: Glyphs, width: int) -> list[Line]:
    """A message in about two lines at most, so that all clusters stay in view."""
    short = truncate(glyphs.fold(text), max(2 * (width - 12), 1), glyphs.ellipsis).rstrip()
    return wrap_text((_INDENT, glyphs.mark(state), Span(" ")), short, width, TONE_OF[state])


def _nodes(branch: Branch, cluster: ComponentStatus, now: float, glyphs: Glyphs) -> Line:
    """A cluster's state and name, its ready nodes, and the age of a stale status."""
    state: State = "stale" if cluster.seen else component_state(branch.status, cluster)
    prefix: Line = (Span("  "), glyphs.mark(state), Span(f" {cell(cluster.name, 16, glyphs.ellipsis)}"))
    if not cluster.nodes:
        return (*prefix, Span("no nodes yet   ", "dim"))
    if cluster.seen == 0:
        return (*prefix, Span(f"{format_count(len(cluster.nodes), 'node')}, not checked yet   ", "dim"))
    ready = sum(node.ready for node in cluster.nodes)
    count = Span(f" {ready}/{len(cluster.nodes)}", "good" if ready == len(cluster.nodes) else "warn")
    cordoned = sum(node.ready and bool(node.note) for node in cluster.nodes)
    cordoned_note = Span(f", {cordoned} cordoned" if cordoned else "", "warn")
    aged = Span(f", {branch.for_component(cluster).staleness(now)}" if cluster.seen else "", "stale")
    return (*prefix, count, Span(" nodes"), cordoned_note, aged, Span("   "))


def _pods(pulse: ClusterPulse, glyphs: Glyphs) -> Line:
    spans: list[Span] = []
    for state in _ORDER:
        if pulse.pods[state]:
            spans += [glyphs.mark(state), Span(f" {pulse.pods[state]}  ", TONE_OF[state])]
    return (Span("pods "), *spans, Span(" ")) if spans else EMPTY


def _usage(pulse: ClusterPulse, resource: Resource, glyphs: Glyphs) -> Line:
    """The measured nodes' usage of a resource, with its share of their capacity if the user may read that."""
    title, text = ("CPU", cpu_text) if resource == "cpu" else ("memory", memory_text)
    used = sum(getattr(points[-1], resource) for points in pulse.usage.nodes.values())
    sizes = [pulse.allocatable.get((name, resource), 0) for name in pulse.usage.nodes]
    if not all(sizes):
        return (Span(f"{title} {text(used)}"),)
    percentage = 100 * used / sum(sizes)
    share = Span(f"{title} {share_text(percentage, glyphs)}", pressure_tone(percentage))
    amount = cores_text(used, sum(sizes)) if resource == "cpu" else f"{text(used)} of {text(sum(sizes))}"
    return share, Span(f" {amount}", "dim")


def _faults(branch: Branch) -> Iterator[tuple[State, str]]:
    """A sentence for each component that is not well; of several messages about one machine, it has the first."""
    for component in branch.status.components:
        causes: dict[str, str] = {}
        for condition in unmet_conditions(component):
            text = (condition.message or condition.reason).removeprefix(f"{component.name}: ")
            causes.setdefault(text.partition(": ")[0], text.removesuffix("."))
        if causes:
            label = component_label(branch.status, component)
            yield component_state(branch.status, component), f"{component.name} {label}: {'; '.join(causes.values())}"
