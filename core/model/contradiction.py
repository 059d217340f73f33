"""Contradictions between parts of a document that are valid on their own."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import dataclass

from core.model.base import Path


@dataclass(frozen=True, slots=True)
class Contradiction:
    """A value that contradicts others.

    `path` is the value to change and `about` are the values that it contradicts, as paths in the document.
    """

    path: Path
    found: str
    allowed: str
    about: tuple[Path, ...] = ()


def repeated(named: Iterable[tuple[Path, str]], noun: str) -> Iterator[Contradiction]:
    """Find duplicate names; each contradiction refers to the first occurrence."""
    first: dict[str, Path] = {}
    for path, name in named:
        if name in first:
            yield Contradiction(path, f'"{name}" again', f"each {noun} once", (first[name],))
        first.setdefault(name, path)
