"""The figures of a run, their words, and the rules of its wait; without a network."""

from __future__ import annotations

import asyncio
from collections import Counter
from dataclasses import replace

import pytest

from core.engine.downtime import Downtime, combined, summarized
from core.engine.step import Change
from core.environment.downtime.activity import Activity, activity_of, doing
from core.environment.downtime.awaiting import CHANGED_SECONDS, RECOVERY_SECONDS, FinalWait, TargetState
from core.environment.downtime.sampling import Sampler, interval_for
from core.environment.downtime.tally import Tally
from core.environment.downtime.targets import PublishedPort, Reply, Target, port_names, port_of
from core.environment.http_checks.route import Page, Route
from core.model.phases import Phase
from tests.unit.engine.doubles import World

ROUTE = Route("db", "db", "alpha", 5432)
ONE, TWO = (Target(port_of(ROUTE), name, ROUTE.request(name), None, ROUTE) for name in ("gateway-1", "gateway-2"))
GOOD, BAD = Reply(True), Reply(False, "connection refused")


def tallied(outcomes: str, *targets: Target) -> Tally:
    """One request a second, to the targets in turn; "x" is one that fails."""
    tally = Tally(targets[0])
    tally.targets = list(targets)
    for second, outcome in enumerate(outcomes):
        tally.add(tally.next_target(), second, BAD if outcome == "x" else GOOD, "kube-2 drained")
    return tally


@pytest.mark.parametrize(
    ("outcomes", "targets", "text"),
    [
        ("....", [ONE], "db: 0 of 4 requests failed"),
        (".xxx..xx.", [ONE], "db: away 5 s, while kube-2 drained (5 of 9 requests failed)"),
        (".xxx", [ONE], "db: away 2 s so far, while kube-2 drained (3 of 4 requests failed)"),
        (".x.x.x.", [ONE, TWO], "db: 3 of 7 requests failed, while kube-2 drained"),
        (".xxxx.", [ONE, TWO], "db: away 4 s, while kube-2 drained (4 of 6 requests failed)"),
    ],
)
def test_a_port_is_away_while_every_gateway_fails(outcomes: str, targets: list[Target], text: str) -> None:
    assert tallied(outcomes, *targets).downtime("db").text == text


async def test_a_slow_port_is_asked_less_often_than_the_others() -> None:
    """At five a second, Apache started workers for WordPress until its machine had no memory left."""
    route, asked = Route("blog", "blog", "alpha", 80, page=Page("/")), Counter[str]()
    targets = [
        Target(port_of(each), "gateway-1", each.request("a"), None, each)
        for each in (route, replace(route, component="x", application="x"))
    ]

    class Answering:
        async def ask_outside(self, targets: list[Target], *_: float, **__: bool) -> dict[Target, Reply]:
            asked.update(target.route.component for target in targets)
            return {target: Reply(target.route != route, seconds=5 * (target.route == route)) for target in targets}

        ask_machines = ask_outside

    sampler = Sampler(Answering(), lambda *_: None)
    sampler.seen_outside |= {*targets}
    sampler.include(targets)
    running = asyncio.create_task(sampler.run())
    while asked["x"] < 12:
        await asyncio.sleep(0.05)
    running.cancel()
    assert 0 < asked["blog"] < asked["x"]


def test_a_gateway_that_leaves_counts_only_until_another_serves() -> None:
    tally = tallied(".", ONE)
    tally.keep([TWO])
    tally.add(ONE, 1, BAD)
    tally.targets.append(TWO)
    tally.keep([TWO])
    tally.add(ONE, 2, BAD)
    assert (tally.targets, tally.downtime("db").failed) == ([TWO], 1)


def test_an_application_that_was_frozen_shows_its_slowest_answer() -> None:
    tally = Tally(ONE)
    tally.add(ONE, 0, Reply(True, seconds=3.14))
    assert tally.downtime("db").text == "db: 0 of 1 request failed; the slowest took 3.1 s"


