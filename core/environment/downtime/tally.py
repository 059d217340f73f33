"""Adds up the requests to one published port; no I/O."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence

from core.engine.downtime import Downtime
from core.environment.downtime.targets import Reply, Target

_SLOW_SECONDS = 1.0


class Tally:
    """Takes replies in the order of their requests; times are seconds of one clock.

    The port is away once each of its `targets` has failed since the last answer: from the first of these requests until
    the next one that is served. A target counts from its first answer on.
    """

    def __init__(self, target: Target) -> None:
        self.route = target.route
        self.targets = [target]
        self._turn = 0
        self._requests = 0
        self._failures: Counter[str] = Counter()
        self._away = self._slowest = self._since = self._latest = 0.0
        self._failing: set[Target] = set()
        self._slow: set[Target] = set()
        self.during = ""

    @property
    def is_away(self) -> bool:
        return self._failing.issuperset(self.targets)

    @property
    def is_slow(self) -> bool:
        """Whether the last request to each target has taken long, with or without an answer."""
        return self._slow.issuperset(self.targets)

    @property
    def absence(self) -> float:
        """The seconds that it has been away without a break."""
        return self._latest - self._since if self.is_away else 0.0

    def next_target(self) -> Target:
        """The targets take turns, as the addresses of one name do."""
        self._turn += 1
        return self.targets[self._turn % len(self.targets)]

    def keep(self, wanted: Sequence[Target]) -> None:
        """Drop the targets that are not wanted, as soon as there is one that is."""
        self.targets = [target for target in self.targets if target in wanted] or self.targets

    def add(self, target: Target, sent: float, reply: Reply, during: str = "") -> None:
        """Count a request; `during` is what the run did then."""
        if target not in self.targets:
            return
        self._requests += 1
        self._latest = sent
        self._slow = self._slow | {target} if reply.seconds >= _SLOW_SECONDS else self._slow - {target}
        if reply.served:
            self._slowest = max(self._slowest, reply.seconds)
            self.end_absence(sent)
            return
        if not self._failing:
            self._since, self.during = sent, during
        self._failing.add(target)
        self._failures[self.during] += 1

    def end_absence(self, time: float) -> None:
        """Note that the port has answered."""
        self._away += max(0.0, time - self._since) if self.is_away else 0.0
        self._failing.clear()

    def downtime(self, name: str) -> Downtime:
        during = next((text for text, _ in self._failures.most_common() if text), "")
        away, slowest = round(self._away + self.absence, 1), round(self._slowest, 2)
        failed = self._failures.total()
        return Downtime(name, self.route.component, self._requests, failed, away, slowest, during, not self.is_away)
