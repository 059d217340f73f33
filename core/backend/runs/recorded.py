"""Recorded runs with their steps and reports."""

from __future__ import annotations

from collections.abc import Sequence
from typing import cast

import msgspec

from core.api.home.runs import RunRecord, StepRecord
from core.api.status import ReportLine
from core.engine.downtime import Downtime
from core.store.deployments import Deployment
from core.store.downtime import stored_downtime
from core.store.journal import JournalEntry
from core.store.lines import LineRecord
from core.store.store import Store
from core.support.decodable import decodable


def recorded_run(store: Store, deployment: Deployment) -> RunRecord:
    """A run with its steps in order of their start, and its report."""
    lines = tuple(report_line(line) for line in store.lines.after(deployment.id))
    entries: dict[str, list[JournalEntry]] = {}
    for entry in store.journal.of(deployment.id):
        entries.setdefault(entry.step, []).append(entry)
    steps = tuple(_record(step_entries) for step_entries in entries.values())
    downtimes = msgspec.convert(stored_downtime(store, deployment), decodable(tuple[Downtime, ...]))
    return RunRecord(deployment.number, deployment.document, steps, lines, downtimes)


def report_line(line: LineRecord) -> ReportLine:
    """A stored line as a front end shows it."""
    return ReportLine(line.number, line.time, line.component, cast("str", line.level), line.text, line.target)


def _record(entries: Sequence[JournalEntry]) -> StepRecord:
    last = entries[-1]
    outcome = "running" if last.event == "intent" else last.event
    began = entries[0].time if entries[0].event == "intent" else entries[0].time - (entries[0].seconds or 0)
    texts = dict.fromkeys(entry.text for entry in entries if entry.text)
    changes = dict.fromkeys(line for entry in entries for line in entry.changes.splitlines())
    return StepRecord(
        last.step,
        last.component,
        last.target,
        last.phase,
        outcome,
        began,
        last.seconds,
        max(entry.attempt for entry in entries),
        "\n".join(texts),
        "\n".join(changes),
        None if outcome == "running" else last.time,
    )
