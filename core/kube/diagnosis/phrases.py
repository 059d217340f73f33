"""Pieces of sentences: durations, counts and messages of other programs."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import datetime

_LONGEST = 300
_UNITS = ((86400, "d"), (3600, "h"), (60, "min"))


def duration(seconds: float) -> str:
    """A duration in its largest unit: "12 s", "3 min"."""
    for length, unit in _UNITS:
        if seconds >= length:
            return f"{int(seconds // length)} {unit}"
    return f"{max(0, int(seconds))} s"


def seconds_since(moment: datetime | None, now: datetime) -> float:
    """The seconds since this time, 0 if it is unknown."""
    return 0.0 if moment is None else max(0.0, (now - moment).total_seconds())


def for_time(moment: datetime | None, now: datetime) -> str:
    """How long something has lasted: " for 3 min", "" if the time is unknown."""
    return "" if moment is None else f" for {duration(seconds_since(moment, now))}"


def repeated(count: int, last: datetime | None, now: datetime) -> str:
    """How often something happened: ", 5 times, the last 2 min ago"."""
    ago = "" if last is None else f"{duration(seconds_since(last, now))} ago"
    if count < 2:
        return f", {ago}" if ago else ""
    return f", {count} times, the last {ago}" if ago else f", {count} times"


def count_noun(number: int, noun: str) -> str:
    """A number with its noun: "1 pod", "3 pods"."""
    return f"{number:,} {noun}{'' if number == 1 else 's'}"


def join_names(names: Sequence[str], limit: int = 3) -> str:
    """Names in a sentence: "a, b and c", "a, b, c and 4 others"."""
    shown, rest = list(names[:limit]), len(names) - limit
    if rest > 0:
        return f"{', '.join(shown)} and {rest} other{'' if rest == 1 else 's'}"
    return " and ".join(filter(None, (", ".join(shown[:-1]), *shown[-1:])))


def one_line(message: str) -> str:
    """A message of another program in one line, without its final full stop, and not longer than a few lines."""
    text = " ".join(message[: 4 * _LONGEST].split()).rstrip(".")
    return text if len(text) <= _LONGEST else f"{text[: _LONGEST - 1]}…"
