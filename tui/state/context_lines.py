"""The lines of the tree for contexts of kubeconfigs, their groups and their namespaces."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from core.api.status import EnvironmentStatus
from tui.state.contexts import ContextStatuses, OpenContext
from tui.state.statuses import Branch
from tui.state.tree import LineKey, TreeLine
from tui.widgets.health import worst
from tui.widgets.text import format_count

_NOTES = {"unknown": "", "working": "connecting", "failed": "no connection", "stale": "connection lost"}


def context_lines(statuses: ContextStatuses) -> Iterator[TreeLine]:
    """A line for each context, and below it its namespaces once it is connected; groups come last."""
    groups: dict[str, list[OpenContext]] = {}
    for context in statuses:
        groups.setdefault(statuses.group_of(context.status.name), []).append(context)
    for context in groups.pop("", []):
        yield from _lines(context, ())
    for name, contexts in groups.items():
        key = statuses.group_key(name)
        yield _group_line(name, key, contexts)
        for context in contexts:
            yield from _lines(context, key)


def _group_line(name: str, key: LineKey, contexts: Sequence[OpenContext]) -> TreeLine:
    """A group; it is expanded if it contains the current context."""
    connected = [context.state for context in contexts if context.state != "unknown"]
    branch = Branch(EnvironmentStatus(key[-1], "ready", "kubeconfig", False), live=True)
    count, expanded = format_count(len(contexts), "context"), any(context.status.current for context in contexts)
    return TreeLine(key, "group", 0, worst(connected), name, branch, tag=count, expandable=True, expanded=expanded)


def _lines(context: OpenContext, parent: LineKey) -> Iterator[TreeLine]:
    status, details = context.status, context.details
    key, branch = (*parent, str(status.cluster)), context.branch
    note = "log in" if status.message else _NOTES.get(context.state, "")
    yield TreeLine(
        key,
        "context",
        len(parent),
        context.state,
        status.name,
        branch,
        note=note,
        tag=details.version.removeprefix("v") if details else "current" if status.current and not note else "",
        expandable=bool(details),
        expanded=status.current,
        cluster=status.cluster,
        namespaces=context.namespaces,
    )
    if details is None:
        return
    for name in details.namespaces:
        yield TreeLine(
            (*key, name),
            "namespace",
            len(key),
            context.state,
            name,
            branch,
            cluster=status.cluster,
            namespaces=(name,),
            uid=details.uids.get(name, ""),
        )
