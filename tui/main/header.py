"""The text of the header: the path of the selection, its cluster's user, version and load, and all problems."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence

from core.api.objects import ClusterRef
from tui.state.live_targets import clusters_of, measured_clusters
from tui.state.loads import total_load
from tui.state.shared import SharedState
from tui.state.statuses import EnvironmentStatuses
from tui.state.tree import TreeLine
from tui.widgets.glyphs import FAULTS, TONE_OF, Glyphs, State
from tui.widgets.health import component_state, environment_state, others_state
from tui.widgets.text import EMPTY, Line, Span, shorten, spread, width_of

_LONGEST_FACT = 24
_GAP = Span("   ")


def header_line(
    statuses: EnvironmentStatuses,
    selected: TreeLine | None,
    width: int,
    shared: SharedState,
    watched: int = 0,
    *,
    shown: Sequence[ClusterRef] = (),
) -> Line:
    """The header: the selection's path on the left, problems and badges on the right.

    The cluster's facts precede the problems, as far as they fit without cutting the path. Keys act on the clusters that
    are `shown` in a table, so these replace the selection if they differ from it.
    """
    glyphs = shared.glyphs
    path = _path(selected, glyphs)
    if not set(shown) <= set(clusters_of(selected)):
        selected, path = None, (Span(", ".join(map(str, shown)), "strong"),)
    left: Line = (Span(" Gondolier ", "title"), Span("  "), *path)
    right: Line = (_GAP, Span(f"{watched} watched", "accent")) if watched else EMPTY
    right += (
        *_problems(statuses, glyphs, short=width < 100),
        *_badges(selected, shared.permissions.read_only),
        Span(" "),
    )
    for fact in _cluster_facts(selected, shared):
        if fact and width_of((*left, _GAP, *fact, *right)) < width:
            right = (_GAP, *fact, *right)
    return spread(left, right, width, glyphs.ellipsis)


def _path(selected: TreeLine | None, glyphs: Glyphs) -> Line:
    if selected is None:
        return EMPTY
    spans: list[Span] = []
    for part in selected.key:
        spans += [Span(f" {glyphs.crumb} ", "dim")] if spans else []
        spans.append(Span(part.replace("-", " ") if part == "control-plane" else part, "strong"))
    return tuple(spans)


def _cluster_facts(selected: TreeLine | None, shared: SharedState) -> Iterator[Line]:
    """Load, version and user of the selection's cluster, if it has exactly one."""
    if selected is None or len(clusters := clusters_of(selected)) != 1:
        return
    cluster, glyphs = clusters[0], shared.glyphs
    load = total_load(shared.loads.get(cluster, {}).values())
    if load and load.cpu_total and measured_clusters(selected):
        yield (*_share("CPU ", load.cpu / load.cpu_total), *_share("  MEM ", load.memory / load.memory_total))
    if (context := shared.contexts.get(cluster)) is not None:
        version, user = context.details.version if context.details else "", context.status.user
    else:
        environment, identity = selected.environment, shared.permissions.identity
        version = next((part.version for part in environment.components if part.name == cluster.cluster), "")
        user = identity.name if identity is not None and environment.server else ""
    for label, text in (("k8s ", version.removeprefix("v")), ("user ", user)):
        yield (Span(label, "dim"), Span(shorten(glyphs.fold(text), _LONGEST_FACT, glyphs.ellipsis))) if text else EMPTY


def _share(label: str, share: float) -> Line:
    # The first paint has no figures, and does not wait for the modules of tables.
    from tui.objects.usage_columns import pressure_tone

    return (Span(label, "dim"), Span(f"{share:.0%}", pressure_tone(100 * share)))


def _problems(statuses: EnvironmentStatuses, glyphs: Glyphs, short: bool) -> Iterator[Span]:
    """The number of components in each bad state.

    A cluster's other workloads count as one. So does an environment that is stale, or whose fault is in no component.
    """
    shown: tuple[State, ...] = (*FAULTS, "stale")
    counts: Counter[State] = Counter()
    for branch in statuses:
        states = (component_state(branch.status, component) for component in branch.status.components)
        others = (others_state(branch.status, component) for component in branch.status.components)
        faults = [state for state in (*states, *others) if state in shown] or [environment_state(branch.status)]
        counts.update(faults if branch.stale_since is None else ["stale"])
    for state in shown:
        if counts[state]:
            yield _GAP
            yield Span(f"{glyphs.states[state]} {counts[state]}" + ("" if short else f" {state}"), TONE_OF[state])


def _badges(selected: TreeLine | None, read_only: frozenset[str]) -> Line:
    if selected is None:
        return EMPTY
    environment = selected.environment
    labels = ["SIMULATED"] if environment.simulated else []
    labels += ["READ-ONLY"] if environment.environment in read_only else []
    return tuple(span for label in labels for span in (Span("   "), Span(f" {label} ", "badge")))
