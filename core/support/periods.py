"""Periods as users write them: "90s", "10m", "2h", "7d"."""

from __future__ import annotations

import re

PERIOD = re.compile(r"(\d{1,6})([smhd])")

_SECONDS = {"s": 1.0, "m": 60.0, "h": 3600.0, "d": 86400.0}


def parse_period(text: str) -> float | None:
    """The seconds of a period, None if the text is none."""
    found = PERIOD.fullmatch(text)
    return int(found[1]) * _SECONDS[found[2]] or None if found else None
