"""The text of a run's heading and report."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Mapping, Sequence
from datetime import datetime

from core.agent.common.periods import format_duration
from core.api.status import DeploymentStatus, ReportLine, strip_name
from core.progress.run_view import RunView
from tui.widgets.glyphs import TONE_OF, Glyphs, State
from tui.widgets.health import age
from tui.widgets.text import Line, Link, Span, Tone, cell, fit, width_of, wrap_text

STATES: Mapping[str, State] = {
    "running": "working",
    "succeeded": "ready",
    "failed": "failed",
    "cancelled": "degraded",
    "interrupted": "degraded",
}
_ADDRESS = re.compile(r"https?://[^\s()<>\"']*[^\s()<>\"'.,;:]")
_PLAIN: tuple[State | None, Tone] = (None, "text")
_LEVELS: Mapping[str, tuple[State | None, Tone]] = {
    "error": ("failed", "bad"),
    "warning": ("degraded", "warn"),
}


def newest(deployments: Sequence[DeploymentStatus]) -> DeploymentStatus | None:
    """The run with the highest number."""
    return max(deployments, key=lambda deployment: deployment.number, default=None)


def run_heading(environment: str, run: RunView, width: int, now: float, glyphs: Glyphs) -> list[Line]:
    """The run with its state and duration, and while it lasts its progress."""
    first = _first(environment, run, now, glyphs)
    if width_of(first) > width:
        # The pane's title already names the environment.
        first = tuple(span for span in first if span.text.strip() not in (run.deployment.action, f"of {environment}"))
    lines = [fit(first, width, glyphs.ellipsis)]
    if run.steps and run.running:
        lines.append(_progress(run, width, glyphs))
    return lines


def report_lines(line: ReportLine, width: int, glyphs: Glyphs) -> list[Line]:
    """A wrapped report line with its time, source and level."""
    state, tone = _LEVELS.get(line.level, _PLAIN)
    mark = glyphs.mark(state) if state else Span(" ")
    moment = datetime.fromtimestamp(line.time).strftime("%H:%M:%S")
    source_width = 14 if width >= 90 else 10
    prefix: Line = (
        Span(f"{moment} ", "dim"),
        mark,
        Span(f" {cell(line.about, source_width, glyphs.ellipsis)} ", "strong"),
    )
    level_prefix = f"{line.level}: " if tone in ("bad", "warn") else ""
    below: Line = (Span(" " * width_of(prefix)),)
    lines: list[Line] = []
    for part in (level_prefix + strip_name(line.about, line.text)).splitlines() or [""]:
        lines += wrap_text(below if lines else prefix, glyphs.fold(part), width, tone)
    urls = set(_ADDRESS.findall(line.text))
    return [_linked(wrapped_line, urls) for wrapped_line in lines] if urls else lines


def addresses(lines: Iterable[ReportLine]) -> dict[str, str]:
    """The URLs in a report, the newest first, each with the component or machine of its line."""
    sources = {address: line.about for line in lines for address in _ADDRESS.findall(line.text)}
    return dict(reversed(sources.items()))


def _linked(line: Line, addresses: Collection[str]) -> Line:
    """The line with these addresses as links; an address that is broken across lines is not linked."""
    spans: list[Span] = []
    for span in line:
        end = 0
        for match in _ADDRESS.finditer(span.text):
            if match[0] in addresses:
                spans += [Span(span.text[end : match.start()], span.tone), Link(match[0], span.tone)]
                end = match.end()
        spans.append(Span(span.text[end:], span.tone) if end else span)
    return tuple(spans)


def _first(environment: str, run: RunView, now: float, glyphs: Glyphs) -> Line:
    deployment = run.deployment
    state = STATES.get(deployment.state, "unknown")
    took = format_duration((deployment.ended if deployment.ended is not None else now) - deployment.started)
    left = run.remaining(now) if run.running else None
    about = f" of about {format_duration(now - deployment.started + left)}" if left is not None else ""
    return (
        Span(f"Deployment {deployment.number}", "strong"),
        Span(f" of {environment}", "strong"),
        Span(f"   {deployment.action}", "dim"),
        Span("   "),
        glyphs.mark(state),
        Span(f" {run.state}", TONE_OF[state]),
        Span(f"   {took}{about}"),
        Span("" if deployment.ended is None else f"   ended {age(now - deployment.ended)} ago", "dim"),
        Span(f"   by {deployment.owner}" if deployment.owner else "", "dim"),
    )


def _progress(run: RunView, width: int, glyphs: Glyphs) -> Line:
    """A progress bar of the finished steps among the known ones."""
    count = f"  {run.done} of {len(run.steps)} steps" + (", part {} of {}".format(*run.part) if run.part[1] > 1 else "")
    bar_width = max(min(width - len(count), 60), 8)
    filled = bar_width * run.done // len(run.steps)
    tone: Tone = "bad" if run.failed else "working"
    return (*glyphs.gauge(filled, bar_width, tone), Span(count, "strong"))
