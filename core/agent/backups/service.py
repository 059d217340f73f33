"""Decides when a machine saves, deletes old backups and rehearses, and keeps its status. It does no I/O itself."""

from __future__ import annotations

import hashlib
import math
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field, replace
from typing import Any, Protocol

from core.agent.backups.parts import Part, backup_at, expired
from core.agent.backups.restic import LOCKED
from core.agent.backups.settings import NAME, REQUEST, RUN_MARK, RUN_MARK_SECONDS, STATUS, BackupSettings, is_exempt
from core.agent.backups.status import BackupStatus, clock, decode_status, encode_status
from core.agent.common.cron import parse_schedule
from core.agent.rehearsals.result import Rehearsal

_MINUTE, _HOUR, _DAY = 60, 3600, 86400
_KILLS = 3
_FIRST_DELAY, _LONGEST_DELAY, _PUBLISHING = 10, 600, 180


class Postponed(Exception):
    """A run has begun, which may be about to replace the data."""


@dataclass
class Outcome:
    """The names of the volumes that were saved, and of those among them that had no room for a shadow.

    `failures` are sentences. `omitted` is as in a `BackupStatus`. Replicas were frozen without the `missed` machines.
    """

    volumes: list[str] = field(default_factory=list)
    omitted: dict[str, str] = field(default_factory=dict)
    failures: list[str] = field(default_factory=list)
    in_place: list[str] = field(default_factory=list)
    missed: list[str] = field(default_factory=list)


class SavingMachine(Protocol):
    """What fails raises `OSError`."""

    def now(self) -> float: ...

    def read(self, path: str) -> str:
        """A file's text; empty if there is none."""

    def age(self, path: str) -> float:
        """The seconds since a file was touched; infinite if there is none."""

    def write(self, path: str, text: str) -> None:
        """Replace a file at once; everybody may read it."""

    def remove(self, path: str) -> None: ...

    def log(self, line: str) -> None: ...

    def publish(self, status: str) -> None:
        """Annotate the machine's Node, if it has one."""

    def prepare(self) -> None:
        """Make sure that the repository can be used, and remove stale locks."""

    def save(self, time: int, is_disturbed: Callable[[], bool]) -> Outcome:
        """Write the machine's parts of a backup. Raises `Postponed` if `is_disturbed` after a volume was read."""

    def snapshots(self) -> list[tuple[Part, bool]]:
        """All parts in the repository, and whether each is complete."""

    def forget(self, snapshots: Sequence[str], *, prune: bool) -> None:
        """Delete these parts; with `prune`, free their space."""

    def rehearse(self) -> list[Rehearsal]: ...


