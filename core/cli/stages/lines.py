"""The lines of a run on a terminal, as pieces of text with Rich's styles."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence

from core.agent.common.periods import format_duration
from core.api.status import EndpointStatus, strip_name
from core.progress.addresses import owner_of, widest_endpoints
from core.progress.run_view import RunView, State, StepView, downtime_state
from core.progress.stage_progress import StageProgress, stage_progress

Piece = tuple[str, str]
Line = tuple[Piece, ...]

MARKS: Mapping[State, Piece] = {
    "ready": ("●", "green"),
    "working": ("◐", "cyan"),
    "planned": ("○", "dim"),
    "degraded": ("▲", "yellow"),
    "failed": ("✖", "bold red"),
    "unknown": ("·", "dim"),
}
_MOST_STEPS = 5


def run_lines(environment: str, run: RunView, now: float) -> list[Line]:
    """The heading and all stages."""
    return [_heading(environment, run, now), *(_stage(run, stage) for stage in _stages(run, now))]


def live_lines(environment: str, run: RunView, now: float, height: int) -> list[Line]:
    """The lines of `run_lines`, followed by the failed and the awaited steps.

    On a short terminal, only the working and the failed stages are listed.
    """
    lines = run_lines(environment, run, now)
    if len(lines) + (8 if run.failed else 4) + (3 if run.downtimes else 0) > height:
        lines[1:] = (_stage(run, stage) for stage in _stages(run, now) if stage.state in ("working", "failed"))
    lines += downtime_lines(run, max(1, min(_MOST_STEPS, height - len(lines) - 8)))
    if len(lines) + 8 <= height:
        lines += _section("Failed", run.failed, now, (height - len(lines)) // 2)
    lines += _section("Waiting for", run.awaited(now), now, height - len(lines))
    if run.idle_reason:
        lines.append((("Waiting for ", "bold"), (run.idle_reason, "")))
    return lines[:height]


def downtime_lines(run: RunView, most: int | None = None) -> list[Line]:
    """The run's downtimes, the worst first."""
    if not (listed := run.downtimes[:most]):
        return []
    count = f"  {len(listed)} of {len(run.downtimes)}" if len(listed) < len(run.downtimes) else ""
    lines = ((MARKS[downtime_state(downtime)], (f" {downtime.text}", "")) for downtime in listed)
    return [(), (("Visitors", "bold"), (count, "dim")), *lines]


def report_line(about: str, level: str, text: str) -> Line:
    """A line of the report, which stays on the terminal."""
    body = (f"{about}: {strip_name(about, text)}" if about else text, "")
    if level == "info":
        return (body,)
    symbol, style = MARKS["failed" if level == "error" else "degraded"]
    return (f"{symbol} {level}: ", style), body


def address_lines(endpoints: Sequence[EndpointStatus]) -> Iterator[Line]:
    """The lines that show, for each port, the address with the widest scope."""
    widest = widest_endpoints(endpoints)
    width = max((len(owner_of(endpoint)) for endpoint in widest), default=0)
    if widest:
        yield from ((), (("Addresses", "bold"),))
    for endpoint in widest:
        address = endpoint.url or f"{endpoint.place}/{endpoint.protocol}"
        yield (f"  {owner_of(endpoint):<{width}}  ", ""), (address, "bold cyan"), (f"  {endpoint.scope}", "dim")


def _heading(environment: str, run: RunView, now: float) -> Line:
    deployment = run.deployment
    elapsed = (deployment.ended or now) - deployment.started
    title = (f"{deployment.action} {environment}", "bold"), (f"  {run.state}  {format_duration(elapsed)}", "")
    if not (run.running and run.steps):
        return title
    left = run.remaining(now)
    estimate = "" if left is None else f" of about {format_duration(elapsed + left)}"
    part = ", part {} of {}".format(*run.part) if run.part[1] > 1 else ""
    return (*title, (f"{estimate}  {run.done} of {len(run.steps)} steps{part}", "dim"))


def _stages(run: RunView, now: float) -> Iterator[StageProgress]:
    return (stage_progress(run, stage, now) for stage in run.stages)


def _stage(run: RunView, stage: StageProgress) -> Line:
    return (
        MARKS[stage.state],
        (f" {stage.name:<{max(map(len, run.stages))}}", "dim" if stage.state in ("planned", "unknown") else ""),
        (f"  {stage.count}", "dim"),
        ("" if stage.seconds is None else f"  {format_duration(stage.seconds)}", ""),
        (f"  {stage.remark}".rstrip(), "dim" if stage.state == "ready" else MARKS[stage.state][1]),
    )


def _section(title: str, steps: Sequence[StepView], now: float, height: int) -> list[Line]:
    if not steps:
        return []
    listed = steps[: max(1, min(_MOST_STEPS, (height - 2) // 2))]
    count = f"  {len(listed)} of {len(steps)} steps" if len(listed) < len(steps) else ""
    return [(), ((title, "bold"), (count, "dim")), *(line for step in listed for line in _step(step, now))]


def _step(step: StepView, now: float) -> Iterator[Line]:
    elapsed = f"  {format_duration(step.elapsed(now))}" if step.state == "working" else ""
    yield MARKS[step.state], (f" {step.subject}  {step.kind.stage}: {step.kind.name}", ""), (elapsed, "bold")
    if step.reason:
        yield ((f"    {strip_name(step.target, step.reason)}", "dim"),)
