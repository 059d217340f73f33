"""The batches in which the nodes of a running cluster are updated."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from types import MappingProxyType


@dataclass(frozen=True, slots=True)
class UpdateOrder:
    """The names of the nodes that are updated batch by batch; all others are changed at once."""

    batches: tuple[tuple[str, ...], ...] = ()
    _positions: Mapping[str, int] = field(default_factory=lambda: MappingProxyType({}))

    @classmethod
    def of(cls, batches: Sequence[Sequence[str]]) -> UpdateOrder:
        positions = {name: position for position, batch in enumerate(batches) for name in batch}
        return cls(tuple(map(tuple, batches)), MappingProxyType(positions))

    def __contains__(self, name: str) -> bool:
        return name in self._positions

    def previous_batch(self, name: str) -> tuple[str, ...]:
        """The batch before the one with this node."""
        position = self._positions[name]
        return self.batches[position - 1] if position else ()
