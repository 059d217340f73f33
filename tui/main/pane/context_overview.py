"""The overview of a kubeconfig's context: its server, its user, and why it cannot connect."""

from __future__ import annotations

from tui.main.pane.overview import fact_lines
from tui.state.contexts import ContextStatuses, OpenContext
from tui.widgets.glyphs import TONE_OF, Glyphs
from tui.widgets.text import EMPTY, Line, Span, format_count, wrap_text

_STATE_LABELS = {
    "ready": "connected",
    "working": "connecting",
    "unknown": "not connected yet",
    "failed": "no connection",
    "stale": "connection lost",
}


def context_overview(context: OpenContext, width: int, glyphs: Glyphs) -> list[Line]:
    """The state and the facts of a context, wrapped to the width."""
    status, state = context.status, context.state
    state_line: Line = (glyphs.mark(state), Span(f" {_STATE_LABELS.get(state, state)}", "strong"))
    lines = [EMPTY, state_line]
    for text in filter(None, (status.message, context.trouble)):
        lines += [EMPTY, *wrap_text((Span("  "),), glyphs.fold(text), width, TONE_OF[state])]
    facts = [
        ("server", status.server),
        ("version", context.details.version if context.details else ""),
        ("user", status.user),
        ("namespace", status.namespace),
        ("namespaces", _namespaces(context)),
        ("kubeconfig", status.file),
    ]
    return [*lines, *fact_lines(facts, width, glyphs)]


def _namespaces(context: OpenContext) -> str:
    if context.details is None:
        return ""
    if context.details.limited:
        return "only those that you name: you may not list them"
    return format_count(len(context.details.namespaces), "namespace")


def group_overview(name: str, contexts: ContextStatuses, width: int, glyphs: Glyphs) -> list[Line]:
    """The contexts of a group with their states."""
    lines = [EMPTY]
    for context in contexts:
        if contexts.group_of(context.status.name) == name:
            prefix: Line = (glyphs.mark(context.state), Span(f" {context.status.name}  ", "strong"))
            lines += wrap_text(prefix, context.trouble or _STATE_LABELS.get(context.state, context.state), width, "dim")
    return [*lines, EMPTY, *wrap_text(EMPTY, f":pods @{name} lists the pods of all of them", width, "dim")]
