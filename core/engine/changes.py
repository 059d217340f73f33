"""Describes changes as text: as a summary, or as a diff."""

from __future__ import annotations

import difflib
from collections import Counter
from collections.abc import Iterator, Sequence

from core.engine.step import Change
from core.support.spelling import counted

MAX_SUBJECTS = 5

MAX_LINES = 500
"""Maximum number of lines kept of a step's diff; enough for every file that the product writes."""

ACTION_SYMBOLS = {
    "create": "+",
    "update": "~",
    "delete": "-",
    "start": "▸",
    "restart": "↻",
    "stop": "■",
    "run": "▸",
    "wait": "…",
}


def describe_count(changes: Sequence[Change]) -> str:
    """The number of changes as text: "1 change", "3 changes"."""
    return counted(len(changes), "change")


def summarise(changes: Sequence[Change]) -> str:
    """List the changes by name: "create file /etc/hosts, restart unit etcd.service and 4 more"."""
    subjects = ", ".join(f"{change.action} {change.subject}" for change in changes[:MAX_SUBJECTS])
    rest = len(changes) - MAX_SUBJECTS
    return f"{subjects} and {rest} more" if rest > 0 else subjects


def diff_lines(change: Change) -> list[str]:
    """The unified diff of a change without its header; for single-line texts, only the removed and the added line."""
    if "\n" not in change.before + change.after:
        return [line for line in (f"-{change.before}", f"+{change.after}") if len(line) > 1]
    lines = difflib.unified_diff(change.before.splitlines(), change.after.splitlines(), lineterm="", n=2)
    return list(lines)[2:]


def list_changes(changes: Sequence[Change]) -> str:
    """List the changes with their numbers of added and removed lines; without content, so it may be stored."""
    lines = [
        f"{ACTION_SYMBOLS[change.action]} {change.action} {change.subject}{_line_counts(change)}" for change in changes
    ]
    omitted = len(lines) - MAX_LINES
    return "\n".join([*lines[:MAX_LINES], *([f"… {omitted} more"] if omitted > 0 else [])])


def _line_counts(change: Change) -> str:
    """The number of added and removed lines of a multi-line text; "" for a secret."""
    if change.secret or "\n" not in change.before + change.after:
        return ""
    counts = Counter(line[0] for line in diff_lines(change))
    return f"  (+{counts['+']} −{counts['-']} lines)"


def diff_text(changes: Sequence[Change]) -> str:
    """All changes with their diffs, as shown in plans; the content of secrets is hidden."""
    lines = [line for change in changes for line in _lines(change)]
    omitted = len(lines) - MAX_LINES
    return "\n".join([*lines[:MAX_LINES], *([f"… {counted(omitted, 'more line')}"] if omitted > 0 else [])])


def _lines(change: Change) -> Iterator[str]:
    hidden = "  (content hidden)" if change.secret else ""
    yield f"{ACTION_SYMBOLS[change.action]} {change.action} {change.subject}{hidden}"
    if not change.secret:
        yield from (f"    {line}" for line in diff_lines(change))
