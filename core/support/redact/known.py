"""Hides values that are known to be secret, in every form in which they may be written."""

from __future__ import annotations

import base64
import json
from collections.abc import Iterable, Iterator
from urllib.parse import quote, quote_plus, unquote

from core.support.redact.texts import HIDDEN, Span, hide_spans, redact, secret_spans

MIN_LENGTH = 4
"""Shorter values are in every text, such as "1" or "yes"."""

_RECOGNIZABLE = 8
"""Characters from which on a piece of a value, or of its base64, is not in a text by chance."""

_LONGEST_CUT = 400
_EVERYWHERE = ("true", "false", "none", "null")


class KnownSecrets:
    """Secret values; the time to hide them is linear in the text."""

    def __init__(self, values: Iterable[str | bytes] = (), *, shortest: int = MIN_LENGTH) -> None:
        data = {value.encode(errors="replace") if isinstance(value, str) else value for value in values}
        texts = {piece for value in data for piece in _pieces(value.decode(errors="replace"), shortest)}
        self._forms = {form for text in texts for form in _written(text)}
        self._forms |= {form for value in data for form in _encoded(value)}

    def hide(self, text: str) -> str:
        """The text without these values."""
        return self._without(text, list(self._spans(text)))

    def redact(self, text: str) -> str:
        """The text without these values and without what looks like a secret."""
        spans = list(self._spans(text))
        return self._without(text, [*spans, *secret_spans(text)]) if spans else redact(text)

    def _without(self, text: str, spans: list[Span]) -> str:
        # Earlier marks stay whole, also if a secret is a part of their word.
        return hide_spans(text, [*spans, *_places(text, HIDDEN)]) if spans else text

    def _spans(self, text: str) -> Iterator[Span]:
        shortened = "…" in text
        for form in self._forms:
            if form in text:
                yield from _places(text, form)
            if shortened and len(form) > _RECOGNIZABLE:
                yield from _beginnings(text, form)


NO_SECRETS = KnownSecrets()


def _places(text: str, form: str) -> Iterator[Span]:
    end = 0
    while (start := text.find(form, end)) >= 0:
        end = start + len(form)
        yield start, end


def _beginnings(text: str, form: str) -> Iterator[Span]:
    """Where a message was shortened in the middle of a value."""
    for start, _ in _places(text, form[:_RECOGNIZABLE]):
        end = text.find("…", start, start + _LONGEST_CUT)
        if end > 0 and form.startswith(text[start:end]):
            yield start, end


def _pieces(value: str, shortest: int) -> set[str]:
    """A value, and what a program may print of it: each line, and the password in an address or a file of settings."""
    lines = [line.strip() for line in value.splitlines() if not line.rstrip().endswith(":")]
    inner = [value[start:end].strip("\"'") for start, end in secret_spans(value)]
    parts = {part for part in (*lines, *inner, *map(unquote, inner)) if len(part) >= MIN_LENGTH}
    whole = {text for text in (value, value.strip(), " ".join(value.split())) if len(text) >= shortest}
    return {text for text in whole | parts if text.strip() and text.strip().lower() not in _EVERYWHERE}


def _written(text: str) -> set[str]:
    """A text as it stands in JSON, YAML or an address."""
    in_json = (json.dumps(text, ensure_ascii=plain)[1:-1] for plain in (True, False))
    return {text, *in_json, text.replace("'", "''"), quote(text, safe=""), quote_plus(text)}


def _encoded(value: bytes) -> Iterator[str]:
    """A value in base64: alone, and at each of the three offsets that it can have in a longer text."""
    if len(value) >= MIN_LENGTH:
        yield base64.b64encode(value).decode()
    for offset in range(3):
        whole_groups = value[offset : offset + (len(value) - offset) // 3 * 3]
        if len(encoded := base64.b64encode(whole_groups).decode()) >= _RECOGNIZABLE:
            yield encoded
