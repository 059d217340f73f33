"""The warning in a question that something would revert the change."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class Caution:
    """A warning, a sentence for each thing that would revert the change.

    `suspend` prevents that for the one called `suspended`, and says what it did; None if that is not possible.
    """

    sentences: Sequence[str]
    suspended: str = ""
    suspend: Callable[[], Awaitable[str]] | None = None


FindCaution = Callable[[], Awaitable[Caution | None]]
"""Finds the warning while the question is already open; None if there is none."""
