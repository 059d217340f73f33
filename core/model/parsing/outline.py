"""Reads the names in a document without checking it, for answers that cannot wait for the models to be imported."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass

import yaml

_Path = tuple[str | int, ...]
_LOADER = getattr(yaml, "CBaseLoader", yaml.BaseLoader)

_DEEPEST = 100
"""Deeper than any valid document; libyaml's time grows with the square of the depth."""


@dataclass(frozen=True, slots=True)
class ComponentOutline:
    """A component with the names of its applications; `kind` is "" if only an alias brings it."""

    name: str
    kind: str
    applications: tuple[str, ...] = ()


def written_value(text: str, *path: str) -> str:
    """The text of a field, "" unless it is written in its place; what follows it is not read."""
    return next((value for place, value in _scalars(text) if place == path), "")


def component_outlines(text: str) -> list[ComponentOutline]:
    """The components in the document's order."""
    fields: defaultdict[str | int, dict[str, str]] = defaultdict(dict)
    applications: defaultdict[str | int, list[str]] = defaultdict(list)
    for path, value in _scalars(text):
        match path:
            case ("components", index, "name" | "kind" as field):
                fields[index][str(field)] = value
            case ("components", index, "applications", _, "name"):
                applications[index].append(value)
    return [
        ComponentOutline(written["name"], written.get("kind", ""), tuple(applications[index]))
        for index, written in fields.items()
        if "name" in written
    ]


@dataclass(slots=True)
class _Collection:
    """A mapping or list that is being read, with the number of its finished nodes and its latest key."""

    is_mapping: bool
    nodes: int = 0
    key: str = ""

    @property
    def expects_key(self) -> bool:
        return self.is_mapping and self.nodes % 2 == 0

    @property
    def position(self) -> str | int:
        return self.key if self.is_mapping else self.nodes


def _scalars(text: str) -> Iterator[tuple[_Path, str]]:
    """Each scalar value with its path, up to the first mistake in the syntax; aliases are not followed."""
    parents = [_Collection(is_mapping=False)]
    with suppress(yaml.YAMLError):
        for event in yaml.parse(text, _LOADER):
            if len(parents) > _DEEPEST:
                return
            if isinstance(event, yaml.CollectionStartEvent):
                parents.append(_Collection(isinstance(event, yaml.MappingStartEvent)))
                continue
            if isinstance(event, yaml.CollectionEndEvent):
                parents.pop()
            elif isinstance(event, yaml.ScalarEvent) and parents[-1].expects_key:
                parents[-1].key = event.value
            elif isinstance(event, yaml.ScalarEvent):
                yield tuple(parent.position for parent in parents[1:]), event.value
            parents[-1].nodes += isinstance(event, yaml.NodeEvent | yaml.CollectionEndEvent)
