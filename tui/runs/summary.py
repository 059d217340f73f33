"""What follows a run's stages: what it waits for, what failed, and at its end the addresses and what to do next."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field

from core.api.status import EndpointStatus, strip_name
from core.model.ports.endpoint import Endpoint
from core.model.schema.scope import Protocol, Scope
from tui.runs.plan import format_duration
from tui.runs.run_view import RunView, StepView
from tui.runs.stage_rows import Row
from tui.widgets.glyphs import Glyphs
from tui.widgets.text import EMPTY, Line, Link, Span, Tone, format_count, wrap_text

_MOST_STEPS = 8
"""How many running or failed steps are listed; their stages have the others."""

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


def summary_rows(run: RunView, around: Surroundings, width: int, now: float, glyphs: Glyphs) -> list[Row]:
    """The sections that have lines, each after an empty line."""
    sections = {"Failed": _failures(run, width, glyphs)}
    if run.running:
        sections["Waiting for"] = _waiting(run, width, now, glyphs)
    else:
        sections["Addresses"] = _addresses(around.endpoints)
        sections["Next"] = _advice(run, around)
    return [row for title, rows in sections.items() for row in _section(title, list(rows))]


def web_addresses(endpoints: Sequence[EndpointStatus]) -> dict[str, str]:
    """The URLs among the addresses, each with its application."""
    return {endpoint.url: _owner(endpoint) for endpoint in _widest(endpoints) if endpoint.url}


def _section(title: str, rows: Sequence[Row]) -> list[Row]:
    return [Row(EMPTY), Row((Span(title, "title"),), title), *rows] if rows else []


def _waiting(run: RunView, width: int, now: float, glyphs: Glyphs) -> Iterator[Row]:
    """The running steps, the oldest first; those that are only probed for a moment change too fast to read."""
    working = [step for step in run.steps.values() if step.state == "working"]
    steps = sorted(
        (step for step in working if step.attempts or step.elapsed(now) >= 1), key=lambda step: -step.elapsed(now)
    )
    for step in steps[:_MOST_STEPS]:
        usual = f", usually {format_duration(step.estimate)}" if (step.estimate or 0) >= 1 else ""
        time = (Span(f"  {format_duration(step.elapsed(now))}", "strong"), Span(usual, "dim"))
        yield from _step_rows(step, time, "dim", width, glyphs)
    yield from _rest(steps)
    if not working and (idle := _idle(run)):
        yield from (Row(line) for line in wrap_text((Span("  "),), glyphs.fold(idle), width, "dim"))


def _idle(run: RunView) -> str:
    """What a run without a running step waits for."""
    if run.paused:
        return "the run to be resumed"
    if run.steps:
        return ""
    return f"the plan: {run.lines[-1].text}" if run.lines else "the plan"


def _failures(run: RunView, width: int, glyphs: Glyphs) -> Iterator[Row]:
    failed = run.failed
    for step in failed[:_MOST_STEPS]:
        yield from _step_rows(step, EMPTY, "bad", width, glyphs)
    yield from _rest(failed)
    if run.trouble:
        yield from map(Row, wrap_text((glyphs.mark("failed"), Span(" ")), glyphs.fold(run.trouble), width, "bad"))


def _step_rows(step: StepView, after: Line, tone: Tone, width: int, glyphs: Glyphs) -> Iterator[Row]:
    name = (Span(f" {step.subject}", "accent"), Span(f"  {step.kind.stage}: {step.kind.name}"))
    lines = [(glyphs.mark(step.state), *name, *after)]
    if step.reason:
        lines += wrap_text((Span("    "),), glyphs.fold(strip_name(step.target, step.reason)), width, tone)
    return (Row(line, f"{step.id} {number}", step=step) for number, line in enumerate(lines))


def _rest(steps: Sequence[StepView]) -> Iterator[Row]:
    if len(steps) > _MOST_STEPS:
        yield Row((Span(f"  and {format_count(len(steps) - _MOST_STEPS, 'more step')}", "dim"),))


def _addresses(endpoints: Sequence[EndpointStatus]) -> Iterator[Row]:
    widest = _widest(endpoints)
    owner_width = max((len(_owner(endpoint)) for endpoint in widest), default=0)
    for endpoint in widest:
        address = Link(endpoint.url) if endpoint.url else Span(f"{endpoint.place}/{endpoint.protocol}")
        line = (Span(f"  {_owner(endpoint):<{owner_width}}  ", "accent"), address, Span(f"  {endpoint.scope}", "dim"))
        yield Row(line, f"{_owner(endpoint)} {address.text}", url=endpoint.url)


def _widest(statuses: Iterable[EndpointStatus]) -> list[Endpoint]:
    """The endpoints of each port in its widest scope, public ones first; none that only its own pod reaches."""
    by_port: dict[tuple[str, int, Protocol], list[Endpoint]] = {}
    for endpoint in map(_endpoint, statuses):
        by_port.setdefault((_owner(endpoint), endpoint.container_port, endpoint.protocol), []).append(endpoint)
    widest: list[Endpoint] = []
    for endpoints in by_port.values():
        scope = max(endpoint.scope for endpoint in endpoints)
        widest += (endpoint for endpoint in endpoints if endpoint.scope is scope is not Scope.HOST)
    return sorted(widest, key=lambda endpoint: endpoint.scope, reverse=True)


def _endpoint(status: EndpointStatus) -> Endpoint:
    scopes = Scope(status.scope), Scope(status.port_scope)
    place = status.component, status.application, status.address, status.port
    return Endpoint(*place, *scopes, status.container_port, Protocol(status.protocol.upper()))


def _owner(endpoint: Endpoint) -> str:
    return f"{endpoint.component}/{endpoint.application}"


def _advice(run: RunView, around: Surroundings) -> Iterator[Row]:
    """Keys and commands with what they do; an empty key stands for a sentence."""
    pairs: list[tuple[str, str]] = []
    if run.failed:
        pairs.append((around.key("run.failed", "n"), "read the details of the failure"))
    elif warnings := sum(line.level == "warning" for line in run.lines):
        pairs.append((around.key("run.failures", "f"), f"read {format_count(warnings, 'warning')}"))
    if around.latest:
        pairs += _after_success(run, around) if run.state == "succeeded" else [_repetition(run, around)]
    for key, text in pairs:
        yield Row((Span(f"  {key}  " if key else "  ", "key"), Span(text)), text)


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