class BackupService:
    pause = 1.0

    def __init__(self, settings: BackupSettings, machine: SavingMachine) -> None:
        self._settings, self._machine = settings, machine
        self._schedule = parse_schedule(settings.schedule) if settings.schedule else None
        self._rehearsals = parse_schedule(settings.rehearse) if settings.rehearse else None
        place = hashlib.sha256(f"{settings.identity} {settings.repository.url}".encode()).hexdigest()[:12]
        stored, now = decode_status(machine.read(STATUS)), machine.now()
        self.status = stored if stored and stored.repository == place else BackupStatus(repository=place, rehearsed=now)
        if not settings.rehearse:
            # Nothing would ever replace a failed one.
            self.status = replace(self.status, rehearsals=())
        self._is_in_doubt = self.status.running or bool(self.status.failure)
        self._failures, self._failing, self._retry, self._published = 0, 0, 0.0, -math.inf
        self._tidy, self._refusals = math.inf, 0
        # The schedule may have changed, or the clock.
        due = self._next(now) if self.status.due > now + _MINUTE else self.status.due
        rehearsals, kills = self.status.rehearsals if self._rehearsals else (), self.status.kills + self.status.running
        self._update(due=due, running=False, rehearsals=rehearsals, kills=kills)

    def tick(self) -> None:
        """Do what is due; what fails stays due."""
        if (request := self._machine.read(REQUEST).strip()).isdecimal():
            self._serve(request)
        elif not self._is_disturbed():
            self._follow_schedule(self._machine.now())
        if abs(self._machine.now() - self._published) > _PUBLISHING:
            self._publish()

    def _serve(self, request: str) -> None:
        """Who asks holds the environment's lock, so the mark of a run is its own."""
        self._attempt(int(request), requested=True)
        if self._machine.read(REQUEST).strip() == request:
            self._machine.remove(REQUEST)

    def _follow_schedule(self, now: float) -> None:
        if not self.status.due and self._schedule:
            # A deployment ends on all machines at once, so they agree on the time of the first backup.
            self._update(due=math.ceil(now / _MINUTE) * _MINUTE)
        # Times that were missed are made up for by one backup.
        time = int(max(self.status.due, self._schedule.previous(now) if self._schedule else 0))
        if 0 < self.status.due <= now and (now >= self._retry or time != self._failing):
            self._attempt(time)
        if now >= self._tidy:
            self._delete_expired()
        if self._rehearsals and self._rehearsals.previous(now) > self.status.rehearsed and not self._is_disturbed():
            self._rehearse()

    def _attempt(self, time: int, *, requested: bool = False) -> None:
        due, done = min(self.status.due or time, time), {"kills": 0} | ({"requested": time} if requested else {})
        if self.status.kills >= _KILLS:
            # Such as for want of memory. Else it would freeze the applications at every restart, and never say why.
            self._fail(time, f"{NAME} ended {_KILLS} times during it; see its log", _LONGEST_DELAY, done | {"due": due})
            self._retry += _LONGEST_DELAY
            return
        self._update(running=True, due=due)
        try:
            if self._is_in_doubt:
                # No application is frozen again while the store is away.
                self._machine.prepare()
            if requested or not self._leaves_it_to_schedule(time):
                self._conclude(time, self._machine.save(time, lambda: not requested and self._is_disturbed()), done)
        except Postponed:
            self._update(running=False)
        except OSError as error:
            self._fail(time, str(error), _LONGEST_DELAY, done)

    def _leaves_it_to_schedule(self, time: int) -> bool:
        """A new machine adds no backup of its own to earlier ones: it may be empty, and would make the newest."""
        if self.status.saved or self.status.requested or not self._schedule or self._schedule.previous(time) == time:
            return False
        parts = [part for part, is_complete in self._own_snapshots() if is_complete]
        if all(part.time > time - 2 * _MINUTE for part in parts):
            return False
        own = [part for part in backup_at(parts, time) if part.machine == self._settings.machine]
        volumes = {volume.name: part.time for part in own for volume in part.volumes}
        saved = max((part.time for part in parts if part.machine == self._settings.machine), default=0)
        self._update(saved=saved, volumes=volumes, due=self._next(time), running=False, failure="")
        return True

    def _conclude(self, time: int, outcome: Outcome, done: dict[str, int]) -> None:
        volumes = {name: moment for name, moment in self.status.volumes.items() if name in outcome.omitted}
        changes = done | {"volumes": volumes | dict.fromkeys(outcome.volumes, time), "omitted": outcome.omitted}
        self._tidy = 0
        for name in outcome.in_place:
            self._machine.log(f"{name} has no room for a copy, so its users were frozen until its changes were sent")
        if outcome.missed:
            self._machine.log(f"replicas were saved without waiting any longer for {', '.join(outcome.missed)}")
        if outcome.failures:
            # Each attempt freezes the other volumes' applications again, so the delay has no limit.
            self._fail(time, "; ".join(outcome.failures[:3]), math.inf, changes)
            return
        self._machine.log(f"saved the backup of {clock(time)}")
        self._failures, self._retry, self._is_in_doubt = 0, 0, False
        due = self._next(min(time, self._machine.now()))
        self._update(saved=max(time, self.status.saved), due=due, running=False, failure="", **changes)

    def _fail(self, time: int, reason: str, longest: float, changes: dict[str, Any]) -> None:
        self._machine.log(f"the backup of {clock(time)} failed: {reason}")
        self._failures = self._failures + 1 if time == self._failing else 0
        now = self._machine.now()
        self._retry = now + min(_FIRST_DELAY * 2 ** min(self._failures, 20), longest)
        self._failing, self._is_in_doubt = time, True
        self._update(running=False, failure=reason, failed=now, **changes)

    def _delete_expired(self) -> None:
        now, self._tidy = self._machine.now(), math.inf
        # Pruning rewrites data that a restore may be reading, and may cost downloads.
        prune = now - self.status.pruned > _DAY - _HOUR
        try:
            if surplus := self._surplus(now):
                self._machine.forget(surplus, prune=prune)
            self._refusals = 0
            self._update(retention="", pruned=now if surplus and prune else self.status.pruned)
        except OSError as error:
            self._refusals, self._is_in_doubt = self._refusals + 1, True
            is_busy = getattr(error, "code", 0) == LOCKED and self._refusals < 12
            self._tidy = now + _LONGEST_DELAY if is_busy else math.inf
            self._machine.log(f"old backups were not deleted: {error}")
            self._update(retention=self.status.retention if is_busy else str(error))

    def _surplus(self, now: float) -> list[str]:
        """An incomplete part of another machine may be the parent of the one that it is writing."""
        snapshots, settings = self._own_snapshots(), self._settings
        old = expired([part for part, is_complete in snapshots if is_complete], settings.keep, settings.days)
        failed = [part for part, is_complete in snapshots if not is_complete]
        old += [part for part in failed if part.machine == settings.machine or now - part.read > _DAY]
        return [part.id for part in old]

    def _own_snapshots(self) -> list[tuple[Part, bool]]:
        own = (self._settings.identity, self._settings.component)
        return [pair for pair in self._machine.snapshots() if (pair[0].identity, pair[0].component) == own]

    def _rehearse(self) -> None:
        """It is noted first: one that gets the service killed is not tried again and again."""
        self._update(rehearsed=(now := self._machine.now()))
        try:
            rehearsals = self._machine.rehearse()
        except OSError as error:
            rehearsals = [Rehearsal("the applications", self.status.saved, now, str(error))]
        self._update(rehearsals=tuple(rehearsals))

    def _next(self, after: float) -> int:
        return self._schedule.next(after) if self._schedule else 0

    def _is_disturbed(self) -> bool:
        return abs(self._machine.age(RUN_MARK)) < RUN_MARK_SECONDS

    def _update(self, **changes: Any) -> None:
        status, settings = replace(self.status, **changes), self._settings
        lacking = (
            name for name in status.omitted if not is_exempt(f"{settings.component}/{name}", settings.exemptions)
        )
        self.status = replace(status, lacking=tuple(lacking))
        try:
            self._machine.write(STATUS, encode_status(self.status))
        except OSError as error:
            self._machine.log(f"the status cannot be written: {error}")
        self._publish()

    def _publish(self) -> None:
        """It is repeated, since a restore of etcd takes the annotation back; the API ignores what changes nothing."""
        self._published = self._machine.now()
        try:
            self._machine.publish(encode_status(self.status))
        except OSError as error:
            self._published -= _PUBLISHING - 20
            self._machine.log(f"the status cannot be published: {error}")
