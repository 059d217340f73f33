"""Formats log lines: times, names, severity, highlighting and wrapping; only their visible parts."""

from __future__ import annotations

import re
from bisect import bisect_right
from collections import Counter
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import UTC, datetime
from functools import lru_cache
from itertools import accumulate, groupby
from operator import itemgetter

from rich.style import Style

from core.api.live.log_fields import Severity, severity
from tui.logs.buffer import LogEntry
from tui.state.log_settings import LogSettings, Names, Times
from tui.widgets.cells import cells, piece_end, row_breaks
from tui.widgets.glyphs import ASCII, Glyphs
from tui.widgets.search_query import Places
from tui.widgets.table_columns import short_age
from tui.widgets.terminal_text import Colours, colour_runs
from tui.widgets.text import EMPTY, Coloured, Continuation, Line, Span, Tone, shorten

_TIME_WIDTH: Mapping[Times, int] = {"time": 12, "date": 19, "utc": 24, "age": 4, "none": 0}
_SHORT_NAME = 16
_MIN_TEXT = 20
_STROKES = 6
"""Cells of a separator in addition to its text, at least."""

_TONE_OF: Mapping[Severity, Tone] = {
    "fatal": "bad",
    "error": "bad",
    "warning": "warn",
    "debug": "dim",
    "trace": "dim",
}

_TEMPLATE = re.compile(r"-[bcdfghjklmnpqrstvwxz2456789]{8,10}(?=-[bcdfghjklmnpqrstvwxz2456789]{5}(?:/|$))")
"""The template hash of a Deployment in a pod's name, in the alphabet that Kubernetes uses."""

_NAME_TONES: tuple[Tone, ...] = ("accent", "title", "good", "stale", "working", "strong")
TERM_TONES: tuple[Tone, ...] = ("term-a", "term-b", "term-c")


