"""The text of the header: the path of the selection, the number of components and of problems."""

from __future__ import annotations

from tui.state.statuses import EnvironmentStatuses
from tui.state.tree import TreeLine
from tui.widgets.glyphs import Glyphs
from tui.widgets.health import component_state, environment_state
from tui.widgets.text import EMPTY, Line, Span, format_count, spread

_PROBLEM_STATES = ("failed", "degraded")


def header_line(
    statuses: EnvironmentStatuses,
    selected: TreeLine | None,
    width: int,
    glyphs: Glyphs,
    *,
    read_only: frozenset[str] = frozenset(),
    contexts: int = 0,
    watched: int = 0,
) -> Line:
    """Program name and path of the selection on the left; counts and badges (simulated, read-only) on the right."""
    left: Line = (Span(" Gondolier ", "title"), Span("  "), *_path(selected, glyphs))
    watching = (Span(f"{watched} watched   ", "accent"),) if watched else ()
    right = (*watching, *_counts(statuses, glyphs, contexts, short=width < 100), *_badges(selected, read_only))
    return spread(left, (*right, Span(" ")), width, glyphs.ellipsis)


def _path(selected: TreeLine | None, glyphs: Glyphs) -> Line:
    if selected is None:
        return EMPTY
    spans: list[Span] = []
    for part in selected.key:
        spans += [Span(f" {glyphs.crumb} ", "dim")] if spans else []
        spans.append(Span(part.replace("-", " ") if part == "control-plane" else part, "strong"))
    return tuple(spans)


def _counts(statuses: EnvironmentStatuses, glyphs: Glyphs, contexts: int, short: bool) -> Line:
    if contexts and not len(statuses):
        return (Span(format_count(contexts, "context"), "dim"),)
    if not statuses.loaded:
        return (Span("loading environments", "dim"),)
    clusters = sum(
        component.kind == "KubernetesCluster" for branch in statuses for component in branch.status.components
    )
    totals = f"{format_count(len(statuses), 'environment')}  {format_count(clusters, 'cluster')}"
    spans = [Span("" if short else totals, "dim")]
    problems = _count_problems(statuses)
    if problems:
        spans.append(Span(f"  {glyphs.states['degraded']} {problems}" + ("" if short else " degraded"), "warn"))
    lost = sum(branch.stale_since is not None for branch in statuses)
    if lost:
        spans.append(Span(f"  {glyphs.states['stale']} {lost}" + ("" if short else " stale"), "stale"))
    return tuple(spans)


def _count_problems(statuses: EnvironmentStatuses) -> int:
    """The number of components with problems; an environment with a problem but no such component counts as one."""
    count = 0
    for branch in statuses:
        states = [component_state(branch.status, component) for component in branch.status.components]
        faults = sum(state in _PROBLEM_STATES for state in states)
        count += faults or environment_state(branch.status) in _PROBLEM_STATES
    return count


def _badges(selected: TreeLine | None, read_only: frozenset[str]) -> Line:
    if selected is None:
        return EMPTY
    environment = selected.environment
    labels = ["SIMULATED"] if environment.simulated else []
    labels += ["READ-ONLY"] if environment.environment in read_only else []
    return tuple(span for label in labels for span in (Span("   "), Span(f" {label} ", "badge")))
