"""What a run has cost the visitors of a published port, in figures and in words."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, replace

_NOTICEABLE_SECONDS = 1.0


@dataclass(frozen=True, slots=True)
class Cost:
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


def summarized(costs: Sequence[Cost], most_unharmed: int = 3) -> list[Cost]:
    """The costs to show: the worst first, and many without harm as one."""
    harmed = sorted((cost for cost in costs if cost.is_harmed), key=lambda cost: (cost.answers, -cost.failed))
    others = [cost for cost in costs if not cost.is_harmed]
    if len(others) > most_unharmed:
        name = f"{len(others)} other ports" if harmed else f"{len(others)} ports"
        others = [Cost(name, "", sum(cost.requests for cost in others), 0)]
    return [*harmed, *others]


def combined(costs: Sequence[Cost]) -> tuple[Cost, ...]:
    """The costs of several parts of one command, given in their order, as one for each port."""
    total: dict[str, Cost] = {}
    for cost in costs:
        before = total.get(cost.name, Cost(cost.name, cost.component, 0, 0))
        total[cost.name] = replace(
            cost,
            requests=before.requests + cost.requests,
            failed=before.failed + cost.failed,
            away=round(before.away + cost.away, 1),
            slowest=max(before.slowest, cost.slowest),
            during=before.during if before.failed > cost.failed else cost.during,
        )
    return tuple(total.values())


def _count(failed: int, requests: int) -> str:
    return f"{failed} of {requests} {'request' if requests == 1 else 'requests'} failed"
