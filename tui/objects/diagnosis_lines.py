"""Formats a diagnosis: the reason in one sentence, then each finding with its evidence and what may help."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass

from core.actions import action
from core.api.live.diagnosis import ActionLink, Diagnosis, Evidence, Finding
from core.api.tables import Health
from tui.state.console_actions import key_text
from tui.widgets.glyphs import TONE_OF, Glyphs, State
from tui.widgets.health import age
from tui.widgets.text import EMPTY, Line, Span, Tone, cell, wrap_text

Refusal = Callable[[ActionLink], str | None]
"""Why an action is not possible now, None if it is."""

_STATES: Mapping[Health, State] = {
    "good": "ready",
    "busy": "working",
    "warn": "degraded",
    "bad": "failed",
    "done": "ready",
    "unknown": "unknown",
}

_WIDE = 100
"""The width from which evidence has its source and its age in columns of their own."""

_INDENT = "    "


@dataclass(frozen=True, slots=True)
class Row:
    """A line with the finding that it belongs to, and what enter opens there.

    `place` is the same for the same fact after an update, so that the cursor can stay on it.
    """

    line: Line
    place: str
    finding: Finding | None = None
    link: ActionLink | None = None


def diagnosis_rows(
    found: Diagnosis, refusal: Refusal, width: int, now: float, glyphs: Glyphs, *, keys: Mapping[str, str]
) -> list[Row]:
    """The lines of a diagnosis, wrapped to the width; `keys` are the user's."""
    first = found.findings[0] if found.findings else None
    state = _STATES[found.health]
    head: Line = (glyphs.mark(state), Span(" "))
    rows = _rows(
        head, glyphs.fold(found.reason), width, "strong", Row(EMPTY, "reason", first, first.link if first else None)
    )
    for number, finding in enumerate(found.findings):
        rows += [Row(EMPTY, f"before {finding.cause}")] if number else []
        # The reason names the first finding already.
        headed = number > 0 or not found.reason.endswith(finding.text)
        rows += _finding(finding, refusal, width, now, glyphs, keys=keys, headed=headed)
    for note in found.notes:
        rows += [Row(EMPTY, f"before {note}")] if note == found.notes[0] else []
        rows += _rows((glyphs.mark("unknown"), Span(" ")), glyphs.fold(note), width, "dim", Row(EMPTY, note))
    return rows


def title_of(link: ActionLink) -> str:
    """The short title of an action: "Set the image"."""
    return action(link.action).title.partition(":")[0]


def _finding(
    finding: Finding, refusal: Refusal, width: int, now: float, glyphs: Glyphs, *, keys: Mapping[str, str], headed: bool
) -> Iterator[Row]:
    if headed:
        state = _STATES[finding.health]
        head: Line = (glyphs.mark(state), Span(" "))
        place = Row(EMPTY, finding.cause, finding, finding.link)
        yield from _rows(head, glyphs.fold(finding.text), width, TONE_OF[state], place)
    for number, evidence in enumerate(finding.evidence):
        place = Row(EMPTY, f"{finding.cause} {number}", finding, evidence.link or finding.link)
        yield from _evidence(evidence, place, width, now, glyphs)
    for link in finding.remedies:
        place = Row(EMPTY, f"{finding.cause} {link.action}", finding, link)
        yield _remedy(link, key_text(action(link.action), keys), refusal(link), place, glyphs)


def _evidence(evidence: Evidence, place: Row, width: int, now: float, glyphs: Glyphs) -> list[Row]:
    times = f"{evidence.count}×" if evidence.count > 1 else ""
    ago = age(now - evidence.time) if evidence.time is not None else ""
    text = glyphs.fold(evidence.text)
    tone: Tone = "text" if evidence.source in ("log", "journal") else "dim"
    if width >= _WIDE:
        columns = f"{_INDENT}{cell(evidence.source, 11, '')}{ago:>7} {glyphs.fold(times):>5}  "
        return _rows((Span(columns, "dim"),), text, width, tone, place)
    details = ", ".join(filter(None, (ago, glyphs.fold(times))))
    head = f"{_INDENT}{evidence.source}{f' ({details})' if details else ''}: "
    return (
        _rows((Span(head, "dim"),), text, width, tone, place)
        if len(head) < width // 3
        else _rows((Span(_INDENT, "dim"),), f"{head.strip()} {text}", width, tone, place)
    )


def _remedy(link: ActionLink, key: str, refused: str | None, place: Row, glyphs: Glyphs) -> Row:
    text = f"{title_of(link)}: {link.target.kind.kind} {link.target.name}"
    if refused is not None:
        line: Line = (Span(f"{_INDENT}({key}) {text}: {glyphs.fold(refused)}", "dim"),)
    else:
        line = (Span(_INDENT), Span(f" {key} ", "key"), Span(f" {text}", "accent"))
    return Row(line, place.place, place.finding, place.link)


def _rows(head: Line, text: str, width: int, tone: Tone, place: Row) -> list[Row]:
    """A text in several lines, which all lead to the same place."""
    lines: Sequence[Line] = wrap_text(head, text, width, tone)
    return [
        Row(line, place.place if number == 0 else f"{place.place} +{number}", place.finding, place.link)
        for number, line in enumerate(lines)
    ]
