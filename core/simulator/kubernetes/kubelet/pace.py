"""The durations of operations on a simulated node, much shorter than on real ones."""

from __future__ import annotations

from dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class Pace:
    """Durations in seconds; `time_scale` is the simulated length of a second of a real back-off, delay or grace."""

    sandbox: float = 0.08
    pull: float = 0.1
    pull_per_gigabyte: float = 0.5
    start: float = 0.03
    short_delay: float = 0.15
    stop: float = 0.12
    time_scale: float = 0.1
    lease: float = 2.0
    status: float = 30.0
    sync: float = 0.25

    def pull_time(self, size: int) -> float:
        """The time to pull an image of this size in bytes."""
        return self.pull + self.pull_per_gigabyte * size / 1e9


BACK_OFF_FIRST = 10.0
BACK_OFF_MAX = 300.0
BACK_OFF_RESET = 600.0
"""Real seconds: after a container has run this long, its back-off is reset."""
