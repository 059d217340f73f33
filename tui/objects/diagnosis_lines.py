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

FindRefusal = Callable[[ActionLink], str | None]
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
class DiagnosisRow:
    """A line with the finding that it belongs to, and what enter opens there.

    `place` is the same for the same fact after an update, so that the cursor can stay on it.
    """

    line: Line
    place: str
    finding: Finding | None = None
    link: ActionLink | None = None


def diagnosis_rows(
    diagnosis: Diagnosis, refusal: FindRefusal, width: int, now: float, glyphs: Glyphs, *, keys: Mapping[str, str]
) -> list[DiagnosisRow]:
    """The lines of a diagnosis, wrapped to the width; `keys` are the user's."""
    first = diagnosis.findings[0] if diagnosis.findings else None
    state = _STATES[diagnosis.health]
    prefix: Line = (glyphs.mark(state), Span(" "))
    rows = _rows(
        prefix,
        glyphs.fold(diagnosis.reason),
        width,
        "strong",
        DiagnosisRow(EMPTY, "reason", first, first.link if first else None),
    )
    for number, finding in enumerate(diagnosis.findings):
        rows += [DiagnosisRow(EMPTY, f"before {finding.cause}")] if number else []
        # The reason names the first finding already.
        headed = number > 0 or not diagnosis.reason.endswith(finding.text)
        rows += _finding(finding, refusal, width, now, glyphs, keys=keys, headed=headed)
    for note in diagnosis.notes:
        rows += [DiagnosisRow(EMPTY, f"before {note}")] if note == diagnosis.notes[0] else []
        rows += _rows((glyphs.mark("unknown"), Span(" ")), glyphs.fold(note), width, "dim", DiagnosisRow(EMPTY, note))
    return rows


def title_of(link: ActionLink) -> str:
    """The short title of an action: "Set the image"."""
    return action(link.action).title.partition(":")[0]


def _finding(
    finding: Finding,
    refusal: FindRefusal,
    width: int,
    now: float,
    glyphs: Glyphs,
    *,
    keys: Mapping[str, str],
    headed: bool,
) -> Iterator[DiagnosisRow]:
    if headed:
        state = _STATES[finding.health]
        prefix: Line = (glyphs.mark(state), Span(" "))
        template = DiagnosisRow(EMPTY, finding.cause, finding, finding.link)
        yield from _rows(prefix, glyphs.fold(finding.text), width, TONE_OF[state], template)
    for number, evidence in enumerate(finding.evidence):
        template = DiagnosisRow(EMPTY, f"{finding.cause} {number}", finding, evidence.link or finding.link)
        yield from _evidence(evidence, template, width, now, glyphs)
    for link in finding.remedies:
        template = DiagnosisRow(EMPTY, f"{finding.cause} {link.action}", finding, link)
        yield _remedy(link, key_text(action(link.action), keys), refusal(link), template, glyphs)


def _evidence(evidence: Evidence, template: DiagnosisRow, width: int, now: float, glyphs: Glyphs) -> list[DiagnosisRow]:
    times = f"{evidence.count}×" if evidence.count > 1 else ""
    ago = age(now - evidence.time) if evidence.time is not None else ""
    text = glyphs.fold(evidence.text)
    tone: Tone = "text" if evidence.source in ("log", "journal") else "dim"
    if width >= _WIDE:
        columns = f"{_INDENT}{cell(evidence.source, 11, '')}{ago:>7} {glyphs.fold(times):>5}  "
        return _rows((Span(columns, "dim"),), text, width, tone, template)
    details = ", ".join(filter(None, (ago, glyphs.fold(times))))
    prefix = f"{_INDENT}{evidence.source}{f' ({details})' if details else ''}: "
    return (
        _rows((Span(prefix, "dim"),), text, width, tone, template)
        if len(prefix) < width // 3
        else _rows((Span(_INDENT, "dim"),), f"{prefix.strip()} {text}", width, tone, template)
    )


def _remedy(link: ActionLink, key: str, refused: str | None, template: DiagnosisRow, glyphs: Glyphs) -> DiagnosisRow:
    text = f"{title_of(link)}: {link.target.kind.kind} {link.target.name}"
    if refused is not None:
        line: Line = (Span(f"{_INDENT}({key}) {text}: {glyphs.fold(refused)}", "dim"),)
    else:
        line = (Span(_INDENT), Span(f" {key} ", "key"), Span(f" {text}", "accent"))
    return DiagnosisRow(line, template.place, template.finding, template.link)


def _rows(prefix: Line, text: str, width: int, tone: Tone, template: DiagnosisRow) -> list[DiagnosisRow]:
    """A text in several lines, which all open the same link."""
    lines: Sequence[Line] = wrap_text(prefix, text, width, tone)
    return [
        DiagnosisRow(
            line, template.place if number == 0 else f"{template.place} +{number}", template.finding, template.link
        )
        for number, line in enumerate(lines)
    ]
