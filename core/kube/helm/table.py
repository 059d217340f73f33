"""The table of Helm releases, with the columns of `helm list`."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from datetime import datetime

from core.api.live.releases import RELEASE
from core.api.objects import Kind
from core.api.tables import Column, Health, LiveRow, SortKey, TableShape
from core.kube.rows import Metadata
from core.kube.rows.common import Part
from core.kube.tables.columns import LABELS, NAME, NAMESPACE, age_column, number, text

HEALTHS: Mapping[str, Health] = {
    "deployed": "good",
    "superseded": "done",
    "uninstalled": "done",
    "failed": "bad",
    "uninstalling": "busy",
    "pending-install": "busy",
    "pending-upgrade": "busy",
    "pending-rollback": "busy",
}
"""The health for each status (helm/helm, pkg/release/common/status.go)."""


class ReleaseRow(Part, frozen=True):
    """A release in its latest revision; the chart is "" until it has been read.

    The metadata are those of the Secret or ConfigMap `stored`, with the name of the release.
    """

    metadata: Metadata
    revision: int
    status: str
    updated: datetime | None
    stored: Kind
    chart: str = ""
    app_version: str = ""


def _read_later(title: str, value: Callable[[ReleaseRow], str]) -> Column:
    def sort(live: LiveRow) -> SortKey:
        return (not value(live.row), value(live.row))

    return Column(title, lambda live, now: value(live.row), sort)


def _health(live: LiveRow) -> Health:
    return HEALTHS.get(live.row.status, "unknown")


SHAPE = TableShape(
    RELEASE,
    (
        NAMESPACE,
        NAME,
        number("REVISION", lambda row: int(row.revision)),
        text("STATUS", lambda row: str(row.status)),
        _read_later("CHART", lambda row: row.chart),
        _read_later("APP", lambda row: row.app_version),
        age_column("UPDATED", lambda row: row.updated),
        LABELS,
    ),
    _health,
)
