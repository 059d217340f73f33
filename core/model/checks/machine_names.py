"""Checks that the machines of all components have unique names."""

from __future__ import annotations

from collections.abc import Iterator

from core.model.base import Path
from core.model.contradiction import Contradiction
from core.model.schema.components import pattern_paths, potential_machine_names
from core.model.schema.declaration import Declaration


def machine_name_contradictions(declaration: Declaration) -> Iterator[Contradiction]:
    """Machine names must be unique, as machines share one network; clusters count with their maximum size."""
    first_use: dict[str, tuple[Path, str]] = {}
    for path, owner, names in potential_machine_names(declaration.components):
        duplicate = next((name for name in names if name in first_use), None)
        if duplicate is not None:
            first_path, first_owner = first_use[duplicate]
            actual = f"machine name {duplicate}, which {first_owner} already uses"
            allowed = "unique machine names: change the pattern or hostname of one of them"
            yield Contradiction(path, actual, allowed, pattern_paths(path, first_path))
        for name in names:
            first_use.setdefault(name, (path, owner))
