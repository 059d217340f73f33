"""How long the end of a run waits for each way, and what it then says about those that do not answer; no I/O."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field
from typing import NamedTuple

from core.environment.costs.way import Port, Reply, Way, port_names

OWED_SECONDS, CHANGED_SECONDS, OTHER_SECONDS = 300.0, 30.0, 5.0
"""The patience with what answered before the run, with what it has published or changed, and with neighbours."""

_RECENT_SECONDS = 10.0

_IN_A_ROW = 3
"""Answers that settle a way; a gateway alternates between replicas, of which one may still be gone."""


@dataclass(slots=True)
class Awaited:
    """A way at the end of a run. It is `owed` if visitors were served there before, and `from_here` if we were."""

    patience: float
    owed: bool = False
    from_here: bool = False
    streak: int = 0
    served_at: float | None = None
    served_since: float = 0.0
    only_there: bool = False
    error: str = ""

    @property
    def is_settled(self) -> bool:
        return self.streak >= _IN_A_ROW

    def note(self, elapsed: float, here: Reply | None, there: Reply | None) -> None:
        """Take the replies that this computer and the machine have got in one round, as far as they have asked."""
        replies = [reply for reply in (there, here) if reply is not None]
        is_served = any(reply.served for reply in replies)
        self.served_since = elapsed if is_served and not self.has_answered(elapsed) else self.served_since
        self.only_there = is_served and self.from_here and not (here and here.served)
        self.streak = self.streak + 1 if is_served and not self.only_there else 0
        self.served_at = elapsed if is_served else self.served_at
        self.error = next((reply.text for reply in replies if not reply.served), self.error)

    def is_pending(self, elapsed: float) -> bool:
        """What answers now and then, or cannot be asked, is not worth the whole wait."""
        is_silent = bool(self.error) and not self.has_answered(elapsed)
        end = self.patience if is_silent else self.served_since + min(self.patience, CHANGED_SECONDS)
        return not self.is_settled and elapsed < end

    def has_answered(self, elapsed: float) -> bool:
        return self.is_settled or (self.served_at is not None and elapsed - self.served_at <= _RECENT_SECONDS)


class Complaint(NamedTuple):
    """A sentence about a port; if it `is_lost`, the run has failed."""

    port: Port
    text: str
    is_lost: bool


@dataclass(slots=True)
class Wait:
    """The wait for all ways; `elapsed` is its duration in seconds."""

    ways: dict[Way, Awaited] = field(default_factory=dict)
    elapsed: float = 0.0

    @property
    def pending(self) -> list[Way]:
        return [way for way, awaited in self.ways.items() if awaited.is_pending(self.elapsed)]

    @property
    def settled(self) -> list[Way]:
        return [way for way, awaited in self.ways.items() if awaited.is_settled]

    @property
    def unanswered(self) -> list[Way]:
        """The ways that have failed, and have not answered steadily since."""
        return [way for way, awaited in self.ways.items() if not awaited.streak or self._is_unsteady(awaited)]

    def _is_unsteady(self, awaited: Awaited) -> bool:
        return bool(awaited.error) and not awaited.is_settled

    def names(self, ways: Collection[Way]) -> list[str]:
        names = port_names(way.port for way in self.ways)
        return list(dict.fromkeys(names[way.port] for way in ways))

    def complaints(self, causes: Mapping[Port, str]) -> list[Complaint]:
        """One for each port that does not answer on all of its ways."""
        by_port: dict[Port, list[Way]] = {}
        for way in self.unanswered:
            by_port.setdefault(way.port, []).append(way)
        return [self._complaint(ways, causes.get(port, "")) for port, ways in by_port.items()]

    def _complaint(self, ways: Sequence[Way], cause: str) -> Complaint:
        silent = [way for way in ways if self.ways[way].error and not self.ways[way].has_answered(self.elapsed)]
        is_lost, shown = any(self.ways[way].owed for way in silent), silent or ways
        awaited, machines = self.ways[shown[0]], ", ".join(way.machine for way in shown)
        if silent:
            what = f"{'no longer answers' if is_lost else 'does not answer'} at {machines}: {cause or awaited.error}"
        elif awaited.only_there:
            what = f"answers on {machines}, but no longer from this computer: {awaited.error}"
        elif awaited.error:
            what = f"answers only some requests at {machines}: {cause or awaited.error}"
        else:
            what = f"could not be asked on {machines}, so it is unknown whether it answers"
        return Complaint(ways[0].port, f"{self.names(ways)[0]} {what}", is_lost)
