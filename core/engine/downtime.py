"""The downtime of a published port during a run, in figures and in words."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, replace

_NOTICEABLE_SECONDS = 1.0


@dataclass(frozen=True, slots=True)
class Downtime:
    """The requests that a run has sent to one published port of a component.

    `away` is the seconds in which none was served, at any address, and `slowest` those of the slowest answer.
    `during` is what the run did when most requests failed. `answers` is false while the port is away.
    """

    name: str
    component: str
    requests: int
    failed: int
    away: float = 0.0
    slowest: float = 0.0
    during: str = ""
    answers: bool = True

    @property
    def is_harmed(self) -> bool:
        """Whether a visitor would have noticed the run."""
        return self.failed > 0 or self.slowest >= _NOTICEABLE_SECONDS

    @property
    def text(self) -> str:
        """For example "db: away 9 s, while kube-2 drained (45 of 214 requests failed)"."""
        count, during = _count(self.failed, self.requests), f", while {self.during}" if self.during else ""
        if self.away >= _NOTICEABLE_SECONDS or not self.answers:
            return f"{self.name}: away {self.away:.0f} s{'' if self.answers else ' so far'}{during} ({count})"
        slow = f"; the slowest took {self.slowest:.1f} s" if self.slowest >= _NOTICEABLE_SECONDS else ""
        return f"{self.name}: {count}{during}{slow}"


def summarized(downtimes: Sequence[Downtime], most_unharmed: int = 3) -> list[Downtime]:
    """The downtimes to show: the worst first, and many without harm as one."""
    harmed = sorted((each for each in downtimes if each.is_harmed), key=lambda each: (each.answers, -each.failed))
    others = [downtime for downtime in downtimes if not downtime.is_harmed]
    if len(others) > most_unharmed:
        name = f"{len(others)} other ports" if harmed else f"{len(others)} ports"
        others = [Downtime(name, "", sum(downtime.requests for downtime in others), 0)]
    return [*harmed, *others]


def combined(downtimes: Sequence[Downtime]) -> tuple[Downtime, ...]:
    """The downtimes of several parts of one command, given in their order, as one for each port."""
    total: dict[str, Downtime] = {}
    for downtime in downtimes:
        before = total.get(downtime.name, Downtime(downtime.name, downtime.component, 0, 0))
        total[downtime.name] = replace(
            downtime,
            requests=before.requests + downtime.requests,
            failed=before.failed + downtime.failed,
            away=round(before.away + downtime.away, 1),
            slowest=max(before.slowest, downtime.slowest),
            during=before.during if before.failed > downtime.failed else downtime.during,
        )
    return tuple(total.values())


def _count(failed: int, requests: int) -> str:
    return f"{failed} of {requests} {'request' if requests == 1 else 'requests'} failed"
