"""However often a console looks, an application gets one request in five seconds, and every way gets its turn."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field
from itertools import pairwise

from core.agent.common.probe import REFUSED, Answer, Request
from core.api.status import ApplicationStatus, ComponentStatus
from core.environment.http_checks.checking import Finding
from core.environment.http_checks.evidence import Evidence, still_valid
from core.environment.http_checks.rate_limits import PAUSE, CheckRequest, OneAtATime, WholeChecks
from core.environment.http_checks.route import Route

GATEWAYS = [
    CheckRequest(Request(f"192.0.2.{number}", 80, "/"), "web", "entrance", f"gateway-{number}") for number in (1, 2)
]
PODS = [CheckRequest(Request(f"10.244.0.{number}", 80, "/"), "web", "pod", "gateway-1") for number in (1, 2, 3)]
OUTSIDE = CheckRequest(Request("203.0.113.1", 80, "/"), "web", "outside")


@dataclass
class Site:
    """Notes the pages that are asked for, with their times."""

    now: float = 0.0
    status: int = 200
    closed: set[str] = field(default_factory=set)
    pages: list[tuple[float, str]] = field(default_factory=list)

    def __post_init__(self) -> None:
        self.pace = OneAtATime(lambda: self.now)

    async def send(self, requests: Sequence[Request]) -> list[Answer]:
        self.pages += [(self.now, request.address) for request in requests if request.path]
        return [
            Answer(REFUSED) if each.address in self.closed else Answer(status=self.status if each.path else 0)
            for each in requests
        ]

    async def look(self, *batches: Sequence[CheckRequest], after: float = PAUSE) -> list[Answer]:
        async def check() -> list[Answer]:
            return [answer for asks in batches for answer in await self.pace.ask(self.send, asks)]

        self.now += after
        return await self.pace.round(check)


async def test_requests_are_five_seconds_apart_even_while_each_hop_is_tried() -> None:
    site = Site(status=500)
    for _ in range(400):
        await site.look(GATEWAYS, [OUTSIDE], [*GATEWAYS * 3, *PODS], after=0.25)
    assert min(later - earlier for (earlier, _), (later, _) in pairwise(site.pages)) == PAUSE
    assert {address for _, address in site.pages} == {ask.request.address for ask in (*GATEWAYS, *PODS, OUTSIDE)}


async def test_applications_do_not_wait_for_each_other() -> None:
    site = Site()
    await site.look([GATEWAYS[0], GATEWAYS[1]._replace(application="shop")])
    assert len(site.pages) == 2


async def test_the_last_answer_stands_until_its_next_turn_or_a_failed_knock() -> None:
    site = Site(status=500)
    await site.look(GATEWAYS[:1])
    site.status = 200
    assert await site.look(GATEWAYS[:1], after=1) == [Answer(status=500)]
    assert await site.look(GATEWAYS[:1]) == [Answer(status=200)]
    site.closed = {GATEWAYS[0].request.address}
    assert await site.look(GATEWAYS[:1], after=1) == [Answer(REFUSED)]


async def test_a_recovery_shows_within_two_turns_however_many_pods_there_are() -> None:
    site = Site(status=500)
    for _ in range(3):
        await site.look(GATEWAYS[:1], PODS)
    site.status = 200
    assert 200 in [(await site.look(GATEWAYS[:1], PODS))[0].status for _ in range(2)]


async def test_the_view_from_this_computer_takes_few_turns_while_it_is_served() -> None:
    site = Site()
    for _ in range(20):
        await site.look([OUTSIDE], GATEWAYS[:1])
    assert [address for _, address in site.pages].count(OUTSIDE.request.address) == 1


async def test_a_server_repeats_a_whole_check_only_after_the_pause() -> None:
    now, checks = 0.0, list[float]()

    async def check() -> int:
        checks.append(now)
        return len(checks)

    pace, results = WholeChecks(lambda: now), []
    for now in (0.0, 1.0, 4.9, 5.0):  # noqa: B007
        results.append(await pace.round(check))
    assert (results, checks) == ([1, 1, 1, 2], [0.0, 5.0])


async def test_a_failure_without_a_ready_replica_does_not_outlast_its_cause() -> None:
    """One that a check has found with a ready replica stands until the next check."""
    now, shown = 0.0, list[bool]()
    failure = Finding(Route("web", "site", "alpha", 80), "down", "Service web-site selects no ready pod")

    async def check() -> Evidence:
        return Evidence([failure])

    pace = WholeChecks(lambda: now)
    for now, is_ready in ((0.0, False), (3.0, True), (5.0, True), (8.0, True)):  # noqa: B007
        web = ComponentStatus("web", "KubernetesPod", applications=(ApplicationStatus("site", is_ready),))
        shown.append(failure in still_valid(await pace.round(check), [web], pace).findings)
    assert shown == [False, False, True, True]
