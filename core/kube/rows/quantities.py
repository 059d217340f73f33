"""Amounts as Kubernetes writes them: quantities ("250m", "1.5Gi") and durations ("3d4h")."""

from __future__ import annotations

import re

_UNITS = {"": 1.0, "n": 1e-9, "u": 1e-6, "m": 1e-3, "k": 1e3, "M": 1e6, "G": 1e9, "T": 1e12, "P": 1e15, "E": 1e18}
_BINARY = {"Ki": 2.0**10, "Mi": 2.0**20, "Gi": 2.0**30, "Ti": 2.0**40, "Pi": 2.0**50, "Ei": 2.0**60}

_SECONDS = {"s": 1, "m": 60, "h": 3600, "d": 86400, "w": 7 * 86400, "y": 365 * 86400}
_PART = re.compile(r"(\d+(?:\.\d+)?)([smhdwy])")


def parse_quantity(text: str) -> float:
    """Parse a Kubernetes quantity: "250m" → 0.25, "128Mi" → 134217728.

    Raises:
        ValueError: the text is not a valid quantity.
    """
    if text.endswith("i") and (factor := _BINARY.get(text[-2:])):
        return float(text[:-2]) * factor
    if text[-1:].isalpha():
        if text[-1] not in _UNITS:
            raise ValueError(f"{text!r} is not a valid quantity")
        return float(text[:-1]) * _UNITS[text[-1]]
    return float(text)


def parse_duration(text: str) -> float:
    """Parse a duration as in an AGE column, in seconds: "90s" → 90, "2d4h" → 187200.

    Raises:
        ValueError: the text is not a valid duration.
    """
    parts = _PART.findall(text)
    if not parts or "".join(amount + unit for amount, unit in parts) != text:
        raise ValueError(f"{text!r} is not a valid duration")
    return sum(float(amount) * _SECONDS[unit] for amount, unit in parts)
