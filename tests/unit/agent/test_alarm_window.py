"""When faults are news: timelines with one look a second."""

from __future__ import annotations

import json
from collections.abc import Sequence

from hypothesis import given
from hypothesis import strategies as st

from core.agent.alerts.window import BURST, WINDOW, Alarms, Fault, News

AFTER = 30
BACKUP = Fault("backup", "degraded", "no backup")
WORKER = Fault("alpha/kube-2", "degraded", "kube-2 is off")
WEB, DB = Fault("web/Ready", "down", "web crashes"), Fault("db/Ready", "down", "db crashes")
BLIND = Fault("unseen", "unknown", "no answer", hides="")

Period = tuple[int, Sequence[Fault]]


def played(*periods: Period, alarms: Alarms | None = None, start: int = 0) -> list[tuple[int, News]]:
    alarms, looks = alarms or Alarms(AFTER), [faults for seconds, faults in periods for _ in range(seconds)]
    return [(now, news) for now, faults in enumerate(looks, start) if (news := alarms.look(faults, now))]


def changes(*periods: Period) -> list[tuple[int, str, str]]:
    return [(now, news.change, news.health) for now, news in played(*periods)]


def test_an_outage_has_one_event_and_its_end_another() -> None:
    (began, incident), (ended, recovery) = played((10, []), (100, [WEB]), (100, []))
    assert (began, incident.event, incident.text("site", "")) == (40, "incident", "site: down: web crashes")
    assert (ended, recovery.event, recovery.since, recovery.seconds) == (140, "recovery", 10, 100)


def test_short_faults_far_apart_are_no_news() -> None:
    assert changes(*[(20, [WEB]), (300, [])] * 10) == []


def test_flapping_is_reported_once_and_ends_once() -> None:
    assert changes(*[(20, [WEB]), (6, [])] * 8, (100, [])) == [(36, "worse", "down"), (238, "over", "well")]


def test_slow_flapping_is_not_ended_by_each_good_period() -> None:
    assert [change for _, change, _ in changes(*[(20, [WEB]), (90, [])] * 30, (300, []))] == ["worse", "over"]
    assert [change for _, change, _ in changes(*[(60, [WEB]), (90, [])] * 30, (300, []))] == ["worse", "over"] * 2


def test_a_lasting_fault_silences_no_later_one() -> None:
    both = [BACKUP, WORKER]
    timeline: list[list[Fault]] = [[BACKUP], both, [*both, WEB], both, [*both, DB], [BACKUP], []]
    assert [news.text("site", "10m") for _, news in played(*((100, faults) for faults in timeline))] == [
        "site: degraded: no backup",
        "site: degraded: new: kube-2 is off",
        "site: down: web crashes",
        "site: degraded: still: no backup\nalso: kube-2 is off\nover: web crashes",
        "site: down: db crashes",
        "site: degraded: still: no backup\nover: db crashes\nover: kube-2 is off",
        "site is well again after 10m",
    ]


def test_a_changing_text_is_no_new_cause() -> None:
    assert len(changes(*((1, [Fault("web", "down", f"{count} restarts")]) for count in range(1000)))) == 1


def test_an_outage_that_shows_as_one_fault_after_another_counts_as_a_whole() -> None:
    assert changes((20, [WORKER]), (20, [WEB])) == [(30, "worse", "down")]


def test_ends_that_follow_each_other_closely_are_one_event() -> None:
    assert changes((100, [WEB, WORKER]), (20, [WORKER]), (100, [])) == [(30, "worse", "down"), (150, "over", "well")]


def test_a_fault_that_cannot_be_seen_has_not_ended() -> None:
    events = played((100, [WEB]), (1000, [BLIND]), (100, [WEB]))
    assert [(news.health, news.ended) for _, news in events] == [("down", ()), ("down", ()), ("down", ("no answer",))]


def test_a_flood_is_gathered_but_a_turn_for_the_worse_does_not_wait() -> None:
    faults = [Fault(f"pod-{number}", "degraded", f"pod-{number} lacks a replica") for number in range(90)]
    events = played(*((40, [fault]) for fault in faults), (31, [WEB]))
    assert len(events) <= BURST + 3600 / (WINDOW * AFTER) + 1
    assert (events[-1][0], events[-1][1].health) == (3630, "down")
    assert {cause for _, news in events for cause in (*news.began, *news.ended)} >= {fault.cause for fault in faults}


def test_a_restart_repeats_nothing_and_still_tells_the_end() -> None:
    played((100, [WEB]), alarms=(before := Alarms(AFTER)))
    after = Alarms(AFTER, json.loads(json.dumps(before.stored())))
    ((_, recovery),) = played((100, [WEB]), (100, []), alarms=after, start=200)
    assert (recovery.event, recovery.since, recovery.seconds) == ("recovery", 0, 300)


def test_time_counts_anew_after_an_interruption() -> None:
    played((29, [WEB]), alarms=(alarms := Alarms(AFTER)))
    alarms.interrupt()
    assert [now for now, _ in played((100, [WEB]), alarms=alarms, start=50)] == [80]


def test_without_a_delay_each_change_is_news_at_once() -> None:
    assert [now for now, _ in played((2, []), (2, [WEB]), (2, []), alarms=Alarms(0))] == [2, 4]


_PERIODS = st.tuples(st.integers(1, 90), st.lists(st.sampled_from([BACKUP, WORKER, WEB, DB]), unique=True))


@given(st.lists(_PERIODS, max_size=25), st.lists(st.sampled_from([BACKUP, WORKER, WEB, DB]), unique=True))
def test_whatever_came_before_the_last_event_has_the_present_faults(periods: list[Period], last: list[Fault]) -> None:
    events = [news for _, news in played(*periods, (3 * WINDOW * AFTER, last))]
    assert ({*events[-1].began, *events[-1].lasting} if events else set()) == {fault.cause for fault in last}
    for before, news in zip([None, *events], events, strict=False):
        assert news.change == "worse" or (before is not None and before.event == "incident")
