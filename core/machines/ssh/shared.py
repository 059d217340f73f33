"""The state that a run's connections share: the uplink, and the programs that machines can fetch from each other."""

from __future__ import annotations

import asyncio
from collections import defaultdict
from collections.abc import AsyncGenerator, Callable
from contextlib import asynccontextmanager
from dataclasses import dataclass, field
from functools import partial

from core.agent.common.quantities import size_text
from core.machines.ssh.line_speed import LineSpeed
from core.support.deadlines import awaiting_turn

_UPLOADS = 2
"""The number of concurrent uploads.

One fills the uplink while the other begins or ends; more would delay the program that is needed first.
"""


@dataclass(eq=False, frozen=True, slots=True)
class _Waiting:
    rank: int
    size: int
    turn: asyncio.Event = field(default_factory=asyncio.Event)


class UploadQueue:
    """Gives uploads their turns, the lowest rank first, and `places` of them at a time."""

    def __init__(self, places: int = _UPLOADS) -> None:
        self._places = places
        self._uploads: list[_Waiting] = []

    @asynccontextmanager
    async def turn(self, size: int, rank: int = 0) -> AsyncGenerator[Callable[[], None], None]:
        """Wait for a turn to upload this many bytes, and yield a function that ends the turn early.

        The wait counts against no deadline.
        """
        upload = _Waiting(rank, size)
        self._uploads.append(upload)
        try:
            self._admit()
            with awaiting_turn():
                await upload.turn.wait()
            yield partial(self._release, upload)
        finally:
            self._release(upload)

    def _release(self, upload: _Waiting) -> None:
        if upload in self._uploads:
            self._uploads.remove(upload)
            self._admit()

    def describe_backlog(self) -> str:
        """A clause for the end of a message that says how much data waits for the uplink, or ""."""
        size = sum(upload.size for upload in self._waiting())
        return f"; {size_text(size)} more wait for the line" if size else ""

    def _waiting(self) -> list[_Waiting]:
        """The waiting uploads, by rank and then largest first.

        The checks of large files on their machines then overlap with the other uploads.
        """
        waiting = (upload for upload in self._uploads if not upload.turn.is_set())
        return sorted(waiting, key=lambda upload: (upload.rank, -upload.size))

    def _admit(self) -> None:
        waiting = self._waiting()
        for upload in waiting[: self._places - (len(self._uploads) - len(waiting))]:
            upload.turn.set()


@dataclass(slots=True)
class Copies:
    """The machines known to have one program, with its path on each; `first` is held while the first copy is sought."""

    paths: dict[str, str] = field(default_factory=dict)
    first: asyncio.Lock = field(default_factory=asyncio.Lock)
    is_surveyed: bool = False


@dataclass(slots=True)
class Peers:
    """Machines that may fetch programs from each other, with the addresses that they know each other by.

    `copies` are by digest, and `sending` has the target of each machine that serves one now. `not_listening`
    machines failed to serve, and `unreached` are those that each one could not connect to.
    """

    addresses: dict[str, str] = field(default_factory=dict)
    copies: defaultdict[str, Copies] = field(default_factory=lambda: defaultdict(Copies))
    sending: dict[str, str] = field(default_factory=dict)
    not_listening: set[str] = field(default_factory=set)
    unreached: defaultdict[str, set[str]] = field(default_factory=lambda: defaultdict(set))
    changed: asyncio.Event = field(default_factory=asyncio.Event)

    def notify(self) -> None:
        """Wake those who wait for a source."""
        self.changed.set()
        self.changed = asyncio.Event()


@dataclass(frozen=True, slots=True)
class Shared:
    """The state of all connections together; key exchanges and compression are limited, as they need processor time."""

    handshakes: asyncio.Semaphore = field(default_factory=lambda: asyncio.Semaphore(10))
    uplink: UploadQueue = field(default_factory=UploadQueue)
    speed: LineSpeed = field(default_factory=LineSpeed)
    compression: UploadQueue = field(default_factory=lambda: UploadQueue(1))
    groups: defaultdict[str, Peers] = field(default_factory=lambda: defaultdict(Peers))

    def peers_of(self, machine: str) -> Peers | None:
        """The group of a machine, None if it has none."""
        return next((peers for peers in self.groups.values() if machine in peers.addresses), None)
