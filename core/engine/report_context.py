"""Gives nested code access to the current run's report without passing it as an argument."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar

from core.engine.step import Level, Report

_REPORT: ContextVar[Report | None] = ContextVar("report", default=None)


@contextmanager
def reporting_to(report: Report) -> Iterator[None]:
    """Send lines from `add_report_line` to `report` inside this block, and in tasks started in it."""
    before = _REPORT.set(report)
    try:
        yield
    finally:
        _REPORT.reset(before)


def add_report_line(text: str, level: Level = "info") -> None:
    """Add a line to the current run's report; does nothing outside of a run."""
    report = _REPORT.get()
    if report is not None:
        report(text, level)
