"""Parses search queries for logs and texts: plain text, patterns and fields, each of which can be negated.

`timeout` finds text; a query in lower case ignores case. `error|warn` and `/colou?r/` are regular expressions.
`.level=error`, `.status>=500` and `.user.id~^a` compare fields of JSON or name=value lines. `!` before any of these
finds the lines that do not match.
"""

from __future__ import annotations

import json
import operator
import re
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field

from core.api.live.log_fields import fields, value_at
from tui.widgets.terminal_text import clean

Test = Callable[[str], bool]
Places = Callable[[str], Iterable[tuple[int, int]]]
"""Returns the positions of the matches in a line, in order and without empty ones."""

_FIELD = re.compile(r"\.([\w.@-]+)\s*(=~|>=|<=|!=|=|>|<|~)\s*(.*)")
_FIXED = re.compile(r"(?:\\[dDwWsS\W]|[^\\.^$*+?{}\[\]|()]|\.(?!\*))*")
"""A part of a pattern that always takes the same number of characters."""

_PATTERN_SIGN = re.compile(r"\S\|\S|\.[*+]|\\[bdsw.\[(]|^\^|\$$|\[\w-\w")
"""The signs that mark a regular expression without slashes.

`[ERROR]`, `main()`, `/cart?id=1` and `GET | 200` do not match, because they are ordinary text in a log.
"""

_ORDERS: Mapping[str, Callable[[float, float], bool]] = {
    ">": operator.gt,
    "<": operator.lt,
    ">=": operator.ge,
    "<=": operator.le,
}


class QueryError(ValueError):
    """The query is not valid; the message says why."""


@dataclass(frozen=True, slots=True)
class SearchQuery:
    """A parsed query; `places` finds the parts of a line to highlight, None for no highlighting.

    `reads_fields` means that `test` expects the whole line, also what its summary omits.
    """

    text: str
    test: Test = field(compare=False)
    places: Places | None = field(default=None, compare=False)
    reads_fields: bool = False

    @property
    def negated(self) -> bool:
        """Whether it finds the lines without something."""
        return self.text.startswith("!")

    def matches(self, text: str) -> bool:
        """Whether a line matches."""
        return self.test(text)

    def matching_lines(self, texts: Sequence[str], first: int) -> list[int]:
        """The numbers of the matching lines, counted from `first`."""
        test = self.test
        return [number for number, text in enumerate(texts, first) if test(text)]


def parse_query(text: str) -> SearchQuery | None:
    """Parse a query; returns None for an empty one.

    Raises:
        QueryError: the pattern is not valid, or a number is expected.
    """
    # Cleaned like the lines, so that what was copied from a terminal is found.
    body = clean(text.removeprefix("!"))[0].strip()
    if not body:
        return None
    query = _field_query(text, body) or _text_query(text, body)
    if not text.startswith("!"):
        return query
    return SearchQuery(text, _negate(query.test), reads_fields=query.reads_fields)


def _text_query(text: str, body: str) -> SearchQuery:
    if len(body) > 2 and body.startswith("/") and body.endswith("/"):
        return _pattern_query(text, body[1:-1])
    literal = _literal_query(text, body)
    if _PATTERN_SIGN.search(body):
        # As in tables, an invalid pattern is unfinished or meant literally; so is one that every line matches.
        with suppress(QueryError):
            pattern = _pattern_query(text, body)
            if not (pattern.test("") and pattern.test(body)):
                return _either(pattern, literal)
    return literal


def _either(pattern: SearchQuery, literal: SearchQuery) -> SearchQuery:
    """A pattern that also finds its own text, so that whatever is on the screen can be searched for."""

    def places(line: str) -> Iterable[tuple[int, int]]:
        query = literal if literal.test(line) else pattern
        return query.places(line) if query.places is not None else ()

    return SearchQuery(pattern.text, lambda line: pattern.test(line) or literal.test(line), places)


