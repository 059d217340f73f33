"""Writes to a component's repository, which its machines share: creates it, and deals with their locks."""

from __future__ import annotations

import os
import time
from collections.abc import Callable, Sequence

from core.agent.backups.parts import Counts, Part, encode_tag
from core.agent.backups.restic import LOCKED, NO_REPOSITORY, Restic, ResticError
from core.agent.backups.settings import BackupSettings
from core.agent.common.records import JSON

_TURN = 60
_STALL, _STALL_WHILE_FROZEN, _PRUNE_SECONDS = 1800, 300, 6 * 3600


class Writer:
    def __init__(self, settings: BackupSettings, restic: Restic) -> None:
        self._settings, self.restic = settings, restic

    def write(self, part: Part, counts: Counts | None, arguments: Sequence[str]) -> JSON:
        """The summary of a new snapshot. As a rule, restic is run once: each start costs half a second."""
        arguments = [*self._label(part, counts), *arguments]
        try:
            return self.restic.backup(arguments, lambda: None, _STALL)
        except ResticError as error:
            if error.code not in (NO_REPOSITORY, LOCKED):
                raise
        self.prepare()
        return self.restic.backup(["--retry-lock=15m", *arguments], lambda: None, _STALL)

    def write_frozen(self, part: Part, counts: Counts, arguments: Sequence[str], check: Callable[[], None]) -> JSON:
        """The same with little patience, while applications wait."""
        arguments = ["--retry-lock=30s", *self._label(part, counts), *arguments]
        return self.restic.backup(arguments, check, _STALL_WHILE_FROZEN)

    def _label(self, part: Part, counts: Counts | None) -> list[str]:
        return [f"--host={self._settings.machine}", f"--tag={encode_tag(part, counts)}"]

    def prepare(self) -> None:
        """Make sure that the store answers and has the repository, and remove stale locks if it allows that."""
        while not self._exists():
            if seconds := self._time_to_create():
                self._create(seconds)
                return
            time.sleep(3)

    def _exists(self) -> bool:
        try:
            self._unlock()
        except ResticError as error:
            if error.code == NO_REPOSITORY:
                return False
            if "<lock/" not in str(error) and "Access Denied" not in str(error):
                raise
            self.restic.run("cat", "config", "--no-lock")
        return True

    def _unlock(self) -> None:
        """Remove this machine's locks, and those of others that were not renewed for half an hour.

        restic sends SIGHUP to the process that a lock of this host names (internal/restic/lock_unix.go), which after a
        reboot is any. In a namespace of its own it finds none, and rightly: nothing else takes a lock here.
        """
        self.restic.run("unlock", prefix=() if os.geteuid() else ("unshare", "--pid", "--fork", "--kill-child"))

    def _time_to_create(self) -> float:
        """The seconds for which only this machine may create the repository; 0 unless its turn has just begun.

        Two `restic init` at once would leave two master keys, and a repository that does not open.
        """
        machines = sorted({self._settings.machine, *self._settings.machines})
        turn, elapsed = divmod(time.time(), _TURN)
        if len(machines) == 1:
            return 2 * _TURN
        is_mine = machines[int(turn) % len(machines)] == self._settings.machine and elapsed < _TURN / 3
        # The end of a turn is left free, for clocks that differ.
        return _TURN * 5 / 6 - elapsed if is_mine else 0

    def _create(self, seconds: float) -> None:
        try:
            self.restic.run("init", seconds=seconds)
        except ResticError as error:
            if "already contains" in str(error):
                raise ResticError(f"{error}, but no file `config`; move its folder away") from error
            if "already initialized" not in str(error) and "already exists" not in str(error):
                raise

    def forget(self, snapshots: Sequence[str], *, prune: bool) -> None:
        """Delete snapshots, and with `prune` the data that none needs. Raises with `LOCKED` while others write."""
        for command in [("forget", *snapshots)] * bool(snapshots) + [("prune",)] * prune:
            try:
                self.restic.run(*command, seconds=_PRUNE_SECONDS)
            except ResticError as error:
                if error.code != LOCKED:
                    raise
                self._unlock()
                self.restic.run(*command, seconds=_PRUNE_SECONDS)
        # `forget` only warns of a snapshot that it cannot remove (cmd/restic/cmd_forget.go).
        if snapshots and {part.id for part, _ in self.restic.snapshots()} & set(snapshots):
            raise ResticError("the store does not delete snapshots")
