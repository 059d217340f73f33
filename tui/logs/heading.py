"""The heading of a log: its source, whether it is followed, and the search."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from tui.logs.feed import LogFeed
from tui.logs.line_style import LineStyle
from tui.widgets.glyphs import Glyphs
from tui.widgets.search_query import SearchQuery
from tui.widgets.text import EMPTY, Line, Span, fit, format_count, shorten, spread, width_of, wrap_text


@dataclass(frozen=True, slots=True)
class LogStatus:
    """The state of a log view; `unseen` counts new lines while it stands still, and is None while it follows.

    `only` are the active filters, `place` is the number of the match under the cursor and the number of matches,
    `lost_source` the cluster or machine that is currently lost.
    """

    lines: int = 0
    shown: int = 0
    dropped: int = 0
    unseen: int | None = None
    ended: bool = False
    trouble: str = ""
    query: SearchQuery | None = None
    place: tuple[int, int] = (0, 0)
    only: Sequence[SearchQuery] = ()
    marks: int = 0
    lost_source: str = ""
    pods: int = 0
    only_container: str = ""


_WIDE = 90
"""Minimum width in cells for showing the number of pods."""

_MIN_TITLE = 22
_GAPS = 7
_FOLLOW = "   End follows"

_NOTHING = "logs: select a pod, a workload, a machine, a Docker host or one of its applications"


def no_heading(width: int) -> list[Line]:
    """The heading if the selected line has no logs."""
    return wrap_text((), _NOTHING, width, "dim")


def log_heading(feed: LogFeed, status: LogStatus, style: LineStyle, width: int, glyphs: Glyphs) -> list[Line]:
    """The source and the state of the log, followed by its error and by a line about the search, if there are any."""
    first = _first_line(feed, status, width, glyphs)
    # An error is a sentence, which may be longer than the rest of a line.
    trouble = status.trouble and wrap_text(
        (glyphs.mark("failed"), Span(" ")), glyphs.fold(status.trouble), width, "bad"
    )
    second = _search(status, style)
    return [first, *(trouble or ()), *([fit(second, width, glyphs.ellipsis)] if second else ())]


def _first_line(feed: LogFeed, status: LogStatus, width: int, glyphs: Glyphs) -> Line:
    """The heading's first line: title, scope, state and counts.

    If it is too narrow, the hint is dropped and then the title and the container shrink, so that the state stays whole.
    """
    pods = f" ({status.pods} {feed.members})" if status.pods > 1 and not feed.host and width >= _WIDE else ""
    state, counts = _state(feed, status, glyphs), (Span(_counts(status), "dim"),)
    name = f"Logs of {feed.title}"
    scope_cells = width - min(len(name), _MIN_TITLE) - width_of((Span(pods), *state, *counts)) - _GAPS
    scope = shorten(feed.scope_text(status.only_container), max(scope_cells, 0), glyphs.ellipsis)
    facts = (Span(f"{pods}   {scope}   ", "dim"), *state)
    free_cells = width - width_of((*facts, *counts)) - 2
    title = shorten(name, max(free_cells, _MIN_TITLE), glyphs.ellipsis)
    hint = _FOLLOW if status.unseen is not None and len(title + _FOLLOW) <= free_cells else ""
    return spread((Span(title, "strong"), *facts, Span(hint, "dim")), counts, width, glyphs.ellipsis)


def _state(feed: LogFeed, status: LogStatus, glyphs: Glyphs) -> Line:
    if status.trouble:
        return EMPTY
    if status.lost_source:
        return (glyphs.mark("stale"), Span(f" {status.lost_source} lost, reconnecting", "stale"))
    if status.unseen is not None:
        unseen = f"{status.unseen:,} new below" if status.unseen else "nothing new"
        return (Span(f"{glyphs.more} paused, {unseen}", "warn"),)
    if status.ended:
        nothing = " no previous run" if feed.query.previous else " ended without output"
        return (glyphs.mark("unknown"), Span(" ended" if status.lines else nothing, "dim"))
    return (glyphs.mark("ready"), Span(" following", "good"))


def _counts(status: LogStatus) -> str:
    lines = format_count(status.lines, "line")
    if status.shown != status.lines:
        lines = f"{status.shown:,} of {lines}"
    return lines + (f", {status.dropped:,} older dropped" if status.dropped else "")


def _only(status: LogStatus) -> list[Span]:
    """The active filters, if there are any."""
    if not status.only:
        return []
    if status.only == (status.query,):
        return [Span("only matches   ", "accent")]
    return [Span("only ", "accent"), Span("   ".join(query.text for query in status.only), "strong"), Span("   ")]


def _search(status: LogStatus, style: LineStyle) -> Line:
    spans: list[Span] = []
    if status.query is not None:
        at, count = status.place
        place = f"{at:,} of {count:,}" if at else f"{count:,} found"
        spans += [Span("find: ", "dim"), Span(status.query.text, "match"), Span(f" {place}  ", "dim")]
    only = _only(status)
    spans = [*spans, *only] if status.only == (status.query,) else [*only, *spans]
    modes = [style.times if style.times not in ("time", "none") else "", "" if style.json else "raw JSON"]
    modes += [
        "wrapped" if style.wrap else "",
        "" if style.colours else "no colours",
        f"{status.marks} marked" if status.marks else "",
    ]
    mode_text = "   ".join(mode for mode in modes if mode)
    return (*spans, Span(mode_text, "dim")) if spans or mode_text else EMPTY
