"""Parses periods as users write them ("90s", "1h30m") and as Kubernetes prints them ("3d4h")."""

from __future__ import annotations

import re

_PERIOD = re.compile(r"(\d{1,6}(\.\d{1,6})?[smhd]){1,4}")
_PART = re.compile(r"(\d+(?:\.\d+)?)([smhdwy])")
_SECONDS = {"s": 1, "m": 60, "h": 3600, "d": 86400, "w": 7 * 86400, "y": 365 * 86400}


def parse_period(text: str) -> float | None:
    """The seconds of a positive period in units up to days, None for any other text."""
    return parse_duration(text) or None if _PERIOD.fullmatch(text) else None


def parse_duration(text: str) -> float:
    """Parse a duration as in an AGE column, in seconds: "90s" → 90, "2d4h" → 187200.

    Raises:
        ValueError: the text is not a valid duration.
    """
    parts = _PART.findall(text)
    if not parts or "".join(amount + unit for amount, unit in parts) != text:
        raise ValueError(f"{text!r} is not a valid duration")
    return sum(float(amount) * _SECONDS[unit] for amount, unit in parts)


def age_text(seconds: int) -> str:
    """A duration in the short format of kubectl: "90s", "5m30s", "3h", "2d4h"."""
    for limit, unit, letter, small, small_letter in _STEPS:
        if seconds < limit:
            return _two_units(seconds, unit, letter, small, small_letter)
    hours = seconds // 3600
    if hours < 48:
        return f"{hours}h"
    if hours < 24 * 8:
        return _two_units(hours, 24, "d", 1, "h")
    days = hours // 24
    return f"{days}d" if days < 365 * 2 else _two_units(days, 365, "y", 1, "d") if days < 365 * 8 else f"{days // 365}y"


_STEPS = ((120, 1, "s", 0, ""), (600, 60, "m", 1, "s"), (10800, 60, "m", 0, ""), (28800, 3600, "h", 60, "m"))


def _two_units(amount: int, unit: int, letter: str, small: int, small_letter: str) -> str:
    """The amount in the larger unit, with the remainder in the smaller unit if there is one."""
    rest = amount % unit // small if small else 0
    return f"{amount // unit}{letter}{rest}{small_letter}" if rest else f"{amount // unit}{letter}"


def format_duration(seconds: float | None) -> str:
    """A duration as hours:minutes:seconds."""
    whole = max(int(seconds or 0), 0)
    return f"{whole // 3600}:{whole // 60 % 60:02}:{whole % 60:02}"
