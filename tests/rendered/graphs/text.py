"""Lays out a graph: each step with the steps that it waits for, without those that follow from these."""

from __future__ import annotations

import asyncio
import textwrap
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator

from core.engine.step import Graph, Step
from tests.rendered.graphs.runs import graphs_of
from tests.rendered.graphs.world import Scenario

_LEGEND = """\
requires   starts when these have succeeded
after      starts when these have ended
behind     changes nothing until these, and the steps that they are behind, have succeeded
!          can lose data;  (NAME)  its stored phase, where the id does not end with it"""

_WIDTH, _INDENT = 120, " " * 38

Closure = dict[str, set[str]]


def render(scenario: Scenario) -> str:
    """The text of a scenario."""
    graphs = asyncio.run(graphs_of(scenario))
    titles = [f"=== stage {number}\n\n" if len(graphs) > 1 else "" for number, _ in enumerate(graphs, 1)]
    parts = [title + graph_text(graph) for title, graph in zip(titles, graphs, strict=True)]
    return "\n\n".join([textwrap.fill(scenario.about, _WIDTH), _LEGEND, *parts]) + "\n"


def graph_text(graph: Graph) -> str:
    """A paragraph for each component, machine and application, with its steps from the first to the last."""
    waits, depths, paragraphs = direct_waits(graph), dict[str, int](), defaultdict[str, list[str]](list)
    for step in graph.steps:
        depths[step.id] = 1 + max((depths[other] for other in step.dependencies | step.behind), default=0)
    for step in sorted(graph.steps, key=lambda step: (depths[step.id], step.id)):
        paragraphs[_owner(step.id)] += _lines(step, waits[step.id])
    return "\n\n".join("\n".join([owner, *lines]) for owner, lines in paragraphs.items())


def direct_waits(graph: Graph) -> dict[str, dict[str, set[str]]]:
    """For each step, the ids that it `requires`, comes `after` and is `behind`, without those that are implied."""
    succeeded, ended = _closure(graph, lambda step: step.requires), _closure(graph, lambda step: step.dependencies)
    queued = _closure(graph, lambda step: step.behind)
    waits = {}
    for step in graph.steps:
        # To be behind a step is more than to require it, if that step is itself behind others.
        required = {other for other in _union(succeeded, {step.id, *queued[step.id]}) if not queued[other]}
        waits[step.id] = {
            "requires": set(step.requires - _union(succeeded, step.requires)),
            "after": set(step.after - step.requires - _union(ended, step.dependencies)),
            "behind": set(step.behind - required - _union(queued, step.behind)),
        }
    return waits


def _closure(graph: Graph, direct: Callable[[Step], frozenset[str]]) -> Closure:
    closure: Closure = {}
    for step in graph.steps:
        closure[step.id] = _union(closure, direct(step)) | direct(step)
    return closure


def _union(closure: Closure, ids: Iterable[str]) -> set[str]:
    return set[str]().union(*(closure[step_id] for step_id in ids))


def _lines(step: Step, waits: dict[str, set[str]]) -> Iterator[str]:
    name, phase = step.id.removeprefix(f"{_owner(step.id)}/"), str(step.phase)
    start = f"  {name}{'' if name == phase else f' ({phase})'}{' !' if step.losses else ''}"
    texts = [f"{kind} {_names(ids, _owner(step.id))}" for kind, ids in waits.items() if ids]
    for text in texts:
        first = f"{start} ".ljust(len(_INDENT))
        yield from textwrap.wrap(
            text, _WIDTH, initial_indent=first, subsequent_indent=f"{_INDENT}  ", break_on_hyphens=False
        )
        start = ""
    yield from () if texts else (start,)


def _names(ids: set[str], owner: str) -> str:
    """Steps of the same paragraph by their short names, and one step of several machines as `alpha/{a,b}/ready`."""
    own = {step_id for step_id in ids if _owner(step_id) == owner}
    middles: dict[tuple[str, int, str], list[str]] = defaultdict(list)
    for step_id in sorted(ids - own):
        first, *middle, last = step_id.split("/")
        middles[first, len(middle), last] += middle
    others = ("/".join([first, *_braced(names), last]) for (first, _, last), names in sorted(middles.items()))
    return ", ".join([*sorted(step_id.removeprefix(f"{owner}/") for step_id in own), *others])


def _braced(names: list[str]) -> list[str]:
    return [f"{{{','.join(names)}}}"] if len(names) > 1 else names


def _owner(step_id: str) -> str:
    """The title of a step's paragraph; `alpha/pods/removed` belongs to `alpha`."""
    return step_id.partition("/")[0] if step_id.endswith("/removed") else step_id.rpartition("/")[0]
