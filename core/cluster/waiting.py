"""Waiting for a part of the cluster, with its reasons in the report."""

from __future__ import annotations

import asyncio
import re
from collections import defaultdict
from collections.abc import Awaitable, Callable, Mapping, Sequence

from core.cluster.context import ClusterContext
from core.engine.step import Change, Probe, Report
from core.support.backoff import Backoff
from core.support.deadlines import moved
from core.support.errors import Trouble, Unknown

_MAX_STAGES = 5
_NUMBER = re.compile(r"\d+")

_ETCD_PAUSES = (1.0, 1.0)
"""Seconds before each further check of an API server whose etcd may only be slow.

`/readyz` gives etcd two seconds, and repeats its result for one (k8s.io/apiserver, storagebackend/factory/etcd3.go).
"""


class WaitReasons:
    """Reports the reasons for waiting, each only once; it is progress when something is no longer waited for.

    So are the first few new reasons for each subject: what starts goes through stages, what flaps returns to them.
    """

    def __init__(self, report: Report) -> None:
        self._report = report
        self._reported: set[str] = set()
        self._stages: defaultdict[str, set[str | None]] = defaultdict(set)

    def report_new(self, pending: Sequence[Change]) -> bool:
        """Report what is new; returns whether that is progress."""
        lines = [f"waiting for {change.subject}{f': {change.after}' if change.after else ''}" for change in pending]
        for line in lines:
            if line not in self._reported:
                self._report(line)
        self._reported.update(lines)
        return self._note_stages({change.subject: _NUMBER.sub("", change.after) for change in pending})

    def _note_stages(self, reasons: Mapping[str, str]) -> bool:
        has_moved = False
        for subject in {*self._stages, *reasons}:
            stages, stage = self._stages[subject], reasons.get(subject)
            if stage not in stages and (stage is None or len(stages) < _MAX_STAGES):
                has_moved |= bool(stages)
                stages.add(stage)
        if has_moved:
            moved()
        return has_moved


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
        return "no control plane is running"
    for pause in _ETCD_PAUSES:
        if "[-]etcd" not in (problem := await _readiness_problem(context)):
            return problem
        await asyncio.sleep(pause)
    return await _readiness_problem(context)


async def _readiness_problem(context: ClusterContext) -> str:
    try:
        await (await context.api()).fetch("/readyz")
    except (Trouble, OSError, Unknown) as trouble:
        return str(trouble)
    return ""
