"""Lets the machines with replicas of one database freeze them at the same moment.

A replica that was saved later than its primary could not follow that after a restore. So each machine notes its stage
in a ConfigMap, freezes only when the others are `ready`, and thaws only when they are `held`.
"""

from __future__ import annotations

import json
import time
from collections.abc import Callable, Collection, Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field

from core.agent.backups.settings import BARRIER
from core.agent.common.kubernetes import Api

_COPYING, _READY, _HELD, _ENDED = range(4)
_PATIENCE = {_COPYING: 30.0, _READY: 900.0, _HELD: 10.0}
"""The seconds for which others are awaited at each stage. Only in the last wait, applications are frozen."""


@dataclass
class Barrier:
    """A machine's part in the backup of `moment`. `sets` are the StatefulSets and custom resources with data on it.

    A machine that is dead, late or cut off from the API holds nobody up for long; it is then among the `missed`.
    """

    connect: Callable[[], Api]
    machine: str
    machines: Collection[str]
    moment: int
    sets: Collection[str]
    missed: set[str] = field(default_factory=set)
    _stages: dict[str, int] = field(default_factory=dict)
    _peers: set[str] = field(default_factory=set)

    @contextmanager
    def joined(self) -> Iterator[None]:
        """For all of an attempt. Also a machine without replicas says so, lest the others wait for it."""
        self._note(_COPYING)
        self._read()
        # They were frozen before this attempt began.
        self.missed |= {name for name in self._peers if self._stages[name] > _READY}
        try:
            yield
        finally:
            self._note(_ENDED)

    def await_ready(self) -> None:
        """Before freezing: wait until the machines with replicas of the same sets have their early copies."""
        self._note(_READY)
        self._await(set(self.machines) - {self.machine}, _COPYING)
        self._await(self._peers, _READY)

    @contextmanager
    def held(self) -> Iterator[None]:
        """While frozen: the block ends only when those machines are frozen, too."""
        self._note(_HELD)
        yield
        self._await(self._peers, _HELD)

    def _await(self, machines: set[str], stage: int) -> None:
        end = time.monotonic() + _PATIENCE[stage]
        while late := {name for name in machines - self.missed if self._stages.get(name, -1) < stage}:
            if time.monotonic() > end:
                self.missed |= late
                return
            time.sleep(0.05 if stage == _HELD else 0.2)
            self._read()

    def _note(self, stage: int) -> None:
        with suppress(OSError):
            self.connect().patch(BARRIER, {"data": {self.machine: json.dumps([self.moment, stage, [*self.sets]])}})

    def _read(self) -> None:
        with suppress(OSError, ValueError):
            for name, note in self.connect().get(BARRIER).get("data", {}).items():
                moment, stage, sets = json.loads(note)
                if moment == self.moment and name != self.machine:
                    self._stages[name] = stage
                    self._peers.update([name] if set(sets) & set(self.sets) else [])