def test_many_ports_without_harm_are_one_line_after_the_others() -> None:
    downtimes = [*(Downtime(f"app{number}", "", 10, 0) for number in range(99)), Downtime("db", "db", 10, 1)]
    assert [cost.text for cost in summarized(downtimes)] == [
        "db: 1 of 10 requests failed",
        "99 other ports: 0 of 990 requests failed",
    ]


def test_the_parts_of_a_command_add_up() -> None:
    first, second = (
        Downtime("db", "db", 10, 4, 4.0, during="a", answers=False),
        Downtime("db", "db", 5, 1, 1.0, during="b"),
    )
    assert combined([first, second]) == (Downtime("db", "db", 15, 5, 5.0, during="a"),)


@pytest.mark.parametrize("ports", [1, 8, 100, 1000])
def test_the_rate_is_bounded(ports: int) -> None:
    assert ports / interval_for(ports) <= 40


def test_only_an_application_with_several_ports_has_them_in_its_names() -> None:
    ports = [
        PublishedPort("web", "port 80"),
        PublishedPort("web", "example.org"),
        PublishedPort("db", "port 5432"),
        PublishedPort("db", "port 5432"),
    ]
    assert [*port_names(ports).values()] == ["web (port 80)", "web (example.org)", "db"]


def test_a_failure_is_put_down_to_the_latest_step_that_stops_something_of_its_own() -> None:
    drain = Activity("drain", "alpha", began=10, ended=12)
    others = [Activity("snapshot", "alpha", stops=False, began=13), Activity("update", "web", began=13)]
    assert [doing([drain, *others], ONE, time) for time in (9, 14, 60)] == ["", "drain", "snapshot"]


def test_an_update_that_leaves_the_pods_is_no_drain() -> None:
    step = replace(World().step("a", phase=Phase.NODE_UPDATE), target="kube-2")
    assert activity_of(step, [Change("stop", "pod db")]).text == "kube-2 drained"
    assert not activity_of(step, [Change("update", "node kube-2", after="pods stay")]).stops


def waited(awaited: TargetState, *replies: tuple[Reply | None, Reply | None]) -> FinalWait:
    """Repeat the replies from here and from the gateway, one a second, for as long as the run would."""
    wait = FinalWait({ONE: awaited})
    while wait.pending:
        wait.elapsed += 1
        awaited.note(wait.elapsed, *replies[int(wait.elapsed) % len(replies)])
    return wait


@pytest.mark.parametrize(
    ("replies", "seconds", "text", "is_lost"),
    [
        ([(BAD, BAD)], RECOVERY_SECONDS, "db no longer answers at gateway-1: its cause", True),
        ([(BAD, BAD), (GOOD, None)], CHANGED_SECONDS, "db answers only some requests at gateway-1: its cause", False),
        ([(BAD, GOOD)], CHANGED_SECONDS, "db answers on gateway-1, but no longer from this computer", False),
        ([(None, None)], CHANGED_SECONDS, "db could not be asked on gateway-1", False),
    ],
)
def test_only_silence_where_there_was_an_answer_fails_a_run(
    replies: list[tuple[Reply | None, Reply | None]], seconds: float, text: str, is_lost: bool
) -> None:
    wait = waited(TargetState(RECOVERY_SECONDS, served_before=True, seen_outside=True), *replies)
    [problem] = wait.problems({ONE.port: "its cause"})
    assert (problem.text[: len(text)], problem.is_lost) == (text, is_lost)
    assert seconds <= wait.elapsed <= seconds + 1


def test_a_late_answer_is_confirmed_like_an_early_one() -> None:
    wait = waited(TargetState(RECOVERY_SECONDS, served_before=True), *[(None, BAD)] * 100, *[(None, GOOD)] * 100)
    assert (wait.elapsed, wait.problems({})) == (102, [])


def test_three_answers_in_a_row_end_the_wait() -> None:
    wait = waited(
        TargetState(RECOVERY_SECONDS, served_before=True),
        *((None, reply) for reply in (GOOD, GOOD, BAD, GOOD, GOOD)),
    )
    assert (wait.elapsed, wait.problems({})) == (5, [])
