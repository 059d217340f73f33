"""Schedules in cron's five fields, in UTC. It runs on machines too, with the standard library of Python 3.10."""

from __future__ import annotations

import re
from dataclasses import dataclass
from datetime import date, timedelta

_DAY, _EPOCH = 86400, date(1970, 1, 1)
_LONGEST_MONTHS = (31, 29, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31)
_ITEM = re.compile(r"(?:\*|(?P<first>[a-z0-9]{1,9})(?:-(?P<last>[a-z0-9]{1,9}))?)(?:/(?P<step>[0-9]{1,9}))?")
_NICKNAMES = {
    "@hourly": "0 * * * *",
    "@daily": "0 0 * * *",
    "@midnight": "0 0 * * *",
    "@weekly": "0 0 * * 0",
    "@monthly": "0 0 1 * *",
    "@yearly": "0 0 1 1 *",
    "@annually": "0 0 1 1 *",
}


@dataclass(frozen=True)
class _Field:
    title: str
    lowest: int
    highest: int
    names: str = ""

    def values(self, text: str) -> frozenset[int]:
        return frozenset(value for item in text.split(",") for value in self._range(item))

    def _range(self, item: str) -> range:
        if not (match := _ITEM.fullmatch(item)):
            raise ValueError(f"the {self.title} {item!r} is not `*`, a value or a range, with or without a `/STEP`")
        first = self._value(match["first"]) if match["first"] else self.lowest
        is_open = not match["first"] or match["step"]
        last = self._value(match["last"]) if match["last"] else self.highest if is_open else first
        if match["last"] == "sun" and first:
            last = 7
        if last < first:
            raise ValueError(f"the {self.title} {item!r} ends before it begins")
        if not 1 <= (step := int(match["step"] or 1)) <= self.highest + 1:
            raise ValueError(f"the step of the {self.title} {item!r} is not from 1 to {self.highest + 1}")
        return range(first, last + 1, step)

    def _value(self, text: str) -> int:
        if text in (names := self.names.split()):
            return self.lowest + names.index(text)
        if not (text.isdecimal() and self.lowest <= int(text) <= self.highest):
            named = f", or {names[0]} to {names[-1]}" if names else ""
            raise ValueError(f"the {self.title} {text!r} is not from {self.lowest} to {self.highest}{named}")
        return int(text)


_FIELDS = (
    _Field("minute", 0, 59),
    _Field("hour", 0, 23),
    _Field("day of the month", 1, 31),
    _Field("month", 1, 12, "jan feb mar apr may jun jul aug sep oct nov dec"),
    _Field("day of the week", 0, 7, "sun mon tue wed thu fri sat"),
)


@dataclass(frozen=True)
class Schedule:
    """Times are in seconds since the epoch; `times` are those of a day, in order, and Sunday is the weekday 0.

    With `either_day`, a day counts if `days` or `weekdays` has it: as in cron, when neither field begins with `*`.
    """

    times: tuple[int, ...]
    days: frozenset[int]
    months: frozenset[int]
    weekdays: frozenset[int]
    either_day: bool

    @property
    def needs_both_days(self) -> bool:
        """Whether the day of the month and the weekday both limit it, which only a `*/STEP` in one of them can say."""
        return not self.either_day and len(self.days) < 31 and len(self.weekdays) < 7

    def next(self, after: float) -> int:
        """The first time that is later than `after`."""
        day = int(after // _DAY)
        while not (later := [time for time in self._times_of(day) if time > after]):
            day += 1
        return later[0]

    def previous(self, until: float) -> int:
        """The last time that is not later than `until`."""
        day = int(until // _DAY)
        while not (earlier := [time for time in self._times_of(day) if time <= until]):
            day -= 1
        return earlier[-1]

    def _times_of(self, day: int) -> list[int]:
        today = _EPOCH + timedelta(day)
        matches = (today.day in self.days, today.isoweekday() % 7 in self.weekdays)
        fires = today.month in self.months and (any(matches) if self.either_day else all(matches))
        return [day * _DAY + time for time in self.times] if fires else []


def parse_schedule(text: str) -> Schedule:
    """Raises `ValueError`, with what is wrong, for other text and for a schedule that never fires."""
    fields = _NICKNAMES.get(text.strip().lower(), text).lower().split()
    if len(fields) != len(_FIELDS):
        raise ValueError(f"it needs five fields (minute, hour, day, month, weekday), or one of {', '.join(_NICKNAMES)}")
    minutes, hours, days, months, weekdays = (field.values(part) for field, part in zip(_FIELDS, fields, strict=True))
    either_day = not (fields[2].startswith("*") or fields[4].startswith("*"))
    if not either_day and min(days) > max(_LONGEST_MONTHS[month - 1] for month in months):
        raise ValueError(f"it never fires: none of its months has {min(days)} days")
    times = tuple(sorted(hour * 3600 + minute * 60 for hour in hours for minute in minutes))
    return Schedule(times, days, months, frozenset(weekday % 7 for weekday in weekdays), either_day)
