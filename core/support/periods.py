"""Parses periods as users write them ("90s", "7d") and as Kubernetes prints them ("3d4h")."""

from __future__ import annotations

import re

_PERIOD = re.compile(r"\d{1,6}[smhd]")
_PART = re.compile(r"(\d+(?:\.\d+)?)([smhdwy])")
_SECONDS = {"s": 1, "m": 60, "h": 3600, "d": 86400, "w": 7 * 86400, "y": 365 * 86400}


def parse_period(text: str) -> float | None:
    """The seconds of a positive whole number with one unit up to days, None for any other text."""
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
