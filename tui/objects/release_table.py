"""The table of the revisions of a Helm release."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass

from core.api.live.releases import Revision
from tui.widgets.glyphs import State
from tui.widgets.health import age
from tui.widgets.table import Column, Table

KEYS = (
    ("enter", "Values"),
    ("a", "All values"),
    ("y", "Manifest"),
    ("n", "Notes"),
    ("h", "Hooks"),
    ("x", "Changes"),
    ("l", "Live"),
    ("u", "Objects"),
    ("U", "Roll back"),
    ("s", "Secrets"),
    ("esc", "Back"),
)
"""The keys of the table."""

STATES: Mapping[str, State] = {
    "deployed": "ready",
    "failed": "failed",
    "superseded": "unknown",
    "uninstalled": "unknown",
}
"""The state for Helm's word; all others mean that something is going on."""


@dataclass(frozen=True, slots=True)
class RevisionRow:
    """A row of the table."""

    revision: Revision

    @property
    def key(self) -> str:
        return str(self.revision.number)


def revisions_table() -> Table[RevisionRow]:
    """An empty table that lists the newest revision first."""
    return Table(
        [
            Column(
                "REVISION", lambda row, now: str(row.revision.number), lambda row: (-row.revision.number,), falling=True
            ),
            Column(
                "STATUS", lambda row, now: row.revision.status, lambda row: (row.revision.status,), shows_state=True
            ),
            Column("CHART", lambda row, now: row.revision.chart, lambda row: (row.revision.chart,)),
            Column("APP", lambda row, now: row.revision.app_version, lambda row: (row.revision.app_version,)),
            Column("UPDATED", _age, lambda row: (-(row.revision.updated or 0),), right=True, ages=True),
            Column(
                "MESSAGE",
                lambda row, now: row.revision.description,
                lambda row: (row.revision.description,),
                prose=True,
            ),
        ],
        lambda row: STATES.get(row.revision.status, "working"),
    )


def _age(row: RevisionRow, now: float) -> str:
    return age(now - row.revision.updated) if row.revision.updated is not None else ""
