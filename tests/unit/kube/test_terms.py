"""Comparisons with the columns of a table, alone and among the other parts of a filter."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from core.agent.common.periods import age_text, parse_duration
from core.api.live.filters import Filter, parse_filter
from core.api.objects import ClusterRef
from core.api.tables import Column, LiveRow
from core.kube.rows import Metadata
from core.kube.tables.kinds import TYPED

NOW = 1_000_000.0


@dataclass(frozen=True)
class Pod:
    name: str
    node: str = "kube-2"
    status: str = "Running"
    cpu: float | None = 0.25
    memory: float | None = 2.0**30
    restarts: int = 0
    age: float = 3600


def _column(title: str, seconds: bool = False, text: bool = False) -> Column:
    name = title.lower()

    def amount(row: Any, now: float) -> float | None:
        cell_amount: float | None = getattr(row, name)
        return cell_amount

    return Column(
        title,
        lambda row, now: str(getattr(row, name)),
        lambda row: (),
        amount=None if text else amount,
        seconds=seconds,
    )


COLUMNS = (
    *(_column(title, text=True) for title in ("NAME", "NODE", "STATUS")),
    *(_column(title) for title in ("CPU", "MEMORY", "RESTARTS")),
    _column("AGE", seconds=True),
)
PODS = (
    Pod("web-1"),
    Pod("web-2", "kube-3", cpu=0.75, restarts=7),
    Pod("db-0", "kube-3", "CrashLoopBackOff", cpu=None, memory=None, restarts=12, age=90),
    Pod("job-1", "<none>", "Pending", cpu=0.5, memory=2.0**31, age=200_000),
)


def _found(typed: str) -> list[str]:
    parsed = parse_filter(typed, COLUMNS)
    assert parsed.problem == ""
    return [pod.name for pod in PODS if _passes(parsed, pod)]


def _passes(parsed: Filter, pod: Pod) -> bool:
    return parsed.compare(pod, NOW) and parsed.matches(pod.name, {"app": pod.name.partition("-")[0]})


@pytest.mark.parametrize(
    ("typed", "names"),
    [
        ("cpu>500m", ["web-2"]),
        ("cpu>=0.5", ["web-2", "job-1"]),
        ("mem>1Gi", ["job-1"]),
        ("mem<=1024Mi", ["web-1", "web-2"]),
        ("restarts>=5", ["web-2", "db-0"]),
        ("RESTARTS=7", ["web-2"]),
        ("age<2h", ["web-1", "web-2", "db-0"]),
        ("age>2d", ["job-1"]),
        ("status=running", ["web-1", "web-2"]),
        ("status!=Running", ["db-0", "job-1"]),
        ("!status=Running", ["db-0", "job-1"]),
        ("status=Pending,Crash*", ["db-0", "job-1"]),
        ("node=kube-3 restarts<10", ["web-2"]),
        ("node=<none>", ["job-1"]),
        ("restarts>5 web", ["web-2"]),
        ("web restarts<5", ["web-1"]),
        ("!web restarts>5", ["db-0"]),
        ("-l app=web cpu>500m", ["web-2"]),
        ("cpu>100m -l app=web", ["web-1", "web-2"]),
        ("cpu>100m -f jb", ["job-1"]),
        ("-l app!=web restarts>1 ^db", ["db-0"]),
    ],
)
def test_comparisons_combine_with_each_other_and_with_the_other_filters(typed: str, names: list[str]) -> None:
    assert _found(typed) == names


@pytest.mark.parametrize(
    ("typed", "problem"),
    [
        ("cpu>", "cpu> needs a value, such as 500m or 1.5"),
        ("age<", "age< needs a value, such as 90s, 2h or 3d"),
        ("age<soon", "'soon' cannot be compared with age: use a value such as 90s, 2h or 3d"),
        ("restarts>=many", "'many' cannot be compared with restarts: use a value such as 5"),
        ("node>3", "node is a text: compare it with = or !="),
        ("n=x", "n may be name or node: type more letters"),
        ("size>3", "no column 'size': use name, node, status, cpu, memory, restarts, age"),
    ],
)
def test_a_wrong_comparison_says_what_is_wrong_and_hides_nothing(typed: str, problem: str) -> None:
    parsed = parse_filter(typed, COLUMNS)
    assert parsed.problem == problem
    assert all(_passes(parsed, pod) for pod in PODS)


@given(st.text())
def test_every_text_is_a_valid_filter_of_a_table(typed: str) -> None:
    assert _passes(parse_filter(typed, COLUMNS), PODS[0]) in (True, False)


@given(st.integers(0, 10**9))
def test_a_duration_is_read_as_it_is_written(seconds: int) -> None:
    assert parse_duration(age_text(seconds)) <= seconds <= parse_duration(age_text(seconds)) * 1.2 + 1


def test_every_column_of_every_kind_can_be_compared() -> None:
    """A row without any values must pass or fail, never break the table."""
    for typed in TYPED:
        live = LiveRow("a", ClusterRef("lab", "alpha"), typed.kind, typed.row(metadata=Metadata("a")))
        for column in typed.shape.columns:
            title = column.title.replace(" ", "")
            sign, value = ("=", "x") if column.amount is None else ("<", "1h" if column.seconds else "1")
            parsed = parse_filter(f"{title}{sign}{value}", typed.shape.columns)
            assert parsed.problem == ""
            assert parsed.compare(live, NOW) in (True, False)
