"""The filter language: what the user types after `/`.

web           lines that contain the text; a lower-case text ignores case
^web-\\d+$     a regular expression, if the text has special characters and is valid
!web          lines that do not match
-f wbx        fuzzy: lines with these letters in this order
-l app=web    a label selector as in kubectl; may be followed by one of the others
cpu>500m      comparisons with columns, anywhere among the others (see `core.api.live.filter_terms`)
"""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from typing import Any

from core.api.live.filter_terms import FilterColumn, Term, take_terms
from core.api.live.selectors import Selector, parse_selector, selects
from core.support.errors import Refusal
from core.support.lazy_dataclasses import dataclass

_SIGNS = frozenset("^$*+?[](){}|\\")
_SELECTOR = re.compile(r"(?<!\S)-l\s+")
_FUZZY = "-f"

Test = Callable[[str], bool]


def _everything(text: str) -> bool:
    return True


@dataclass(frozen=True, slots=True)
class Filter:
    """A parsed filter; `problem` is the error message for an invalid part, which then matches everything.

    `labels` is the selector, for the server or for matching here, and `terms` are the comparisons with columns. `find`
    finds the text to highlight; it is None for empty, inverse and fuzzy filters. `word` is the plain text to search
    for, "" for all other filters.
    """

    text: str
    labels: Selector = ()
    passes: Test = _everything
    find: re.Pattern[str] | None = None
    problem: str = ""
    word: str = ""
    terms: tuple[Term, ...] = ()

    @property
    def empty(self) -> bool:
        """Whether it matches everything."""
        return not self.text.strip()

    def matches(self, text: str, labels: Mapping[str, str] | None = None) -> bool:
        """Whether it matches a line with this text, of an object with these labels."""
        return selects(self.labels, labels or {}) and self.passes(text)

    @property
    def only_compares(self) -> bool:
        """Whether it has neither a text nor labels."""
        return self.passes is _everything and not self.labels

    @property
    def compare(self) -> Callable[[Any, float], bool]:
        """A function that says whether all comparisons are true of a row of the table."""
        tests = [term.compare for term in self.terms]
        if len(tests) == 1:
            return tests[0]
        return lambda row, now: all(test(row, now) for test in tests)

    def narrows(self, other: Filter) -> bool:
        """Whether it matches a subset of the other filter, because its word extends the other word."""
        same = other.labels == self.labels and other.terms == self.terms
        return same and bool(other.word) and other.word in self.word


def parse_filter(text: str, columns: Sequence[FilterColumn] = ()) -> Filter:
    """Parse a filter of a table with these columns; never raises, because it is called at every key press."""
    selector, rest, problem = _labels(text.strip())
    if not columns:
        return _parse_text(text, selector, rest, problem)
    terms, rest, wrong = take_terms(rest, columns)
    return replace(_parse_text(text, selector, rest, problem or wrong), terms=terms)


def _parse_text(text: str, selector: Selector, rest: str, problem: str) -> Filter:
    if rest.startswith(f"{_FUZZY} "):
        return Filter(text, selector, _fuzzy(rest.removeprefix(_FUZZY).strip()), problem=problem)
    if rest.startswith("!") and len(rest) > 1:
        pattern = _pattern(rest[1:])
        return Filter(text, selector, lambda line: pattern.search(line) is None, problem=problem)
    if not rest:
        return Filter(text, selector, problem=problem)
    pattern, word = _pattern(rest), "" if _SIGNS & set(rest) else rest
    return Filter(text, selector, lambda line: pattern.search(line) is not None, pattern, problem, word)


def _fuzzy(letters: str) -> Test:
    # Never goes back, so a line takes no more time than its length.
    steps = (re.escape(letter) for letter in letters.replace(" ", "").casefold())
    match = re.compile("".join(f"[^{step}]*{step}" for step in steps)).match
    return lambda line: match(line.casefold()) is not None


def _labels(text: str) -> tuple[Selector, str, str]:
    """The selector, the text around it, and the error message."""
    match = _SELECTOR.search(text)
    if match is None:
        return (), text, ""
    rest = text[match.end() :]
    end = _end(rest)
    others = f"{text[: match.start()]} {rest[end:]}".strip()
    try:
        return parse_selector(rest[:end]), others, ""
    except Refusal as refusal:
        return (), others, refusal.what


_WORD = re.compile(r"\s*(?:[^\s,()]+\s+(?:in|notin)\s*\([^()]*\)|[^\s,]+)\s*(?:,|$)?")


def _end(text: str) -> int:
    """The end of a selector: the first space that does not follow a comma between requirements."""
    place = 0
    while position := _WORD.match(text, place):
        place = position.end()
        if not position[0].rstrip().endswith(","):
            break
    return place


def _pattern(text: str) -> re.Pattern[str]:
    flags = re.NOFLAG if any(letter.isupper() for letter in text) else re.IGNORECASE
    if _SIGNS & set(text):
        try:
            return re.compile(text, flags)
        except (re.error, OverflowError):
            # The expression is incomplete, or meant literally.
            return re.compile(re.escape(text), flags)
    return re.compile(re.escape(text), flags)
