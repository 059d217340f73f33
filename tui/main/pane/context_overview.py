"""The overview of a kubeconfig's context: its server, its user, its resource usage, and why it cannot connect."""

from __future__ import annotations

from tui.main.pane.hints import Hints
from tui.main.pane.sheet import Sheet, SheetRow
from tui.main.pane.usage_rows import usage_rows
from tui.state.contexts import ContextStatuses, OpenContext
from tui.state.shared import SharedState
from tui.state.tree import TreeLine
from tui.widgets.text import Span, format_count

_STATE_LABELS = {
    "ready": "connected",
    "working": "connecting",
    "unknown": "not connected yet",
    "failed": "no connection",
    "stale": "connection lost",
}


def context_overview(line: TreeLine, context: OpenContext, shared: SharedState) -> Sheet:
    """The state and the facts of a context, with its usage or that of the selected namespace."""
    status, state = context.status, context.state
    details = [
        SheetRow("server", status.server),
        SheetRow("version", context.details.version if context.details else ""),
        SheetRow("user", status.user),
        SheetRow("default namespace", status.namespace),
        SheetRow("namespaces", _namespaces(context)),
        SheetRow("kubeconfig", status.file),
    ]
    return Sheet(
        state,
        _STATE_LABELS.get(state, state),
        status.server,
        causes=[text for text in (status.message, context.trouble) if text],
        keys=[Hints(line, shared).binding("tree.retry", "Retry now")] if context.trouble else [],
        sections={"Usage": list(usage_rows(line, shared)), "Details": details},
    )


def _namespaces(context: OpenContext) -> str:
    if context.details is None:
        return ""
    if context.details.limited:
        return "only those that you name: you may not list them"
    return f"{len(context.details.namespaces):,}"


def group_overview(line: TreeLine, contexts: ContextStatuses) -> Sheet:
    """The contexts of a group with their states."""
    rows = [
        SheetRow(context.status.name, context.trouble or _STATE_LABELS.get(context.state, context.state), context.state)
        for context in contexts
        if contexts.group_of(context.status.name) == line.name
    ]
    headline = f"{sum(row.state == 'ready' for row in rows)} of {format_count(len(rows), 'context')} connected"
    command = (Span(f":pods @{line.name}", "key"), Span(" lists the pods of all of them"))
    return Sheet(line.state, headline, keys=[command], sections={"Contexts": rows})
