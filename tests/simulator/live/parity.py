"""Compares our table columns with those of the server, which kubectl also shows."""

from __future__ import annotations

import time

from core.api.objects import ClusterRef
from core.api.tables import LiveRow
from core.kube.client import paths
from core.kube.client.api import Cluster
from core.kube.client.decoding import TableRows
from core.kube.tables.kinds import TypedKind

_TIMES = frozenset({"AGE", "LAST SEEN", "LAST SCHEDULE", "DURATION"})
_NOTHING = frozenset({"", "<none>", "<unset>", "<unknown>", "None"})


async def differences(cluster: Cluster, typed: TypedKind) -> tuple[int, list[str]]:
    """The number of compared cells, and the cells that differ; columns that depend on the current time are skipped."""
    path = paths.collection(typed.kind.version, typed.kind.resource)
    form = TableRows()
    server = [row async for page in cluster.pages(path, form) for row in page[0]]
    typed_rows = {(row.metadata.uid): row for row in await cluster.list(path, typed.row)}
    titles = [column.name.upper() for column in form.columns]
    compared, wrong = 0, []
    for row in server:
        if row.metadata.uid not in typed_rows:
            continue
        live = LiveRow("", ClusterRef("", ""), typed.kind, typed_rows[row.metadata.uid])
        for column in typed.shape.columns:
            if column.title in titles and column.title not in _TIMES:
                server_cell, own_cell = str(row.cells[titles.index(column.title)]), column.text(live, time.time())
                compared += 1
                if server_cell != own_cell and not (server_cell in _NOTHING and own_cell in _NOTHING):
                    wrong.append(f"{row.metadata.name} {column.title}: {own_cell!r}, but {server_cell!r} on the server")
    return compared, wrong
