"""How long the end of a run waits for each target, and what it then says about those that do not answer; no I/O."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field
from typing import NamedTuple

from core.environment.downtime.targets import PublishedPort, Reply, Target, port_names

RECOVERY_SECONDS, CHANGED_SECONDS, OTHER_SECONDS = 300.0, 30.0, 5.0
"""The patience with what answered before the run, with what it has published or changed, and with neighbours."""

_RECENT_SECONDS = 10.0

_IN_A_ROW = 3
"""Answers that settle a target; a gateway alternates between replicas, of which one may still be gone."""


@dataclass(slots=True)
class TargetState:
    """A target at the end of a run. `served_before` is about visitors, `seen_outside` about this computer."""

    patience: float
    served_before: bool = False
    seen_outside: bool = False
    streak: int = 0
    served_at: float | None = None
    served_since: float = 0.0
    only_on_machine: bool = False
    error: str = ""

    @property
    def is_settled(self) -> bool:
        return self.streak >= _IN_A_ROW

    def note(self, elapsed: float, from_outside: Reply | None, from_machine: Reply | None) -> None:
        """Take the replies that this computer and the machine have got in one round, as far as they have asked."""
        replies = [reply for reply in (from_machine, from_outside) if reply is not None]
        is_served = any(reply.served for reply in replies)
        self.served_since = elapsed if is_served and not self.has_answered(elapsed) else self.served_since
        self.only_on_machine = is_served and self.seen_outside and not (from_outside and from_outside.served)
        self.streak = self.streak + 1 if is_served and not self.only_on_machine else 0
        self.served_at = elapsed if is_served else self.served_at
        self.error = next((reply.text for reply in replies if not reply.served), self.error)

    def is_pending(self, elapsed: float) -> bool:
        """What answers now and then, or cannot be asked, is not worth the whole wait."""
        is_silent = bool(self.error) and not self.has_answered(elapsed)
        end = self.patience if is_silent else self.served_since + min(self.patience, CHANGED_SECONDS)
        return not self.is_settled and elapsed < end

    def has_answered(self, elapsed: float) -> bool:
        return self.is_settled or (self.served_at is not None and elapsed - self.served_at <= _RECENT_SECONDS)


class PortProblem(NamedTuple):
    """A sentence about a port; if it `is_lost`, the run has failed."""

    port: PublishedPort
    text: str
    is_lost: bool


@dataclass(slots=True)
class FinalWait:
    """The wait for all targets; `elapsed` is its duration in seconds."""

    targets: dict[Target, TargetState] = field(default_factory=dict)
    elapsed: float = 0.0

    @property
    def pending(self) -> list[Target]:
        return [target for target, awaited in self.targets.items() if awaited.is_pending(self.elapsed)]

    @property
    def settled(self) -> list[Target]:
        return [target for target, awaited in self.targets.items() if awaited.is_settled]

    @property
    def unanswered(self) -> list[Target]:
        """The targets that have failed, and have not answered steadily since."""
        return [target for target, awaited in self.targets.items() if not awaited.streak or self._is_unsteady(awaited)]

    def _is_unsteady(self, awaited: TargetState) -> bool:
        return bool(awaited.error) and not awaited.is_settled

    def names(self, targets: Collection[Target]) -> list[str]:
        names = port_names(target.port for target in self.targets)
        return list(dict.fromkeys(names[target.port] for target in targets))

    def problems(self, causes: Mapping[PublishedPort, str]) -> list[PortProblem]:
        """One for each port that does not answer at all of its targets."""
        by_port: dict[PublishedPort, list[Target]] = {}
        for target in self.unanswered:
            by_port.setdefault(target.port, []).append(target)
        return [self._problem(targets, causes.get(port, "")) for port, targets in by_port.items()]

    def _problem(self, targets: Sequence[Target], cause: str) -> PortProblem:
        silent = [
            target
            for target in targets
            if self.targets[target].error and not self.targets[target].has_answered(self.elapsed)
        ]
        is_lost, shown = any(self.targets[target].served_before for target in silent), silent or targets
        awaited, machines = self.targets[shown[0]], ", ".join(target.machine for target in shown)
        if silent:
            what = f"{'no longer answers' if is_lost else 'does not answer'} at {machines}: {cause or awaited.error}"
        elif awaited.only_on_machine:
            what = f"answers on {machines}, but no longer from this computer: {awaited.error}"
        elif awaited.error:
            what = f"answers only some requests at {machines}: {cause or awaited.error}"
        else:
            what = f"could not be asked on {machines}, so it is unknown whether it answers"
        return PortProblem(targets[0].port, f"{self.names(targets)[0]} {what}", is_lost)
