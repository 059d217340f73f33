"""Tests of the logs of simulated containers."""

from __future__ import annotations

import math
from itertools import pairwise

import pytest
from hypothesis import given
from hypothesis import strategies as st

from core.kube.logs.lines import parse_stamp
from core.simulator.kubernetes.kubelet.log import MAX_LINES, RunLog, format_nano_time
from core.simulator.kubernetes.kubelet.log_style import log_style_of
from tests.simulator.kubernetes.builders import NOW


def log(image: str = "nginx:1", ended: float | None = None, words: str = "", **container: object) -> RunLog:
    return RunLog("seed", log_style_of({"image": image, **container}), NOW, ended, words)


IMAGES = ("nginx:1", "redis:8", "postgres:18", "shop/api:1", "team/site:1", "x/coredns:1", "calico/kube-controllers:3")


@pytest.mark.parametrize("image", IMAGES)
def test_lines_are_reproducible_and_in_order(image: str) -> None:
    first, second = log(image), log(image)
    count = first.count(NOW + 600)
    assert count > 20
    assert [*first.lines(0, count)] == [*second.lines(0, count)]
    moments = [first.moment(number) for number in range(count)]
    assert all(before <= after for before, after in pairwise(moments))
    assert moments[-1] <= NOW + 600 < first.next(NOW + 600)


@given(st.floats(min_value=0, max_value=5000), st.sampled_from(IMAGES))
def test_count_includes_exactly_the_written_lines(age: float, image: str) -> None:
    run_log = log(image)
    count = run_log.count(NOW + age)
    assert count == 0 or run_log.moment(count - 1) <= NOW + age + 1e-6
    assert run_log.moment(count) >= NOW + age - 1e-6


def test_two_runs_have_different_logs() -> None:
    other = RunLog("other", log().log_style, NOW)
    assert [*other.lines(0, 20)] != [*log().lines(0, 20)]


def test_only_the_latest_lines_are_kept() -> None:
    moment = NOW + 10 * MAX_LINES
    assert log().count(moment) - log().oldest(moment) == MAX_LINES


def test_reading_starts_at_the_requested_time() -> None:
    run_log, moment = log(), NOW + 600
    first = run_log.after(NOW + 300, moment)
    assert run_log.moment(first - 1) < NOW + 300 <= run_log.moment(first)


def test_log_of_an_ended_run_stops_with_the_last_words() -> None:
    run_log = log(ended=NOW + 60, words="FATAL: it ended")
    count = run_log.count(NOW + 600)
    assert run_log.count(NOW + 60) == count
    assert run_log.text(count - 1) == "FATAL: it ended"
    assert run_log.moment(count - 1) == NOW + 60
    assert math.isinf(run_log.next(NOW + 600))


@pytest.mark.parametrize(
    ("script", "expected"),
    [
        ("echo hello; exit 3", ["hello"]),
        ("echo 'one' && echo two", ["one", "two"]),
        ("while true; do echo tick; sleep 2; done", ["tick", "tick"]),
    ],
)
def test_log_contains_the_output_of_shell_commands(script: str, expected: list[str]) -> None:
    run_log = log("busybox:1", command=["sh", "-c", script])
    assert [run_log.text(number) for number in range(run_log.count(NOW + 4.1))] == expected


def test_a_quiet_program_writes_nothing() -> None:
    run_log = log("busybox:1", command=["sleep", "3600"])
    assert run_log.count(NOW + 60) == 0
    assert math.isinf(run_log.next(NOW + 60))


def test_times_have_nanoseconds() -> None:
    assert parse_stamp(format_nano_time(NOW + 0.25)) == int(NOW) * 10**9 + 250_000_000
