"""The rows of a table of live objects, with the keys that copy and sort."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from dataclasses import replace
from typing import ClassVar

from textual.binding import BindingType

from core.api.live.trees import TreeRow
from core.api.objects import Target
from core.api.tables import LiveRow
from tui.key_names import keyless
from tui.objects.live_table import column_number
from tui.objects.table_filter import CHUNK
from tui.widgets.messages import Copy, Notice
from tui.widgets.table_lines import TableLines


def is_finished_pod(row: LiveRow) -> bool:
    """Whether a row is a pod that has succeeded or failed for good."""
    if row.kind.built_in != "Pod" or (isinstance(row, TreeRow) and row.container):
        return False
    return getattr(getattr(row.row, "status", None), "phase", "") in ("Succeeded", "Failed")


class ObjectLines(TableLines):
    """Its rows are `LiveRow`s."""

    BINDINGS: ClassVar[list[BindingType]] = [
        keyless("copy_namespace", "Copy the namespace", id="objects.copy-namespace"),
        *(
            keyless(f"sort_by('{name.upper()}')", f"Sort by {name}, or reverse", id=f"objects.sort-{name}")
            for name in ("name", "namespace", "status", "age")
        ),
    ]

    @property
    def targets(self) -> list[Target]:
        """The chosen objects, each once: several containers of a pod stand for the pod."""
        targets: dict[object, Target] = {}
        for target in (row.target for row in self.chosen if isinstance(row, LiveRow)):
            identity = (target.cluster, target.kind.id, target.namespace, target.name, target.uid)
            targets[identity] = replace(target, container="") if identity in targets else target
        return list(targets.values())

    def mark_finished_pods(self) -> bool:
        """Mark the finished pods that pass the filter, and nothing else; returns whether there are any."""
        keys = [self.table[at].key for at in range(len(self.table)) if is_finished_pod(self.table[at])]
        if keys:
            self.table.marked = dict.fromkeys(keys)
            self.rearrange()
        return bool(keys)

    async def add_remaining(self, rows: Sequence[LiveRow]) -> None:
        """Add the rows after the first chunk, in chunks, and show them together at the end."""
        if len(rows) <= CHUNK:
            return
        for start in range(CHUNK, len(rows), CHUNK):
            await asyncio.sleep(0)
            self.table.put(rows[start : start + CHUNK])
        await asyncio.sleep(0)
        self.table.arrange()
        self.rearrange()

    def go_to(self, name: str) -> None:
        """Move the cursor to the object with this name, if there is one."""
        row = next((row for row in self.table.rows if row.name == name), None)
        if row is not None:
            self.select(row.key)

    def copy_names(self) -> None:
        """Copy the names of the chosen rows."""
        self._copy([row.name for row in self.chosen if isinstance(row, LiveRow)], "names")

    def action_copy_namespace(self) -> None:
        self._copy(list(dict.fromkeys(row.namespace for row in self.chosen if row.namespace)), "namespaces")

    def _copy(self, texts: list[str], plural: str) -> None:
        if texts:
            self.app.post_message(Copy("\n".join(texts), texts[0] if len(texts) == 1 else f"{len(texts)} {plural}"))

    def action_sort_by(self, title: str) -> None:
        number = column_number(self.table.columns, title)
        if number is None:
            self.post_message(Notice(f"this table has no column {title}", "unknown"))
            return
        self.table.sort_by(number, descending=number == self.table.sort and not self.table.descending)
        self.rearrange()
