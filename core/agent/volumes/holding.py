"""Holds volumes still for a backup to a file, in step with the other machines.

The program prints a state and waits until the operator's computer removes the lease, or stops touching it. With other
machines, the first states are `ready` and `held`. Then comes `copied` with the directories to read, or `frozen` if the
volumes themselves are to be read; and `released` only if what was read is the state of one moment.
"""

from __future__ import annotations

import json
import os
import signal
import sys
import time
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from core.agent.common.files import age_of
from core.agent.volumes.copier import catch_up
from core.agent.volumes.freezing import Freezer, find_consumers, locked
from core.agent.volumes.local_copy import LocalCopy
from core.agent.volumes.storage import NO_ROOM, RESERVE, Storage, discard, require_room, size_of
from core.agent.volumes.trees import require_unchanged

LEASE, COPIES = "/run/gondolier-hold", "/var/lib/gondolier-copies"
_LEASE_SECONDS = 60


@dataclass
class Hold:
    directories: Sequence[str]
    is_alone: bool
    freezer: Freezer
    lease: Path = Path(LEASE)
    copies: Path = Path(COPIES)
    reserve: float = RESERVE

    def run(self) -> None:
        with locked(self.lease.with_suffix(".copies")):
            try:
                self.copies.mkdir(0o700, exist_ok=True)
                self._hold()
            finally:
                self._discard()
                self.copies.rmdir()
                self.lease.unlink(missing_ok=True)
        print("released", flush=True)

    def _hold(self) -> None:
        copies = self._copy_early() if self._consumers() else []
        self._meet("ready")
        with self.freezer.holding(self._consumers):
            still = time.time_ns()
            copies = self._complete(copies, still)
            self._meet("held")
            if not copies:
                self._report("frozen")
                require_unchanged(self.directories, still)
                return
        for copy in copies:
            copy.finish()
        self._report(f"copied {json.dumps([str(copy.data) for copy in copies])}")

    def _consumers(self) -> set[str]:
        return {consumer for consumers in find_consumers(self.directories).values() for consumer in consumers}

    def _copy_early(self) -> list[LocalCopy]:
        self._discard()
        try:
            catch_up(copies := [*map(self._new_copy, self.directories)])
        except OSError as error:
            return self._without_copies(error)
        return copies

    def _new_copy(self, directory: str) -> LocalCopy:
        (storage := Storage.of(self.copies, directory, "copy")).create()
        require_room(storage.folder, size_of(directory), self.reserve)
        return LocalCopy(directory, storage.folder, self.reserve)

    def _complete(self, copies: list[LocalCopy], still: int) -> list[LocalCopy]:
        try:
            for copy in copies:
                copy.complete(still)
        except OSError as error:
            return self._without_copies(error)
        return copies

    def _without_copies(self, error: OSError) -> list[LocalCopy]:
        """Raises the error, unless it is the lack of room."""
        if error.errno not in NO_ROOM:
            raise error
        self._discard()
        return []

    def _discard(self) -> None:
        for entry in list(self.copies.iterdir()):
            discard(entry)

    def _meet(self, state: str) -> None:
        if not self.is_alone:
            self._report(state)

    def _report(self, state: str) -> None:
        self.lease.touch()
        print(state, flush=True)
        while age_of(self.lease) < _LEASE_SECONDS:
            time.sleep(0.02)
        if self.lease.exists():
            raise TimeoutError("the backup made no progress for a minute, so the volume's users run again")


def main(company: str, *directories: str) -> None:
    for number in (signal.SIGHUP, signal.SIGINT, signal.SIGTERM):
        signal.signal(number, _end)
    Hold([*map(os.path.realpath, directories)], company == "alone", Freezer()).run()


def _end(number: int, _: object) -> None:
    """End by an exception, which thaws the users; no further signal interrupts that."""
    for other in (signal.SIGHUP, signal.SIGINT, signal.SIGTERM):
        signal.signal(other, signal.SIG_IGN)
    sys.exit(128 + number)
