"""What an operator may expect of the canaries, after all that happened and was announced."""

from __future__ import annotations

import itertools
from collections.abc import Collection, Iterable, Mapping

from tests.simulator.histories.canaries import CANARIES, SECRET, Canary

EMPTY = ""

Expected = Mapping[Canary, frozenset[str]]
"""The values that each canary may have: several after a killed restore, and `EMPTY` once its loss was announced."""


class Model:
    """`struck` are the canaries whose disk was lost; `saved` is what each snapshot or backup holds, by its name."""

    def __init__(self) -> None:
        self.expected: dict[Canary, frozenset[str]] = dict.fromkeys(CANARIES, frozenset({EMPTY}))
        self.struck: set[Canary] = set()
        self.saved: dict[str, Expected] = {}
        self._packed: set[str] = set()
        self._written = 0
        self._ever = dict(self.expected)

    def new_values(self, canaries: Iterable[Canary]) -> dict[Canary, str]:
        """A value for each canary that none has had."""
        self._written += 1
        return {canary: f"canary-{canary.name}-{self._written}." for canary in canaries}

    def written(self, values: Mapping[Canary, str]) -> None:
        """These canaries have exactly these values now."""
        self.expected |= {canary: frozenset({value}) for canary, value in values.items()}
        self._ever |= {canary: self._ever[canary] | {value} for canary, value in values.items()}
        self.struck -= values.keys()

    def announced(self, canaries: Iterable[Canary]) -> None:
        """The operator was told that these canaries are lost."""
        self.allow(dict.fromkeys(canaries, frozenset({EMPTY})))

    def allow(self, values: Expected) -> None:
        """The canaries may have these values, too."""
        self.expected |= {canary: self.expected[canary] | more for canary, more in values.items()}

    def writes_given_up(self, canaries: Iterable[Canary]) -> None:
        """The operator has accepted that these canaries go back to an earlier value."""
        self.allow({canary: self._ever[canary] for canary in canaries})

    def save(self, name: str, canaries: Iterable[Canary]) -> None:
        """A file has what these canaries have now, unless it is known already."""
        values = {canary: self.expected[canary] | ({EMPTY} if canary in self.struck else set()) for canary in canaries}
        self.saved.setdefault(name, values)

    def save_by_machines(self, name: str, canaries: Iterable[Canary]) -> None:
        """Like `save`; but what no machine has now may come from any earlier backup, also from an unasked one."""
        self.save(name, canaries)
        gaps = {canary: self._ever[canary] for canary, values in self.saved[name].items() if EMPTY in values}
        self.saved[name] = {**self.saved[name], **gaps}
        self._packed.add(name)

    def unpacked(self, name: str, new_snapshots: Collection[str]) -> None:
        """The snapshot in a machine's backup comes into the home with its first restore, before the one for undoing."""
        if new_snapshots and name in self._packed:
            self._packed.remove(name)
            self.saved[min(new_snapshots)] = {SECRET: self.saved[name][SECRET]}

    def restored(self, name: str, omitted: Collection[Canary]) -> None:
        """The canaries in a file have gone back to it, except those whose component is not deployed.

        An empty host path is in no backup, so it keeps what it has now.
        """
        restored = {
            canary: values | (self.expected[canary] if canary.host_path and EMPTY in values else set())
            for canary, values in self.saved[name].items()
            if canary not in omitted
        }
        self.expected |= restored
        self.struck -= restored.keys()


def named_in(names: Iterable[str]) -> set[Canary]:
    """The canaries that are lost with the losses of these names; host paths only with their whole component."""
    pairs = itertools.product(CANARIES, names)
    return {canary for canary, name in pairs if f"{canary.name}/".startswith(f"{name}/")}
