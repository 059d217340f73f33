"""The summary of a plan as lines, for the plan's page and for questions."""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from core.progress.plan_summary import NOTHING, Verb
from tui.widgets.glyphs import Glyphs
from tui.widgets.text import Line, Span, Tone, wrap_text

_VERB_TONES: Mapping[Verb, Tone] = {
    "Restarts": "warn",
    "Removes": "warn",
    "Opens": "warn",
    "Closes": "warn",
    "Loses": "bad",
}


def summary_lines(summary: Mapping[Verb, str], width: int, glyphs: Glyphs) -> Iterator[Line]:
    """Each verb with its phrase."""
    for verb, phrase in summary.items():
        tone = "dim" if phrase.partition(",")[0] == NOTHING else _VERB_TONES.get(verb, "text")
        yield from wrap_text((Span(f"{verb:<10}", "strong"),), glyphs.fold(phrase), width, tone)
