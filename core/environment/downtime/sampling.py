"""Steady requests to the ports that answer, beside a run."""

from __future__ import annotations

import asyncio
import time
from collections import deque
from collections.abc import Collection, Sequence

from core.engine.downtime import Downtime
from core.engine.step import Report
from core.environment.downtime.activity import Activity, doing
from core.environment.downtime.probing import Prober, Replies
from core.environment.downtime.tally import Tally
from core.environment.downtime.targets import PublishedPort, Target, port_names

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

    Targets in `seen_outside` are asked from this computer, the others from their machines.
    Replies are counted in the
    order of their requests; those that need SSH queue apart, because a machine that is away holds them up.
    """

    def __init__(self, prober: Prober, report: Report) -> None:
        self._prober, self._report = prober, report
        self.tallies: dict[PublishedPort, Tally] = {}
        self.seen_outside: set[Target] = set()
        self.activities: list[Activity] = []
        self._rounds: dict[bool, deque[tuple[float, asyncio.Task[Replies]]]] = {False: deque(), True: deque()}
        self._announced: dict[PublishedPort, float] = {}
        self._announcements = 0

    @property
    def downtimes(self) -> list[Downtime]:
        names = port_names(self.tallies)
        return [downtime for port, tally in self.tallies.items() if (downtime := tally.downtime(names[port])).requests]

    def include(self, targets: Collection[Target]) -> None:
        """Measure at these targets, which have answered."""
        for target in targets:
            if target not in (tally := self.tallies.setdefault(target.port, Tally(target))).targets:
                tally.targets.append(target)

    def keep(self, wanted: Sequence[Target]) -> None:
        """Leave out the gateways that others have relieved."""
        for port, tally in self.tallies.items():
            tally.keep([target for target in wanted if target.port == port])

    def forget(self, ports: Collection[PublishedPort]) -> None:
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
        if targets := [tally.next_target() for tally in due if self._needs_ssh(tally) == over_ssh]:
            self._rounds[over_ssh].append((now, asyncio.create_task(self._ask(targets))))

    def _needs_ssh(self, tally: Tally) -> bool:
        return any(target.ends_at_gateway or target not in self.seen_outside for target in tally.targets)

    async def _ask(self, targets: Sequence[Target]) -> Replies:
        """An answer that had to wait for its machine's return says nothing about the time of the request."""
        began, inside = time.monotonic(), [target for target in targets if target not in self.seen_outside]
        from_outside, from_machine = await asyncio.gather(
            self._prober.ask_outside(
                [target for target in targets if target not in inside], TIMEOUT, beside_steps=True
            ),
            self._prober.ask_machines(inside, TIMEOUT, beside_steps=True),
        )
        is_late = time.monotonic() - began > TIMEOUT + _SSH_INTERVAL
        return from_outside | {
            target: reply for target, reply in from_machine.items() if not (is_late and reply.served)
        }

    def _count_ended(self) -> None:
        for rounds in self._rounds.values():
            while rounds and rounds[0][1].done():
                sent, task = rounds.popleft()
                self._count(sent, task.result())

    def _count(self, sent: float, replies: Replies) -> None:
        for target, reply in replies.items():
            if tally := self.tallies.get(target.port):
                tally.add(target, sent, reply, "" if reply.served else doing(self.activities, target, sent + _INTERVAL))
                self._announce(target.port, tally)

    def _announce(self, port: PublishedPort, tally: Tally) -> None:
        """Report when a port has gone and when it is back, for those who see only lines."""
        if port in self._announced and not tally.is_away:
            seconds = tally.downtime("").away - self._announced.pop(port)
            self._report(f"{port_names(self.tallies)[port]} answers again after {seconds:.0f} s")
        is_news = port not in self._announced and tally.absence >= _ANNOUNCED_SECONDS
        if is_news and self._announcements < _MOST_ANNOUNCEMENTS:
            self._announcements += 1
            self._announced[port] = tally.downtime("").away - tally.absence
            during = f", while {tally.during}" if tally.during else ""
            self._report(f"{port_names(self.tallies)[port]} has stopped answering{during}")
