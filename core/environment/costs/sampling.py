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

    The ways in `from_here` are asked from this computer, the others from their machines.
    """

    def __init__(self, lookout: Lookout, report: Report) -> None:
        self._lookout, self._report = lookout, report
        self.tallies: dict[Port, Tally] = {}
        self.from_here: set[Way] = set()
        self.activities: list[Activity] = []
        self._rounds: deque[tuple[float, asyncio.Task[Replies]]] = deque()
        self._announced: dict[Port, float] = {}
        self._announcements = 0
        self._last_ssh = -_SSH_INTERVAL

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
        """Measure until cancelled."""
        while True:
            self._count_ended()
            now = time.monotonic()
            if ways := self._due(now):
                self._rounds.append((now, asyncio.create_task(self._ask(ways))))
            await asyncio.sleep(interval_for(len(self.tallies)))

    async def finish(self, patience: float) -> None:
        """Count the requests that end within so many seconds, and drop the others."""
        try:
            if self._rounds:
                await asyncio.wait([task for _, task in self._rounds], timeout=patience)
            self._count_ended()
        finally:
            self.drop_requests()

    def drop_requests(self) -> None:
        while self._rounds:
            self._rounds.pop()[1].cancel()

    def _due(self, now: float) -> list[Way]:
        """Each call over SSH starts Python, so these are fewer."""
        with_ssh = now - self._last_ssh >= _SSH_INTERVAL
        self._last_ssh = now if with_ssh else self._last_ssh
        return [tally.next_way() for tally in self.tallies.values() if with_ssh or self.from_here >= {*tally.ways}]

    async def _ask(self, ways: Sequence[Way]) -> Replies:
        here, there = await asyncio.gather(
            self._lookout.ask_here([way for way in ways if way in self.from_here], TIMEOUT),
            self._lookout.ask_there([way for way in ways if way not in self.from_here], TIMEOUT, beside_steps=True),
        )
        return here | there

    def _count_ended(self) -> None:
        while self._rounds and self._rounds[0][1].done():
            sent, task = self._rounds.popleft()
            for way, reply in task.result().items():
                if tally := self.tallies.get(way.port):
                    tally.add(way, sent, reply, "" if reply.served else doing(self.activities, way, sent + 0.1))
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
