"""Converts Kubernetes quantities of CPU and memory to numbers. Pure functions."""

from __future__ import annotations

_UNITS = {"Ki": 2**10, "Mi": 2**20, "Gi": 2**30, "Ti": 2**40, "k": 10**3, "M": 10**6, "G": 10**9, "T": 10**12}


def memory_bytes(amount: str) -> int:
    """Convert an amount of memory ("256Mi") to bytes."""
    number = amount.rstrip("KMGTik")
    return int(number) * _UNITS.get(amount[len(number) :], 1)


def nano_processors(amount: str) -> int:
    """Convert an amount of CPU ("500m", "2") to billionths of a processor."""
    return int(amount[:-1]) * 10**6 if amount.endswith("m") else int(amount) * 10**9
