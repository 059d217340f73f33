"""Schedules fire when cron's would, in UTC."""

from __future__ import annotations

from datetime import UTC, datetime

import pytest
from hypothesis import given
from hypothesis import strategies as st

from core.agent.common.cron import parse_schedule


def at(text: str) -> float:
    return datetime.fromisoformat(text).replace(tzinfo=UTC).timestamp()


@pytest.mark.parametrize(
    ("schedule", "previous", "following"),
    [
        ("0 3 * * *", "2027-01-04 03:00", "2027-01-05 03:00"),
        ("*/20 * * * *", "2027-01-04 12:00", "2027-01-04 12:20"),
        ("5,50 9-17/4 * * *", "2027-01-04 09:50", "2027-01-04 13:05"),
        ("10/25 12 * * *", "2027-01-03 12:35", "2027-01-04 12:10"),
        ("0 0 * * FRI-sun", "2027-01-03 00:00", "2027-01-08 00:00"),
        ("0 0 * * 7", "2027-01-03 00:00", "2027-01-10 00:00"),
        ("0 0 29 feb *", "2024-02-29 00:00", "2028-02-29 00:00"),
        ("0 0 1 * wed", "2027-01-01 00:00", "2027-01-06 00:00"),
        ("0 0 */2 * wed", "2026-12-23 00:00", "2027-01-13 00:00"),
        ("@monthly", "2027-01-01 00:00", "2027-02-01 00:00"),
    ],
)
def test_the_times_around_a_monday_noon(schedule: str, previous: str, following: str) -> None:
    parsed, noon = parse_schedule(schedule), at("2027-01-04 12:00")
    assert (parsed.previous(noon), parsed.next(noon)) == (at(previous), at(following))


@pytest.mark.parametrize(
    ("schedule", "problem"),
    [
        ("", "five fields"),
        ("0 0 3 * * *", "five fields"),
        ("@reboot", "five fields"),
        ("60 * * * *", "the minute '60' is not from 0 to 59"),
        ("0 5-3 * * *", "ends before it begins"),
        ("*/0 * * * *", "the step"),
        ("0 0 * * funday", "or sun to sat"),
        ("1,,2 * * * *", "is not `\\*`"),
        ("0 0 30,31 2 *", "never fires"),
    ],
)
def test_an_error_says_what_is_wrong(schedule: str, problem: str) -> None:
    with pytest.raises(ValueError, match=problem):
        parse_schedule(schedule)


@given(st.lists(st.text("0123*/-,", min_size=1, max_size=3) | st.just("*"), min_size=5, max_size=5))
def test_what_is_accepted_fires_and_has_no_time_between_neighbours(fields: list[str]) -> None:
    try:
        schedule = parse_schedule(" ".join(fields))
    except ValueError:
        return
    now = at("2027-01-04 12:00:30")
    assert schedule.previous(now) <= now < schedule.next(now) == schedule.next(schedule.previous(now))
