"""Adds up the requests to one published port; no I/O."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence

from core.engine.cost import Cost
from core.environment.costs.way import Reply, Way

_SLOW_SECONDS = 1.0


class Tally:
    """Takes replies in the order of their requests; times are seconds of one clock.

    The port is away once each of its `ways` has failed since the last answer: from the first of these requests until
    the next one that is served. A way counts from its first answer on.
    """

    def __init__(self, way: Way) -> None:
        self.route = way.route
        self.ways = [way]
        self._turn = 0
        self._requests = 0
        self._failures: Counter[str] = Counter()
        self._away = self._slowest = self._since = self._latest = 0.0
        self._failing: set[Way] = set()
        self._slow: set[Way] = set()
        self.during = ""

    @property
    def is_away(self) -> bool:
        return self._failing.issuperset(self.ways)

    @property
    def is_slow(self) -> bool:
        """Whether the last request on each way has taken long, with or without an answer."""
        return self._slow.issuperset(self.ways)

    @property
    def absence(self) -> float:
        """The seconds that it has been away without a break."""
        return self._latest - self._since if self.is_away else 0.0

    def next_way(self) -> Way:
        """The ways take turns, as the addresses of one name do."""
        self._turn += 1
        return self.ways[self._turn % len(self.ways)]

    def keep(self, wanted: Sequence[Way]) -> None:
        """Drop the ways that are not wanted, as soon as there is one that is."""
        self.ways = [way for way in self.ways if way in wanted] or self.ways

    def add(self, way: Way, sent: float, reply: Reply, during: str = "") -> None:
        """Count a request; `during` is what the run did then."""
        if way not in self.ways:
            return
        self._requests += 1
        self._latest = sent
        self._slow = self._slow | {way} if reply.seconds >= _SLOW_SECONDS else self._slow - {way}
        if reply.served:
            self._slowest = max(self._slowest, reply.seconds)
            self.end_absence(sent)
            return
        if not self._failing:
            self._since, self.during = sent, during
        self._failing.add(way)
        self._failures[self.during] += 1

    def end_absence(self, time: float) -> None:
        """Note that the port has answered."""
        self._away += max(0.0, time - self._since) if self.is_away else 0.0
        self._failing.clear()

    def cost(self, name: str) -> Cost:
        during = next((text for text, _ in self._failures.most_common() if text), "")
        away, slowest = round(self._away + self.absence, 1), round(self._slowest, 2)
        failed = self._failures.total()
        return Cost(name, self.route.component, self._requests, failed, away, slowest, during, not self.is_away)
