"""The heading of a table of live objects."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from core.actions import action
from core.agent.common.periods import age_text
from core.api.live.derived import PERMISSIONS
from core.api.objects import Kind
from core.api.status import ComponentStatus
from core.api.tables import SourceState
from core.support.lazy_dataclasses import dataclass
from tui.objects.live_table import staleness
from tui.objects.object_view import ObjectView
from tui.state.console_actions import key_text
from tui.widgets.glyphs import Glyphs
from tui.widgets.text import EMPTY, Line, Span, aligned, format_count, spread, wrap_text

_HOST_ACTIONS = {
    "stats": "CPU, memory and traffic",
    "container-shell": "a shell in the container that is selected in the tree",
    "passwords": "generated passwords",
}


@dataclass(frozen=True, slots=True)
class TableStatus:
    """The state of a table: `rows` of `total` rows are visible, `marked` ones are marked.

    `kind` is the kind of the rows, None until the clusters have reported it.
    """

    view: ObjectView | None
    kind: Kind | None = None
    rows: int = 0
    total: int = 0
    marked: int = 0
    only_faults: bool = False
    trouble: str = ""
    sources: Sequence[SourceState] = ()
    path: tuple[str, ...] = ()
    """The path of the selected line. The header shows it, so the table's heading does not repeat its context."""


def objects_heading(status: TableStatus, width: int, now: float, glyphs: Glyphs) -> list[Line]:
    """The table's kind, scope and filters, followed by errors and stale sources."""
    view = status.view
    if view is None:
        return [(Span("objects: select a part of a deployed cluster", "dim"),)]
    left = [
        Span(view.title or _resource_name(view, status.kind), "strong"),
        Span(f"   {_scope(view, status.kind, status.sources, status.path)}", "dim"),
    ]
    if view.filter:
        left += [Span("   filter: ", "dim"), Span(view.filter, "match")]
    left += [Span("   only faults", "warn")] if status.only_faults else []
    left += [Span(f"   {status.marked} marked", "accent")] if status.marked else []
    right: Line = (Span(_counts(status), "dim"),)
    lines = [spread(tuple(left), right, width, glyphs.ellipsis)]
    if status.trouble:
        lines += wrap_text((glyphs.mark("failed"), Span(" ")), glyphs.fold(status.trouble), width, "bad")
    lost = staleness(status.sources, now)
    if lost:
        lines += wrap_text((glyphs.mark("stale"), Span(" ")), glyphs.fold(lost), width, "stale")
    return lines


def placeholder(status: TableStatus) -> str:
    """The placeholder of an empty table."""
    view = status.view
    if view is None or status.trouble:
        return ""
    if status.sources and all(_is_unreadable(source) for source in status.sources):
        return ""
    if _is_loading(status):
        return f"loading {_resource_name(view, status.kind)}"
    if status.total:
        return "no matches for the filter" if view.filter else "no faults"
    return f"no {_resource_name(view, status.kind)} here"


def _resource_name(view: ObjectView, kind: Kind | None) -> str:
    """The resource name of the kind, or the typed one until it is known."""
    if kind == PERMISSIONS:
        return "permissions"
    return kind.resource if kind is not None else view.query.resource


def _scope(view: ObjectView, kind: Kind | None, sources: Sequence[SourceState], path: Sequence[str]) -> str:
    query = view.query
    clusters = str(query.clusters[0]) if len(query.clusters) == 1 else f"{len(query.clusters)} clusters"
    everywhere = "all namespaces" if kind is not None and kind.namespaced else ""
    # A user without rights in the whole cluster sees fewer namespaces than those that were asked for.
    only = dict.fromkeys(source.namespace for source in sources)
    everywhere = everywhere if "" in only or not only else f"only {', '.join(only)}"
    namespaces = (", ".join(query.namespaces) or everywhere) if kind is None or kind.namespaced else ""
    without = sum(bool(source.trouble) and source.since is None for source in sources)
    clusters += f", {without} without {_resource_name(view, kind)}" if without else ""
    parts = ["" if clusters in path else clusters, namespaces, query.labels, query.fields if not view.title else ""]
    return "   ".join(part for part in parts if part)


def _counts(status: TableStatus) -> str:
    count = f"{status.rows:,}" if status.rows == status.total else f"{status.rows:,} of {status.total:,}"
    return f"loading {count}" if status.sources and _is_loading(status) else count


def _is_loading(status: TableStatus) -> bool:
    """Whether rows are still to come: not from clusters that cannot be read."""
    return not status.sources or not all(source.synced or _is_unreadable(source) for source in status.sources)


def _is_unreadable(source: SourceState) -> bool:
    return not source.synced and source.since is not None


def host_lines(host: ComponentStatus, keys: Mapping[str, str], glyphs: Glyphs) -> list[Line]:
    """The lines shown instead of objects for a Docker host: its containers, then the keys that act on them."""
    containers = ((item.name, item.status, str(item.restarts), age_text(item.age_seconds)) for item in host.instances)
    header, *rows = aligned([("NAME", "STATUS", "RESTARTS", "AGE"), *containers])
    title = Span(f"Docker host {host.name}", "strong"), Span(f"   {format_count(len(rows), 'container')}", "dim")
    hints = [
        (Span(f"{key_text(action(name), keys) or 'ctrl+p'}  ", "key"), Span(text))
        for name, text in _HOST_ACTIONS.items()
    ]
    return [title, (Span(header, "dim"),), *((Span(glyphs.fold(row)),) for row in rows), EMPTY, *hints]
