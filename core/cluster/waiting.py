"""Waiting for a part of the cluster, with its reasons in the report."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Sequence

from core.cluster.context import ClusterContext
from core.engine.step import Change, Probe, Report
from core.support.backoff import Backoff
from core.support.errors import Trouble, Unknown


class WaitReasons:
    """Reports the reasons for waiting, each only once."""

    def __init__(self, report: Report) -> None:
        self._report = report
        self._reported: set[str] = set()

    def report_new(self, pending: Sequence[Change]) -> None:
        lines = [f"waiting for {change.subject}{f': {change.after}' if change.after else ''}" for change in pending]
        for line in lines:
            if line not in self._reported:
                self._report(line)
        self._reported.update(lines)


async def wait_until_done(
    probe: Probe, report: Report, on_pending: Callable[[Sequence[Change]], Awaitable[None]] | None = None
) -> None:
    """Wait until a probe finds no more changes, and report what is pending."""
    reasons, pauses = WaitReasons(report), Backoff()
    while pending := await probe():
        reasons.report_new(pending)
        if on_pending:
            await on_pending(pending)
        await pauses.wait()


async def api_problem(context: ClusterContext) -> str:
    """Why the API cannot be used yet, empty if it can."""
    if not context.api_exists:
        return "the control plane does not exist yet"
    try:
        await (await context.api()).fetch("/readyz")
    except (Trouble, OSError, Unknown) as trouble:
        return str(trouble)
    return ""
