"""The table of runs in progress in all environments."""

from __future__ import annotations

from dataclasses import dataclass

from core.agent.common.periods import format_duration
from core.progress.run_view import RunView
from tui.runs.report import STATES
from tui.widgets.table import Column, Table, natural_key

KEYS = (("enter", "Open"), ("K", "Cancel"), ("H", "Pause or resume"), ("esc", "Back"))
"""The keys of the table."""


@dataclass(frozen=True, slots=True)
class LiveRunRow:
    """The run of an environment; it stays in the table after it ends."""

    environment: str
    run: RunView

    @property
    def key(self) -> str:
        return self.environment


def live_runs_table() -> Table[LiveRunRow]:
    """An empty table of runs, sorted by environment."""
    return Table(
        [
            Column("ENVIRONMENT", lambda row, now: row.environment, lambda row: (natural_key(row.environment),)),
            Column("RUN", lambda row, now: str(row.run.deployment.number), lambda row: (row.run.deployment.number,)),
            Column("ACTION", lambda row, now: row.run.deployment.action, lambda row: (row.run.deployment.action,)),
            Column("STATE", lambda row, now: _state(row), lambda row: (_state(row),), shows_state=True),
            Column("STEPS", lambda row, now: _steps(row), lambda row: (row.run.done,), right=True),
            Column("TOOK", _took, lambda row: (row.run.deployment.started,), right=True, ages=True),
            Column("LEFT", _left, lambda row: (row.run.deployment.started,), right=True, ages=True),
            Column("CURRENT STEPS", lambda row, now: _activity(row), lambda row: (_activity(row),)),
            Column("BY", lambda row, now: row.run.deployment.owner, lambda row: (row.run.deployment.owner,), wide=True),
        ],
        lambda row: "failed" if row.run.failed else STATES.get(row.run.deployment.state, "unknown"),
    )


def _state(row: LiveRunRow) -> str:
    run = row.run
    return f"{run.state}, {len(run.failed)} failed" if run.failed and run.running else run.state


def _steps(row: LiveRunRow) -> str:
    return f"{row.run.done} of {len(row.run.steps)}" if row.run.steps else ""


def _took(row: LiveRunRow, now: float) -> str:
    deployment = row.run.deployment
    return format_duration((deployment.ended if deployment.ended is not None else now) - deployment.started)


def _left(row: LiveRunRow, now: float) -> str:
    left = row.run.remaining(now) if row.run.running else None
    return f"about {format_duration(left)}" if left is not None else ""


def _activity(row: LiveRunRow) -> str:
    """The steps in progress, or the result of a finished run."""
    working = [f"{step.subject} ({step.kind.stage})" for step in row.run.steps.values() if step.state == "working"]
    return ", ".join(dict.fromkeys(working)) if row.run.running else row.run.text
