"""Steady requests to the ports that answer, beside a run."""

from __future__ import annotations

import asyncio
import time
from collections import deque
from collections.abc import Collection, Sequence

from core.engine.cost import Cost
from core.engine.step import Report
from core.environment.costs.activity import Activity, doing
from core.environment.costs.lookout import Lookout, Replies
from core.environment.costs.tally import Tally
from core.environment.costs.way import Port, Way, port_names

TIMEOUT = 5.0
"""Seconds after which a request has failed."""

_INTERVAL, _SSH_INTERVAL = 0.2, 1.0
_MOST_PER_SECOND = 40
_ANNOUNCED_SECONDS = 1.0
_MOST_ANNOUNCEMENTS = 40


def interval_for(ports: int) -> float:
    """The seconds between two requests to each of so many ports."""
    return max(_INTERVAL, ports / _MOST_PER_SECOND)


class Sampler:
    """Sends each port a request at a steady rate, whether or not the last one has ended.

    The ways in `from_here` are asked from this computer, the others from their machines. Replies are counted in the
    order of their requests; those that need SSH queue apart, because a machine that is away holds them up.
    """

    def __init__(self, lookout: Lookout, report: Report) -> None:
        self._lookout, self._report = lookout, report
        self.tallies: dict[Port, Tally] = {}
        self.from_here: set[Way] = set()
        self.activities: list[Activity] = []
        self._rounds: dict[bool, deque[tuple[float, asyncio.Task[Replies]]]] = {False: deque(), True: deque()}
        self._announced: dict[Port, float] = {}
        self._announcements = 0

    @property
    def costs(self) -> list[Cost]:
        names = port_names(self.tallies)
        return [cost for port, tally in self.tallies.items() if (cost := tally.cost(names[port])).requests]

    def include(self, ways: Collection[Way]) -> None:
        """Measure on these ways, which have answered."""
        for way in ways:
            if way not in (tally := self.tallies.setdefault(way.port, Tally(way))).ways:
                tally.ways.append(way)

    def keep(self, wanted: Sequence[Way]) -> None:
        """Leave out the gateways that others have relieved."""
        for port, tally in self.tallies.items():
            tally.keep([way for way in wanted if way.port == port])

    def forget(self, ports: Collection[Port]) -> None:
        """Leave out ports that are removed on purpose."""
        self.tallies = {port: tally for port, tally in self.tallies.items() if port not in ports}

    async def run(self) -> None:
        """Measure until cancelled. Each call over SSH starts Python, so these are fewer.

        So are those to a slow port: an application goes on with requests that were given up, until its memory is full.
        """
        last_full = -_SSH_INTERVAL
        while True:
            self._count_ended()
            now = time.monotonic()
            is_full = now - last_full >= _SSH_INTERVAL
            due = [tally for tally in self.tallies.values() if is_full or not tally.is_slow]
            self._send(now, due, over_ssh=False)
            if is_full:
                last_full = now
                self._send(now, due, over_ssh=True)
            await asyncio.sleep(interval_for(len(self.tallies)))

    async def finish(self, patience: float) -> None:
        """Count the requests that end within so many seconds."""
        if tasks := [task for rounds in self._rounds.values() for _, task in rounds]:
            await asyncio.wait(tasks, timeout=patience)
        self._count_ended()

    def drop_requests(self) -> None:
        for rounds in self._rounds.values():
            while rounds:
                rounds.pop()[1].cancel()

    def _send(self, now: float, due: Sequence[Tally], *, over_ssh: bool) -> None:
        if ways := [tally.next_way() for tally in due if self._needs_ssh(tally) == over_ssh]:
            self._rounds[over_ssh].append((now, asyncio.create_task(self._ask(ways))))

    def _needs_ssh(self, tally: Tally) -> bool:
        return any(way.ends_at_gateway or way not in self.from_here for way in tally.ways)

    async def _ask(self, ways: Sequence[Way]) -> Replies:
        """An answer that had to wait for its machine's return says nothing about the time of the request."""
        began, inside = time.monotonic(), [way for way in ways if way not in self.from_here]
        here, there = await asyncio.gather(
            self._lookout.ask_here([way for way in ways if way not in inside], TIMEOUT, beside_steps=True),
            self._lookout.ask_there(inside, TIMEOUT, beside_steps=True),
        )
        is_late = time.monotonic() - began > TIMEOUT + _SSH_INTERVAL
        return here | {way: reply for way, reply in there.items() if not (is_late and reply.served)}

    def _count_ended(self) -> None:
        for rounds in self._rounds.values():
            while rounds and rounds[0][1].done():
                sent, task = rounds.popleft()
                self._count(sent, task.result())

    def _count(self, sent: float, replies: Replies) -> None:
        for way, reply in replies.items():
            if tally := self.tallies.get(way.port):
                tally.add(way, sent, reply, "" if reply.served else doing(self.activities, way, sent + _INTERVAL))
                self._announce(way.port, tally)

    def _announce(self, port: Port, tally: Tally) -> None:
        """Report when a port has gone and when it is back, for those who see only lines."""
        if port in self._announced and not tally.is_away:
            seconds = tally.cost("").away - self._announced.pop(port)
            self._report(f"{port_names(self.tallies)[port]} answers again after {seconds:.0f} s")
        is_news = port not in self._announced and tally.absence >= _ANNOUNCED_SECONDS
        if is_news and self._announcements < _MOST_ANNOUNCEMENTS:
            self._announcements += 1
            self._announced[port] = tally.cost("").away - tally.absence
            during = f", while {tally.during}" if tally.during else ""
            self._report(f"{port_names(self.tallies)[port]} has stopped answering{during}")
