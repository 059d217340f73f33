"""Chooses where a machine gets a program from: a peer that has it, or else the operator."""

from __future__ import annotations

import asyncio
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

from core.agent.common.quantities import size_text
from core.engine.step import Report
from core.machines.artifacts import Program
from core.machines.facts import gather
from core.machines.ssh.connection import Connection
from core.machines.ssh.shared import Copies, Peers
from core.machines.state import Binary, DesiredState
from core.machines.transfer.fetching import PORT, End, Outcome, fetch
from core.machines.transfer.uploading import upload
from core.support.deadlines import awaiting_turn, moved, turn_at
from core.support.errors import Trouble

_SURVEY_TIMEOUT = 20.0

_MOST_UNREACHED = 2
"""A machine that cannot connect to this many peers tries no more: each attempt may wait for a firewall's silence."""

_MOST_FETCHES = 2
"""Fetches of one machine at a time; they share its SSH sessions with its other steps."""

_PROBLEMS: dict[Outcome, str] = {
    "no-listener": "{source} cannot offer {path}",
    "unreached": f"cannot reach {{source}} on port {PORT} to fetch programs",
    "bad-checksum": "the copy of {path} from {source} is incomplete or not the operator's, and was discarded",
}


@dataclass(frozen=True, slots=True)
class Delivery:
    """One program on its way to one machine; `rank` is its place in the queue for the uplink."""

    connection: Connection
    peers: Peers
    program: Program
    cache: Path
    rank: int
    report: Report

    async def run(self) -> None:
        """Install the program. While one machine gets it from the operator, the others wait to fetch it from there."""
        while not (await self._upload_if_needed() or await self._fetch()):
            moved()

    @property
    def _copies(self) -> Copies:
        return self.peers.copies[self.program.sha256]

    def _sources(self) -> list[str]:
        unreached = self.peers.unreached[self.connection.name]
        useless = {self.connection.name, *unreached, *self.peers.not_listening}
        return [name for name in self._copies.paths if name not in useless and len(unreached) < _MOST_UNREACHED]

    async def _upload_if_needed(self) -> bool:
        if self._sources():
            return False
        async with turn_at(self._copies.first):
            await self._survey()
            if self._sources():
                return False
            sent = await upload(self.connection, self.program, self.cache, self.rank)
            self._arrived(f"uploaded {self.program.path} ({size_text(sent)} on the line)")
        return True

    async def _survey(self) -> None:
        """Find the peers that have the program from an earlier run."""
        if not self._copies.is_surveyed:
            others = self.peers.addresses.keys() - self.peers.not_listening - {self.connection.name}
            await asyncio.gather(*map(self._ask, sorted(others)))
            self._copies.is_surveyed = True

    async def _ask(self, peer: str) -> None:
        path = self.program.path
        # A peer that does not answer is no source; its own steps report it.
        with suppress(Trouble, TimeoutError):
            async with asyncio.timeout(_SURVEY_TIMEOUT):
                facts = await gather(await self.connection.peer(peer), DesiredState(binaries=(Binary(path, "", ""),)))
            if path in facts.paths and facts.paths[path].sha256 == self.program.sha256:
                self._copies.paths[peer] = path

    async def _fetch(self) -> bool:
        if (source := await self._free_source()) is None:
            return False
        self.peers.sending[source] = self.connection.name
        try:
            outcome = await self._fetch_from(source)
            self._note(source, outcome)
        finally:
            del self.peers.sending[source]
            self.peers.notify()
        return outcome == "fetched"

    async def _free_source(self) -> str | None:
        """A source that serves nobody; as each copy makes another source, their number doubles."""
        with awaiting_turn():
            while sources := self._sources():
                free = [name for name in sources if name not in self.peers.sending]
                if free and list(self.peers.sending.values()).count(self.connection.name) < _MOST_FETCHES:
                    return free[-1]
                await self.peers.changed.wait()
        return None

    async def _fetch_from(self, source: str) -> Outcome:
        addresses, path = self.peers.addresses, self._copies.paths[source]
        target = End(self.connection, addresses[self.connection.name], self.program.path)
        try:
            connection = await self.connection.peer(source)
        except Trouble:
            # It was removed since.
            return "no-listener"
        return await fetch(End(connection, addresses[source], path), target, self.program)

    def _note(self, source: str, outcome: Outcome) -> None:
        match outcome:
            case "fetched":
                return self._arrived(f"fetched {self.program.path} from {source} ({size_text(self.program.size)})")
            case "no-listener":
                self.peers.not_listening.add(source)
            case "unreached":
                self.peers.unreached[self.connection.name].add(source)
            case "bad-checksum":
                del self._copies.paths[source]
        problem = _PROBLEMS[outcome].format(source=source, path=self.program.path)
        return self.report(f"{self.connection.name}: {problem}; trying another source", "warning")

    def _arrived(self, text: str) -> None:
        self._copies.paths[self.connection.name] = self.program.path
        self.peers.notify()
        self.report(f"{self.connection.name}: {text}")
        moved()
