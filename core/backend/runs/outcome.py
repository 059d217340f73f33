"""The outcome of a run as a sentence."""

from __future__ import annotations

from collections.abc import Mapping

from core.api.home.foreground import Outcome
from core.engine.graph_run import Result


def outcome_of(result: Result, *, simulated: bool) -> Outcome:
    """The outcome in a sentence that names what failed and what to do."""
    if result.state == "succeeded":
        return Outcome("succeeded", f"finished: {_describe_counts(result.counts)}", simulated, result.downtimes)
    parts = [result.trouble] if result.trouble else []
    parts += [f"{failure.target}: {failure.title}: {failure.text}" for failure in result.failed]
    message = "\n".join([f"{result.state}:", *parts]) if parts else result.state
    return Outcome(result.state, message, simulated, result.downtimes)


def _describe_counts(counts: Mapping[str, int]) -> str:
    """How many steps ended in which way, as in "45 steps applied, 13 unchanged"."""
    words = [f"{count} {'applied' if outcome == 'done' else outcome}" for outcome, count in sorted(counts.items())]
    first, *others = words or ["0 applied"]
    number, _, word = first.partition(" ")
    return ", ".join([f"{number} {'step' if number == '1' else 'steps'} {word}", *others])
