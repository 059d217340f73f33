"""Hides values that are known to be secret, in every form in which they may be written."""

from __future__ import annotations

import base64
import json
from collections.abc import Iterable, Iterator
from urllib.parse import quote, quote_plus, unquote

from core.support.redact.texts import HIDDEN, Span, hide_spans, redact, secret_spans

MIN_LENGTH = 4
"""Shorter values occur in any text, such as "1" or "yes"."""

_RECOGNIZABLE = 8
"""The minimum length at which a fragment of a value, or of its base64, does not occur by chance."""

_MAX_TRUNCATED_LENGTH = 400
_COMMON_WORDS = ("true", "false", "none", "null")


class KnownSecrets:
    """Secret values; the time to hide them is linear in the text."""

    def __init__(self, values: Iterable[str | bytes] = (), *, shortest: int = MIN_LENGTH) -> None:
        raw_values = {value.encode(errors="replace") if isinstance(value, str) else value for value in values}
        texts = {fragment for value in raw_values for fragment in _fragments(value.decode(errors="replace"), shortest)}
        self._forms = {form for text in texts for form in _escaped_forms(text)}
        self._forms |= {form for value in raw_values for form in _encoded(value)}

    def hide(self, text: str) -> str:
        """The text without these values."""
        return self._without(text, list(self._spans(text)))

    def redact(self, text: str) -> str:
        """The text without these values and without what looks like a secret."""
        spans = list(self._spans(text))
        return self._without(text, [*spans, *secret_spans(text)]) if spans else redact(text)

    def _without(self, text: str, spans: list[Span]) -> str:
        # Existing placeholders stay intact, even if a secret is a substring of them.
        return hide_spans(text, [*spans, *_occurrences(text, HIDDEN)]) if spans else text

    def _spans(self, text: str) -> Iterator[Span]:
        shortened = "…" in text
        for form in self._forms:
            if form in text:
                yield from _occurrences(text, form)
            if shortened and len(form) > _RECOGNIZABLE:
                yield from _truncated_occurrences(text, form)


NO_SECRETS = KnownSecrets()


def _occurrences(text: str, form: str) -> Iterator[Span]:
    end = 0
    while (start := text.find(form, end)) >= 0:
        end = start + len(form)
        yield start, end


def _truncated_occurrences(text: str, form: str) -> Iterator[Span]:
    """The spans where a message was truncated in the middle of a value."""
    for start, _ in _occurrences(text, form[:_RECOGNIZABLE]):
        end = text.find("…", start, start + _MAX_TRUNCATED_LENGTH)
        if end > 0 and form.startswith(text[start:end]):
            yield start, end


def _fragments(value: str, shortest: int) -> set[str]:
    """A value, and the parts that a program may print: each line, and the password in a URL or a config file."""
    lines = [line.strip() for line in value.splitlines() if not line.rstrip().endswith(":")]
    inner = [value[start:end].strip("\"'") for start, end in secret_spans(value)]
    parts = {part for part in (*lines, *inner, *map(unquote, inner)) if len(part) >= MIN_LENGTH}
    whole = {text for text in (value, value.strip(), " ".join(value.split())) if len(text) >= shortest}
    return {text for text in whole | parts if text.strip() and text.strip().lower() not in _COMMON_WORDS}


def _escaped_forms(text: str) -> set[str]:
    """A text as it is escaped in JSON, YAML or a URL."""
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
