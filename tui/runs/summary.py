"""What follows a run's stages: what it waits for, what failed, its downtime, and then addresses and advice."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from itertools import groupby

from core.agent.common.periods import format_duration
from core.api.home.events import summarized
from core.api.status import EndpointStatus, strip_name
from core.progress.addresses import owner_of, widest_endpoints
from core.progress.request_strips import Stretch
from core.progress.run_view import RunView, StepView, downtime_state
from tui.runs.stage_rows import RunLine
from tui.widgets.glyphs import Glyphs
from tui.widgets.text import EMPTY, Line, Link, Span, Tone, format_count, wrap_text

_MOST_STEPS = 8
"""How many running or failed steps are listed; their stages have the others."""

_MANY_STAGES = 5
_STRIP_WIDTH, _STRIP_MARGIN = 100, 6
"""The margin leaves room for a scroll bar, which would cut off the newest requests."""

_DEPLOYING = ("deploy", "scale-", "remove-node", "replace-node")
"""How the actions begin that a deployment continues."""


@dataclass(frozen=True, slots=True)
class Surroundings:
    """What a summary needs besides the run.

    Only for the `latest` run are there `endpoints` and something to do next. `keys` are the user's, by binding.
    """

    environment: str
    latest: bool = False
    endpoints: Sequence[EndpointStatus] = ()
    keys: Mapping[str, str] = field(default_factory=dict)

    def key(self, binding: str, default: str) -> str:
        """The first key of a binding."""
        return self.keys.get(binding, default).partition(",")[0].strip()


def summary_rows(run: RunView, around: Surroundings, width: int, now: float, glyphs: Glyphs) -> list[RunLine]:
    """The sections that have lines, each after an empty line."""
    sections = {"Failed": _failures(run, width, glyphs), "Visitors": _downtimes(run, width, glyphs)}
    if run.running:
        sections["Waiting for"] = _waiting(run, width, now, glyphs)
    else:
        sections["Addresses"] = _addresses(around.endpoints)
        sections["Next"] = _advice(run, around)
    return [row for title, rows in sections.items() for row in _section(title, list(rows))]


def web_addresses(endpoints: Sequence[EndpointStatus]) -> dict[str, str]:
    """The URLs among the addresses, each with its application."""
    return {endpoint.url: owner_of(endpoint) for endpoint in widest_endpoints(endpoints) if endpoint.url}


def _section(title: str, rows: Sequence[RunLine]) -> list[RunLine]:
    return [RunLine(EMPTY), RunLine((Span(title, "title"),), title), *rows] if rows else []


def _waiting(run: RunView, width: int, now: float, glyphs: Glyphs) -> Iterator[RunLine]:
    steps = run.awaited(now)
    for step in steps[:_MOST_STEPS]:
        usual = f", usually {format_duration(step.estimate)}" if (step.estimate or 0) >= 1 else ""
        time = (Span(f"  {format_duration(step.elapsed(now))}", "strong"), Span(usual, "dim"))
        yield from _step_rows(step, time, "dim", width, glyphs)
    yield from _rest(steps)
    if idle := run.idle_reason:
        yield from (RunLine(line) for line in wrap_text((Span("  "),), glyphs.fold(idle), width, "dim"))


def _failures(run: RunView, width: int, glyphs: Glyphs) -> Iterator[RunLine]:
    failed = run.failed
    for step in failed[:_MOST_STEPS]:
        yield from _step_rows(step, EMPTY, "bad", width, glyphs)
    yield from _rest(failed)
    if run.trouble:
        yield from map(RunLine, wrap_text((glyphs.mark("failed"), Span(" ")), glyphs.fold(run.trouble), width, "bad"))


def _downtimes(run: RunView, width: int, glyphs: Glyphs) -> Iterator[RunLine]:
    # Below many stages, the room is needed for what the run waits for.
    downtimes = summarized(run.downtimes, 1) if run.running and len(run.stages) > _MANY_STAGES else run.downtimes
    for downtime in downtimes[:_MOST_STEPS]:
        yield from map(
            RunLine, wrap_text((glyphs.mark(downtime_state(downtime)), Span(" ")), glyphs.fold(downtime.text), width)
        )
        if strip := run.strips.strip(downtime, min(width - _STRIP_MARGIN, _STRIP_WIDTH)):
            yield RunLine((Span("  "), *_strip_spans(strip, glyphs)))
    if len(downtimes) > _MOST_STEPS:
        yield RunLine((Span(f"  and {len(downtimes) - _MOST_STEPS} more in the report", "dim"),))


def _strip_spans(strip: Sequence[Stretch], glyphs: Glyphs) -> Iterator[Span]:
    """The symbols differ as well as the colours."""
    marks = {"served": Span(glyphs.bar, "good"), "mixed": glyphs.mark("degraded"), "failed": glyphs.mark("failed")}
    for stretch, cells in groupby(strip):
        yield Span(marks[stretch].text * len([*cells]), marks[stretch].tone)


def _step_rows(step: StepView, after: Line, tone: Tone, width: int, glyphs: Glyphs) -> Iterator[RunLine]:
    name = (Span(f" {step.subject}", "strong"), Span(f"  {step.kind.stage}: {step.kind.name}"))
    lines = [(glyphs.mark(step.state), *name, *after)]
    if step.reason:
        lines += wrap_text((Span("    "),), glyphs.fold(strip_name(step.target, step.reason)), width, tone)
    return (RunLine(line, f"{step.id} {number}", step=step) for number, line in enumerate(lines))


def _rest(steps: Sequence[StepView]) -> Iterator[RunLine]:
    if len(steps) > _MOST_STEPS:
        yield RunLine((Span(f"  and {format_count(len(steps) - _MOST_STEPS, 'more step')}", "dim"),))


def _addresses(endpoints: Sequence[EndpointStatus]) -> Iterator[RunLine]:
    widest = widest_endpoints(endpoints)
    owner_width = max((len(owner_of(endpoint)) for endpoint in widest), default=0)
    for endpoint in widest:
        address = Link(endpoint.url) if endpoint.url else Span(f"{endpoint.place}/{endpoint.protocol}")
        line = (Span(f"  {owner_of(endpoint):<{owner_width}}  ", "strong"), address, Span(f"  {endpoint.scope}", "dim"))
        yield RunLine(line, f"{owner_of(endpoint)} {address.text}", url=endpoint.url)


def _advice(run: RunView, around: Surroundings) -> Iterator[RunLine]:
    """Keys and commands with what they do; an empty key stands for a sentence."""
    pairs: list[tuple[str, str]] = []
    if run.failed:
        pairs.append((around.key("run.failed", "n"), "read the details of the failure"))
    elif warnings := sum(line.level == "warning" for line in run.lines):
        pairs.append((around.key("run.failures", "f"), f"read {format_count(warnings, 'warning')}"))
    if around.latest:
        pairs += _after_success(run, around) if run.state == "succeeded" else [_repetition(run, around)]
    for key, text in pairs:
        yield RunLine((Span(f"  {key}  " if key else "  ", "key"), Span(text)), text)


def _after_success(run: RunView, around: Surroundings) -> Iterator[tuple[str, str]]:
    if run.deployment.action == "destroy":
        yield "gondolier trash", "list the keys and snapshots that are kept"
        return
    if web_addresses(around.endpoints):
        yield around.key("run.browse", "o"), "open an address in the browser"
    else:
        yield around.key("action.catalogue", "A"), "add an application from the catalogue"
    for cluster in run.clusters:
        yield f"gondolier kubectl {around.environment}/{cluster} get pods -A", "use the cluster"


def _repetition(run: RunView, around: Surroundings) -> tuple[str, str]:
    action, environment = run.deployment.action, around.environment
    if action.startswith(_DEPLOYING):
        return around.key("deployment.again", "r"), "deploy again; finished steps are not repeated"
    if action.startswith("rotate-"):
        return f"gondolier rotate {environment} {action.removeprefix('rotate-')}", "continue"
    command = {"destroy": "destroy", "renew-certificates": "maintain"}.get(action)
    return (f"gondolier {command} {environment}", "continue") if command else ("", f"start {action} again")