def _literal_query(text: str, body: str) -> SearchQuery:
    if body != body.lower():
        return SearchQuery(text, lambda line: body in line, lambda line: _places(body, line))
    needle = _fold_case(body)

    def test(line: str) -> bool:
        return needle in (line.lower() if line.isascii() else _fold_case(line))

    return SearchQuery(text, test, lambda line: _places(needle, _fold_case(line)))


def _pattern_query(text: str, source: str) -> SearchQuery:
    flags = re.IGNORECASE if source == source.lower() else 0
    try:
        pattern = re.compile(source, flags)
    except (re.error, OverflowError) as error:
        raise QueryError(f"{source} is not a valid pattern: {error}") from error
    parts = source.split(".*")
    if parts[1:] and all(_FIXED.fullmatch(part) for part in parts):
        return _sequence_query(text, pattern, [re.compile(part, flags) for part in parts])
    return SearchQuery(
        text,
        lambda line: pattern.search(line) is not None,
        lambda line: (match.span() for match in pattern.finditer(line) if match.end() > match.start()),
    )


def _sequence_query(text: str, pattern: re.Pattern[str], parts: Sequence[re.Pattern[str]]) -> SearchQuery:
    """A query for parts with anything between them, such as "error.*timeout".

    If the last part is missing, `re` looks for it again after each first part: one line of 1 MB could take an hour.
    """

    def test(line: str) -> bool:
        at = 0
        for part in parts:
            match = part.search(line, at)
            if match is None:
                return False
            at = match.end()
        return True

    def places(line: str) -> Iterator[tuple[int, int]]:
        # The one match reaches to the last place of the last part, so that there is no other.
        match = pattern.search(line) if test(line) else None
        if match is not None and match.end() > match.start():
            yield match.span()

    return SearchQuery(text, test, places)


def _fold_case(text: str) -> str:
    """A text in lower case, with each character in its old place."""
    folded = text.lower()
    if len(folded) != len(text):
        folded = "".join(character.lower()[0] for character in text)
    # Greek has two small sigmas, and which one `lower` chooses depends on the neighbours.
    return folded if folded.isascii() else folded.replace("ς", "σ")


def _places(needle: str, line: str) -> Iterator[tuple[int, int]]:
    at = line.find(needle)
    while at >= 0:
        yield at, at + len(needle)
        at = line.find(needle, at + len(needle))


def _field_query(text: str, body: str) -> SearchQuery | None:
    match = _FIELD.fullmatch(body)
    if match is None:
        return None
    path, sign, operand = match[1], match[2], match[3].strip().strip('"')
    holds = _comparison(sign, operand)
    name = path.rpartition(".")[2]
    in_json, in_pairs = f'{name}"', f"{name}="

    def test(line: str) -> bool:
        # Searching for the name first avoids parsing most lines.
        value = value_at(fields(line), path) if in_json in line or in_pairs in line else None
        return value is not None and holds(_to_text(value))

    needle = _fold_case(operand)
    return SearchQuery(text, test, (lambda line: _places(needle, _fold_case(line))) if needle else None, True)


def _comparison(sign: str, operand: str) -> Callable[[object], bool]:
    if sign in _ORDERS:
        return _compare_numbers(_ORDERS[sign], operand)
    if sign in ("~", "=~"):
        try:
            search = re.compile(operand).search
        except (re.error, OverflowError) as error:
            raise QueryError(f"{operand} is not a valid pattern: {error}") from error
        return lambda value: search(str(value)) is not None
    equal = sign == "="
    folded = operand.casefold()
    return lambda value: (str(value).casefold() == folded) is equal


def _compare_numbers(order: Callable[[float, float], bool], operand: str) -> Callable[[object], bool]:
    try:
        number = float(operand)
    except ValueError as error:
        raise QueryError(f"{operand or 'nothing'} is not a number") from error

    def holds(value: object) -> bool:
        try:
            return order(float(str(value)), number)
        except ValueError:
            return False

    return holds


def _to_text(value: object) -> object:
    """Format Booleans, null and nested values as JSON does."""
    return value if isinstance(value, str | int | float) and not isinstance(value, bool) else json.dumps(value)


def _negate(test: Test) -> Test:
    return lambda line: not test(line)
