"""The table of an environment's runs."""

from __future__ import annotations

from dataclasses import dataclass

from core.agent.common.periods import format_duration
from core.api.status import DeploymentStatus
from core.support.times import local_time
from tui.runs.report import STATES
from tui.widgets.table import Column, Table

KEYS = (
    ("enter", "Steps and report"),
    ("y", "Document"),
    ("x", "Changes"),
    ("r", "Reload"),
    ("esc", "Back"),
)
"""The keys of the table."""


@dataclass(frozen=True, slots=True)
class RunRow:
    """A row of the table."""

    deployment: DeploymentStatus

    @property
    def key(self) -> str:
        return str(self.deployment.number)


def runs_table() -> Table[RunRow]:
    """An empty table that lists the newest run first."""
    return Table(
        [
            Column(
                "RUN", lambda row, now: str(row.deployment.number), lambda row: (-row.deployment.number,), falling=True
            ),
            Column("ACTION", lambda row, now: row.deployment.action, lambda row: (row.deployment.action,)),
            Column(
                "RESULT", lambda row, now: row.deployment.state, lambda row: (row.deployment.state,), shows_state=True
            ),
            Column(
                "STARTED", lambda row, now: local_time(row.deployment.started), lambda row: (row.deployment.started,)
            ),
            Column("TOOK", _took, lambda row: (row.deployment.ended or 0,), right=True, ages=True),
            Column("BY", lambda row, now: row.deployment.owner, lambda row: (row.deployment.owner,)),
        ],
        lambda row: STATES.get(row.deployment.state, "unknown"),
    )


def _took(row: RunRow, now: float) -> str:
    ended = row.deployment.ended
    return format_duration((ended if ended is not None else now) - row.deployment.started)
