"""The option `--no-skips`, with which a test fails if it is skipped for want of something, and a run if none ran."""

from __future__ import annotations

from collections.abc import Generator
from typing import TypeVar

import pytest

NOT_APPLICABLE = "not applicable: "
"""Begins the reason for a skip that no installation could prevent, such as another kind of kernel."""

Report = TypeVar("Report", pytest.TestReport, pytest.CollectReport)


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--no-skips", action="store_true", help="fail the tests that are skipped for want of something")


@pytest.hookimpl(wrapper=True, tryfirst=True)
def pytest_runtest_makereport(item: pytest.Item) -> Generator[None, pytest.TestReport, pytest.TestReport]:
    return _fail_skip((yield), item.config)


@pytest.hookimpl(wrapper=True, tryfirst=True)
def pytest_make_collect_report(
    collector: pytest.Collector,
) -> Generator[None, pytest.CollectReport, pytest.CollectReport]:
    return _fail_skip((yield), collector.config)


def pytest_sessionfinish(session: pytest.Session) -> None:
    reporter = session.config.pluginmanager.get_plugin("terminalreporter")
    is_strict = session.config.getoption("--no-skips") and not hasattr(session.config, "workerinput")
    if is_strict and session.exitstatus == pytest.ExitCode.OK and reporter and not reporter.stats.get("passed"):
        reporter.write_line("\nno test ran")
        session.exitstatus = pytest.ExitCode.NO_TESTS_COLLECTED


def _fail_skip(report: Report, config: pytest.Config) -> Report:
    if report.skipped and config.getoption("--no-skips"):
        reason = report.longrepr[2] if isinstance(report.longrepr, tuple) else str(report.longrepr)
        if NOT_APPLICABLE not in reason:
            report.outcome, report.longrepr = "failed", reason
    return report
