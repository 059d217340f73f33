"""A table of commands that imports each one when it is first used."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, MutableMapping
from importlib import import_module

import click


class CommandTable(MutableMapping[str, click.Command]):
    """Commands by name; `places` says where each is defined, as "MODULE:FUNCTION"."""

    def __init__(self, places: Mapping[str, str]) -> None:
        self.entries: dict[str, str | click.Command] = dict(places)

    def __getitem__(self, name: str) -> click.Command:
        entry = self.entries[name]
        if isinstance(entry, click.Command):
            return entry
        module, _, function = entry.partition(":")
        command: click.Command = getattr(import_module(module), function)
        return command

    def __setitem__(self, name: str, command: click.Command) -> None:
        self.entries[name] = command

    def __delitem__(self, name: str) -> None:
        del self.entries[name]

    def __iter__(self) -> Iterator[str]:
        return iter(self.entries)

    def __len__(self) -> int:
        return len(self.entries)
