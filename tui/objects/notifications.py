"""Watches the objects that the user has marked for it, whatever is on the screen, and reports their changes."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from functools import partial

from textual.dom import DOMNode
from textual.worker import Worker

from core.api.live.clusters import Listing
from core.api.live.releases import RELEASE
from core.api.objects import ClusterRef, Target
from core.api.tables import LiveRow, TableQuery, TableShape
from core.support.errors import Refusal
from tui.objects.live_table import STATE_OF
from tui.state.shared import SharedState, describe_error
from tui.widgets.background_work import start_worker
from tui.widgets.messages import Notice

MOST_WATCHED = 20
"""Each object has a connection of its own."""


@dataclass(frozen=True, slots=True)
class _Name:
    """What is watched: whichever object has this name, so that one that is created again is reported too."""

    cluster: ClusterRef
    kind: str
    namespace: str
    name: str


class Notifications:
    """The watches end with `node`; `report` gets each change, and `count_changed` is called when one begins or ends."""

    def __init__(
        self, node: DOMNode, shared: SharedState, report: Callable[[Notice], None], count_changed: Callable[[], None]
    ) -> None:
        self._node = node
        self._shared = shared
        self._report = report
        self._count_changed = count_changed
        self._watches: dict[_Name, Worker[None]] = {}

    def __len__(self) -> int:
        return len(self._watches)

    def toggle(self, targets: Sequence[Target]) -> bool:
        """Watch these objects, or stop if all of them are watched; returns whether they are watched now.

        Raises:
            Refusal: there would be too many.
        """
        new = {name: target for target in targets if (name := _name_of(target)) not in self._watches}
        if len(self._watches) + len(new) > MOST_WATCHED:
            raise Refusal(f"at most {MOST_WATCHED} objects can be watched", fix="mark fewer, or use `:notify off`")
        for name, target in new.items():
            self._watches[name] = start_worker(self._node, partial(self._watch, target), "notify", exclusive=False)
        self._stop([] if new else [_name_of(target) for target in targets])
        return bool(new)

    def stop(self, cluster: ClusterRef | None = None) -> None:
        """Stop watching the objects of a cluster, or all."""
        self._stop([name for name in self._watches if cluster in (None, name.cluster)])

    def _stop(self, names: Sequence[_Name]) -> None:
        for name in set(names) & self._watches.keys():
            self._watches.pop(name).cancel()
        self._count_changed()

    async def _watch(self, target: Target) -> None:
        # Releases are listed by their Secrets, which have other names.
        fields = "" if target.kind == RELEASE else f"metadata.name={target.name}"
        columns = tuple(column for view in self._shared.views for column in view.columns)
        namespaces = (target.namespace,) if target.namespace else ()
        query = TableQuery((target.cluster,), target.kind.id, namespaces, fields=fields, columns=columns)
        try:
            async with self._shared.backend().tables.listing(query) as listing:
                await self._follow(listing, target)
        except Exception as error:
            self._report(Notice(f"{target} in {target.cluster} is no longer watched: {describe_error(error)}"))
            self._stop([_name_of(target)])

    async def _follow(self, listing: Listing, target: Target) -> None:
        subject, before, known, lost = f"{target} in {target.cluster}", None, False, False
        version = getattr(getattr(target.row, "metadata", None), "resource_version", "")
        async for _ in listing.changes():
            trouble = next((source.trouble for source in listing.sources if source.since is not None), "")
            if trouble and not lost:
                self._report(Notice(f"{subject} cannot be watched for now: {trouble}", "stale"))
            lost = bool(trouble)
            if not all(source.synced for source in listing.sources):
                known = False
                continue
            row = next((row for row in listing.rows.values() if _name_of(row.target) == _name_of(target)), None)
            if known and (change := describe_change(listing.shape, before, row, self._shared.clock())):
                state = STATE_OF[listing.shape.health(row)] if row is not None else "degraded"
                self._report(Notice(f"{subject}: {change}", state))
            elif version and (row is None or row.row.metadata.resource_version != version):
                # Between the key and the first list; the table's row may have other cells, and cannot be compared.
                self._report(Notice(f"{subject}: {'deleted' if row is None else 'changed'}", "degraded"))
            before, known, version = row, True, ""


def _name_of(target: Target) -> _Name:
    return _Name(target.cluster, target.kind.id, target.namespace, target.name)


def describe_change(shape: TableShape, before: LiveRow | None, after: LiveRow | None, now: float) -> str:
    """How an object has changed; "" if only by the passing of time, or by a heartbeat in its status."""
    if before is None or after is None:
        return "" if before is after else "created" if before is None else "deleted"
    old, new = before.row.metadata, after.row.metadata
    if old.uid != new.uid and after.kind != RELEASE:
        return "deleted and created again"
    cells = [
        f"{column.title} {was} → {text}"
        for column in shape.columns
        if not column.seconds and (was := column.text(before, now)) != (text := column.text(after, now))
    ]
    if cells:
        return ", ".join(cells)
    if new.deletion_timestamp != old.deletion_timestamp:
        return "is being deleted"
    # Objects without a status or a generation, such as ConfigMaps, get a new version only when they are edited.
    is_plain = not (new.generation or hasattr(after.row, "status"))
    edited = (old.generation, old.labels) != (new.generation, new.labels)
    return "edited" if edited or (is_plain and old.resource_version != new.resource_version) else ""
