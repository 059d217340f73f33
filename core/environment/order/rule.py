"""A rule says which steps wait for which; `ordered` turns steps into a graph by a table of them."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import KW_ONLY, dataclass, replace
from enum import Enum
from itertools import product
from typing import Any

from core.engine.step import Graph, Step
from core.environment.context import EnvironmentContext
from core.environment.order.site import Site, sites_of
from core.model.phases import Extent, Phase


class Wait(Enum):
    """The ways in which a step waits for another, which are fields of `Step`."""

    REQUIRES = "it starts when the other has succeeded"
    AFTER = "it starts when the other has ended, even if that has failed"
    BEHIND = "if it has anything to change, it does that when the other has succeeded"


REQUIRES, AFTER, BEHIND = Wait

Filter = Callable[[Site, Any], object]
"""Whether a rule applies to a node, an application or a phase; see `Site.subject_of`."""

Pairing = Callable[[Site], Iterable[tuple[str, str]]]
"""Lists pairs of an earlier and a later step, each given by its id or by its place; see `Site.place_of`."""


class Only:
    """Those steps of some phases that pass all filters."""

    def __init__(self, steps: Steps, *filters: Filter) -> None:
        self.steps, self.filters = steps, filters


Steps = Phase | Only | tuple["Steps", ...]


@dataclass(frozen=True, slots=True)
class Rule:
    """The `later` steps `wait` for the `earlier` ones, for the reason `why`. Steps that a run lacks do not count.

    If both are steps of machines, the rule ties those of the same machine; if both are steps of applications, those
    of the same application. Otherwise it ties all within a cluster or Docker host. `across` widens that to the whole
    component or environment, and `pairs` replaces it. A rule holds only at the sites for which `when` is true.
    One that `yields` is left out wherever the steps have the opposite order by earlier rules.
    """

    later: Steps
    wait: Wait
    earlier: Steps
    why: str
    _: KW_ONLY
    when: Callable[[Site], object] | None = None
    across: Extent | None = None
    pairs: Pairing | None = None
    yields: bool = False


def ordered(context: EnvironmentContext, steps: Sequence[Step], rules: Iterable[Rule]) -> Graph:
    """The graph in which these steps wait for each other as the rules say. Raises `ValueError` for a cycle."""
    edges, sites = _Edges(), sites_of(context, steps)
    for rule in sorted(rules, key=lambda rule: rule.yields):
        for later, earlier in _ties(rule, sites).items():
            edges.add(later, rule.wait, earlier - edges.followers_of(later) if rule.yields else earlier)
    return Graph.of(map(edges.applied_to, steps))


def preceded(first: Sequence[Step], rest: Iterable[Step]) -> Graph:
    """The graph in which steps that are already ordered start only when all the `first` have succeeded."""
    ids = frozenset(step.id for step in first)
    return Graph.of([*first, *(replace(step, requires=step.requires | ids) for step in rest)])


class _Edges:
    """The ids of the steps that each step waits for."""

    def __init__(self) -> None:
        self._earlier: dict[tuple[str, Wait], set[str]] = defaultdict(set)
        self._later: dict[str, set[str]] = defaultdict(set)

    def add(self, later: str, wait: Wait, earlier: set[str]) -> None:
        self._earlier[later, wait] |= earlier
        for step_id in earlier:
            self._later[step_id].add(later)

    def followers_of(self, step_id: str) -> set[str]:
        """The ids of all steps that wait for this one, directly or not."""
        followers, pending = set[str](), [step_id]
        while pending:
            new = self._later[pending.pop()] - followers
            followers |= new
            pending += new
        return followers

    def applied_to(self, step: Step) -> Step:
        requires, after, behind = (frozenset(self._earlier[step.id, wait]) for wait in Wait)
        return replace(step, requires=requires, after=after, behind=behind)


def _ties(rule: Rule, sites: Sequence[Site]) -> dict[str, set[str]]:
    """The ids of the steps that the rule makes wait, each with the ids of those that it waits for."""
    ties: dict[str, set[str]] = defaultdict(set)
    for site in filter(lambda site: _applies(rule, site, sites), sites):
        earlier = [step for other in _searched(rule, site, sites) for step in _chosen(rule.earlier, other)]
        for first, then in _paired(rule, site, earlier, [*_chosen(rule.later, site)]):
            ties[then.id].add(first.id)
    return ties


def _applies(rule: Rule, site: Site, sites: Sequence[Site]) -> bool:
    """Conditions are asked only where both sides have steps, so most of them can take the site for a cluster."""
    return (
        any(map(site.has, _phases(rule.later)))
        and any(other.has(phase) for other in _searched(rule, site, sites) for phase in _phases(rule.earlier))
        and (rule.when is None or bool(rule.when(site)))
    )


def _searched(rule: Rule, site: Site, sites: Sequence[Site]) -> Sequence[Site]:
    return sites if rule.across is Extent.ENVIRONMENT else [site]


def _phases(steps: Steps) -> Iterator[Phase]:
    if isinstance(steps, Phase):
        yield steps
    else:
        for part in (steps.steps,) if isinstance(steps, Only) else steps:
            yield from _phases(part)


def _chosen(steps: Steps, site: Site) -> Iterator[Step]:
    if isinstance(steps, Phase):
        yield from site.steps.get(steps, ())
    elif isinstance(steps, Only):
        yield from (step for step in _chosen(steps.steps, site) if _passes(site, step, steps.filters))
    else:
        yield from (step for part in steps for step in _chosen(part, site))


def _passes(site: Site, step: Step, filters: Iterable[Filter]) -> bool:
    subject = site.subject_of(step)
    return subject is not None and all(passes(site, subject) for passes in filters)


def _paired(rule: Rule, site: Site, earlier: list[Step], later: list[Step]) -> Iterable[tuple[Step, Step]]:
    if rule.pairs:
        firsts, thens = _by_name(site, earlier), _by_name(site, later)
        return (pair for first, then in rule.pairs(site) for pair in product(firsts[first], thens[then]))
    return product(earlier, later) if rule.across else _neighbours(site, earlier, later)


def _neighbours(site: Site, earlier: list[Step], later: list[Step]) -> Iterator[tuple[Step, Step]]:
    """All pairs, except those of two machines or of two applications."""
    by_name = _by_name(site, earlier)
    unlike = {extent: [step for step in earlier if step.phase.extent is not extent] for extent in Extent}
    for then in later:
        alike = (first for first in by_name[site.place_of(then)] if first.phase.extent is then.phase.extent)
        yield from ((first, then) for first in (*unlike[then.phase.extent], *alike))


def _by_name(site: Site, steps: Iterable[Step]) -> dict[str, list[Step]]:
    """Each step under its id, and under its place."""
    by_name = defaultdict(list)
    for step in steps:
        by_name[step.id].append(step)
        by_name[site.place_of(step)].append(step)
    return by_name