@dataclass(slots=True)
class LineStyle:
    """Display options of log lines; the places that `highlights` find have tones of their own, the first one wins.

    `json` means that JSON lines are summarized, `colours` that the colours of programs are shown.
    """

    times: Times = "time"
    names: Names = "short"
    json: bool = True
    wrap: bool = False
    colours: bool = True
    left: int = 0
    highlights: Sequence[tuple[Places, Tone]] = ()
    shown_names: Mapping[str, str] = field(default_factory=dict)
    name_tones: Mapping[str, Tone] = field(default_factory=dict)
    name_width: int = 0

    @property
    def log_settings(self) -> LogSettings:
        """The options that apply to other logs too."""
        return LogSettings(self.times, self.names, self.json, self.wrap, self.colours)

    @log_settings.setter
    def log_settings(self, log_settings: LogSettings) -> None:
        self.times, self.names, self.json, self.wrap, self.colours = log_settings

    def choose_names(self, sources: Sequence[str], width: int = 160) -> None:
        """Choose names for the sources, which take up to a quarter of this width."""
        self.shown_names = _names(sources, self.names, max(width // 4, _SHORT_NAME))
        self.name_tones = _name_tones(self.shown_names, self.name_tones)
        self.name_width = max((len(name) for name in self.shown_names.values()), default=0)

    @property
    def prefix_width(self) -> int:
        """The width of everything before a line's text: its mark, time and source, with a space after each."""
        times = _TIME_WIDTH[self.times]
        return 2 + (times + 1 if times else 0) + (self.name_width + 1 if self.name_width else 0)

    def text_width(self, width: int) -> int:
        """The width for a line's text on a screen of this width."""
        return max(width - self.prefix_width, _MIN_TEXT)


def shown_text(entry: LogEntry, style: LineStyle) -> str:
    """A line's text as it is shown and searched: JSON is summarized if enabled."""
    return (style.json and entry.summary) or entry.text


def log_row(
    entry: LogEntry, style: LineStyle, glyphs: Glyphs, *, part: int, marked: bool, width: int, now: float
) -> Line:
    """Format row `part` of a line, counted from 0; only the first row shows the source and the time."""
    if entry.rule:
        event = _event(entry, style, glyphs, now)
        start, end = _row_ends(event, width - _STROKES, part) if style.wrap else (0, len(event))
        return _rule(event[start:end], width, glyphs) if end > start else EMPTY
    # Kept texts are printable: only ASCII terminals need other characters.
    text = glyphs.fold(shown_text(entry, style)) if glyphs.ascii else shown_text(entry, style)
    prefix = _prefix(entry, marked, style, now, glyphs) if part == 0 else (Continuation(" " * style.prefix_width),)
    text_width = style.text_width(width)
    if style.wrap:
        return (*prefix, *_text_spans(entry, text, style, *_row_ends(text, text_width, part)))
    start = style.left + len(glyphs.ellipsis) if style.left else 0
    left = (Span(glyphs.ellipsis, "dim"),) if style.left else EMPTY
    # One character more than fits, so that the row ends in an ellipsis.
    return (*prefix, *left, *_text_spans(entry, text, style, start, piece_end(text, start, text_width) + 1))


def time_text(time: float, times: Times, now: float) -> str:
    """Format a line's time in a fixed width; spaces if it is unknown."""
    width = _TIME_WIDTH[times]
    if not time or not width:
        return " " * width
    if times == "age":
        return f"{short_age(now - time):>{width}}"
    if times == "utc":
        return datetime.fromtimestamp(time, UTC).strftime("%Y-%m-%dT%H:%M:%S.%f")[:-3] + "Z"
    moment = datetime.fromtimestamp(time)
    return moment.strftime("%Y-%m-%d %H:%M:%S") if times == "date" else moment.strftime("%H:%M:%S.%f")[:-3]


def _name_tones(sources: Collection[str], before: Mapping[str, Tone]) -> dict[str, Tone]:
    """A tone for each source: the one that it had, else the least used one."""
    tones = {source: before[source] for source in sources if source in before}
    uses = Counter(tones.values())
    for source in (source for source in sources if source not in before):
        tones[source] = min(_NAME_TONES, key=uses.__getitem__)
        uses[tones[source]] += 1
    return tones


def _prefix(entry: LogEntry, marked: bool, style: LineStyle, now: float, glyphs: Glyphs) -> Line:
    spans = [Span(f"{glyphs.marked} " if marked else "  ", "accent")]
    if style.times != "none":
        spans.append(Span(time_text(entry.time, style.times, now) + " ", "dim"))
    if style.name_width:
        name = glyphs.fold(style.shown_names.get(entry.source, entry.source))
        spans.append(Span(f"{name:<{style.name_width}} ", style.name_tones.get(entry.source, "dim")))
    return tuple(spans)


def _event(entry: LogEntry, style: LineStyle, glyphs: Glyphs, now: float) -> str:
    """Describe what happened to a source, and when."""
    name = style.shown_names.get(entry.source, entry.source)
    # Kubernetes reports these times in whole seconds.
    time = time_text(entry.time, style.times, now).strip().removesuffix(".000")
    return glyphs.fold(" ".join(part for part in (name, entry.text, time) if part))


def _rule(text: str, width: int, glyphs: Glyphs) -> Line:
    """A text between two strokes; the second one fills the rest of the row."""
    rest = max(width - cells(text) - _STROKES + 1, 0)
    return (Span(glyphs.rule * 3, "dim"), Span(f" {text} ", "warn"), Span(glyphs.rule * rest, "dim"))


def _text_spans(entry: LogEntry, text: str, style: LineStyle, start: int, end: int) -> Line:
    """The text from `start` to `end`: in the tone of its severity, below the program's colours, below the matches."""
    end = min(end, len(text))
    tone, source = _severity_tone(entry.text), shown_text(entry, style)
    # An ASCII terminal may show other characters, which may be more.
    colours = entry.colours if style.colours and text == source and (style.json or not entry.summary) else ""
    if not colours and not style.highlights:
        return (Span(text[start:end], tone),)
    cell_styles: list[tuple[Tone, Style | None]] = [(tone, None)] * (end - start)
    for first, last, program_style in _coloured(colours, start, end):
        cell_styles[first:last] = [("text", program_style)] * (last - first)
    for places, mark in reversed(style.highlights):
        for first, last in _between(_all_places(places, source, text != source), start, end):
            cell_styles[first:last] = [(mark, None)] * (last - first)
    spans: list[Span] = []
    at = start
    for (tone, own_style), run in groupby(cell_styles):
        piece = text[at : at + len(list(run))]
        spans.append(Span(piece, tone) if own_style is None else Coloured(piece, tone, own_style))
        at += len(piece)
    return tuple(spans)


@lru_cache(maxsize=16)
def _severity_tone(text: str) -> Tone:
    """The tone of a line, found once for all its rows."""
    return _TONE_OF.get(severity(text), "text")


@lru_cache(maxsize=16)
def _all_places(places: Places, text: str, folded: bool) -> Sequence[tuple[int, int]]:
    """The matches in a text, found once for all its rows; `folded` means that it is shown in ASCII."""
    if not folded:
        return list(places(text))
    shown_at = [0, *accumulate(len(ASCII.fold(character)) for character in text)]
    return [(shown_at[start], shown_at[end]) for start, end in places(text)]


def _between(places: Sequence[tuple[int, int]], start: int, end: int) -> list[tuple[int, int]]:
    """The parts of these places that are between `start` and `end`, counted from `start`."""
    first = bisect_right(places, start, key=itemgetter(1))
    last = bisect_right(places, end, key=itemgetter(0))
    return [(max(begin - start, 0), min(stop, end) - start) for begin, stop in places[first:last]]


def _coloured(colours: Colours, start: int, end: int) -> list[tuple[int, int, Style]]:
    """The parts between `start` and `end` that have colours of their own, counted from `start`."""
    runs = colour_runs(colours)
    first = max(bisect_right(runs, start, key=itemgetter(0)) - 1, 0)
    parts: list[tuple[int, int, Style]] = []
    for number in range(first, len(runs)):
        begin, program_style = runs[number]
        if begin >= end:
            break
        stop = runs[number + 1][0] if number + 1 < len(runs) else end
        if program_style:
            parts.append((max(begin - start, 0), min(stop, end) - start, program_style))
    return parts


@lru_cache(maxsize=16)
def _row_starts(text: str, width: int) -> Sequence[int]:
    """The positions at which the rows of a text start, and its end; found once for all rows."""
    return [0, *row_breaks(text, width), len(text)]


def _row_ends(text: str, width: int, part: int) -> tuple[int, int]:
    """The positions at which a row of a wrapped text starts and ends; the same ones behind the last row."""
    starts = _row_starts(text, width)
    return (starts[part], starts[part + 1]) if part + 1 < len(starts) else (len(text), len(text))


def _names(sources: Sequence[str], names: Names, longest: int) -> dict[str, str]:
    """Choose a name for each source; a single source needs no short name."""
    named = [source for source in sources if source]
    if names == "full":
        return {source: shorten(source, longest, "…") for source in named}
    if names == "none" or len(named) < 2:
        return {}
    return {source: shorten(name, longest, "…") for source, name in _distinguish(named).items()}


def _distinguish(sources: Sequence[str]) -> dict[str, str]:
    """Shorten names to the parts that distinguish them.

    This removes the template hash of a pod, the name of a workload's only container, and whatever all names share.
    """
    bare = [_TEMPLATE.sub("", source) for source in sources]
    rows = [name.split("/") for name in (bare if len(set(bare)) == len(sources) else sources)]
    if len({len(row) for row in rows}) > 1:
        return dict(zip(sources, bare, strict=True))
    containers = Counter(workload for workload, _ in {(_workload(row), row[-1]) for row in rows})
    rows = [[*row[:-1], "" if containers[_workload(row)] == 1 else row[-1]] if row[1:] else row for row in rows]
    short_names = zip(*map(_column, zip(*rows, strict=True)), strict=True)
    return {source: "/".join(filter(None, row)) for source, row in zip(sources, short_names, strict=True)}


def _workload(row: Sequence[str]) -> str:
    """The name that a workload's replicas share, derived from the parts of a source's name."""
    return row[-2].rsplit("-", 1)[0] if row[1:] else ""


def _column(names: Sequence[str]) -> list[str]:
    """Remove words that all names share at both ends; empty if all names are the same."""
    if len(set(names)) == 1:
        return [""] * len(names)
    words = [name.split("-") for name in names]
    least = min(map(len, words))
    start = next((at for at in range(least - 1) if len({word[at] for word in words}) > 1), least - 1)
    rest = least - 1 - start
    end = next((at for at in range(rest) if len({word[-1 - at] for word in words}) > 1), rest)
    return ["-".join(word[start : len(word) - end]) for word in words]
