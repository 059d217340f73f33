"""The table of changes, its heading, and the full text of a change."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime

from core.api.live.changes import Change, ChangesQuery, ChangeType, Timeline
from core.support.times import local_time
from tui.objects.live_table import STATE_OF
from tui.objects.usage_columns import sparkline
from tui.widgets.glyphs import Glyphs, State
from tui.widgets.table import Column, Table, natural_key
from tui.widgets.text import Line, Span, format_count, spread

PERIODS = (600.0, 3600.0, 86400.0)
"""The periods that one key cycles through, in seconds."""

KEYS = (
    ("enter", "Open"),
    ("/", "Filter"),
    ("t", "Period"),
    ("x", "Compare"),
    ("d", "Describe"),
    ("l", "Logs"),
    ("o", "Show object"),
    ("esc", "Back"),
)

_LABELS: Mapping[ChangeType, str] = {
    "rollout": "rollout",
    "scale": "scaled",
    "edit": "edited",
    "create": "created",
    "delete": "deleted",
    "restart": "restart",
    "eviction": "evicted",
    "scheduling": "pending",
    "node": "node",
    "warning": "warning",
    "release": "release",
    "operation": "action",
    "deployment": "run",
}

_SHORT = {
    "configmap": "cm",
    "cronjob": "cj",
    "daemonset": "ds",
    "deployment": "deploy",
    "horizontalpodautoscaler": "hpa",
    "namespace": "ns",
    "networkpolicy": "netpol",
    "persistentvolumeclaim": "pvc",
    "poddisruptionbudget": "pdb",
    "service": "svc",
    "statefulset": "sts",
}
"""kubectl's short names of long kinds."""

_COUNTED: tuple[tuple[tuple[ChangeType, ...], str], ...] = (
    (("rollout", "release", "deployment"), "rollout"),
    (("restart",), "restart"),
    (("node", "eviction"), "node event"),
    (("edit", "scale", "create", "delete", "operation"), "edit"),
    (("warning", "scheduling"), "warning"),
)
"""What the heading counts."""

_EMPHASISED = ("rollout", "release", "run")
"""The changes that matter most when something broke."""

_CHANGED = re.compile(r"(?P<times>^×[\d,]+)|(?P<old>\S+ (?:→|->) )(?P<new>[^\s,]+)")
"""The number of times, and a value before and after."""

_STEPS = 30
"""The number of columns of the heading's activity."""


@dataclass(frozen=True, slots=True)
class ChangeRow:
    """A row of the table."""

    change: Change

    @property
    def key(self) -> str:
        return self.change.key

    @property
    def object(self) -> str:
        """The object as kubectl names it, "deploy/web": the workload if it happened to several of its pods."""
        change = self.change
        if change.target is None:
            return change.subject
        subject = change.owner if change.owner and len(change.details) > 1 else change.subject
        kind, _, name = subject.partition(" ")
        return f"{_SHORT.get(kind.lower(), kind.lower())}/{name}" if name else subject

    @property
    def text(self) -> str:
        """What changed, and how often."""
        change = self.change
        return f"×{change.count} {change.text}" if change.count > 1 else change.text


def changes_table(query: ChangesQuery) -> Table[ChangeRow]:
    """An empty table with the newest change first; clusters and namespaces are shown if there are several."""
    long = query.seconds > 6 * 3600
    columns: list[Column[ChangeRow]] = [
        Column("TIME", lambda row, now: _clock(row.change.time, long), lambda row: (-row.change.time,), falling=True),
        Column("WHAT", lambda row, now: _LABELS[row.change.what], lambda row: (row.change.what,), shows_state=True),
        Column("OBJECT", lambda row, now: row.object, lambda row: (natural_key(row.object),), names=True),
        Column("CHANGE", lambda row, now: row.text, lambda row: (row.text,), prose=True),
        Column("WHO", lambda row, now: row.change.who, lambda row: (row.change.who,), sparse=True),
    ]
    if query.target is None and len(query.namespaces) != 1:
        columns.append(Column("NAMESPACE", lambda row, now: row.change.namespace, lambda row: (row.change.namespace,)))
    if len(query.clusters) > 1:
        columns.append(
            Column("CLUSTER", lambda row, now: str(row.change.cluster), lambda row: (str(row.change.cluster),))
        )
    return Table(columns, change_state)


def change_state(row: ChangeRow) -> State:
    """The state that a change left behind."""
    return STATE_OF[row.change.health]


def search_text(row: ChangeRow) -> str:
    """The text that the filter searches."""
    change = row.change
    parts = [_LABELS[change.what], row.object, change.subject, row.text, change.who, change.namespace]
    return " ".join([*parts, str(change.cluster)])


def emphasised(line: Line) -> Line:
    """A row in which rollouts, new values and numbers of times stand out."""
    return tuple(part for span in line for part in _parts(span))


def _parts(span: Span) -> Iterator[Span]:
    if span.text.strip() in _EMPHASISED and span.tone == "text":
        yield Span(span.text, "title")
        return
    at = 0
    for match in _CHANGED.finditer(span.text):
        yield Span(span.text[at : match.start()], span.tone)
        if match["times"]:
            yield Span(match["times"], "strong")
        else:
            yield from (Span(match["old"], "dim"), Span(match["new"], "strong"))
        at = match.end()
    yield Span(span.text[at:], span.tone)


def title_of(query: ChangesQuery) -> str:
    """What the timeline is about."""
    if query.target is not None:
        return f"Timeline of {query.target}"
    where = ", ".join(query.namespaces) or ", ".join(map(str, query.clusters))
    inside = f" in {query.clusters[0]}" if query.namespaces and len(query.clusters) == 1 else ""
    return f"What changed in {where}{inside}"


def heading(query: ChangesQuery, timeline: Timeline, filter: str, *, now: float, width: int, glyphs: Glyphs) -> Line:
    """The subject and the period on the left; what happened and when on the right."""
    left = [Span(f" {title_of(query)}", "title"), Span(f"   last {period(query.seconds)}", "strong")]
    left += [Span("   filter: ", "dim"), Span(filter, "match")] if filter else []
    if unseen := sorted({kind for source in timeline.sources if not source.trouble for kind in source.missing}):
        left.append(
            Span(f"   without {', '.join(unseen) if width >= 130 else format_count(len(unseen), 'kind')}", "dim")
        )
    if not timeline.complete:
        left.append(Span("   reading", "working"))
    counts = Counter(change.what for change in timeline.changes)
    totals = [(sum(counts[change_type] for change_type in group), noun) for group, noun in _COUNTED]
    summary = "  ".join(format_count(number, noun) for number, noun in totals if number)
    right = [Span(summary, "dim"), Span(f"  {activity(timeline.changes, query.seconds, now, glyphs)} ", "accent")]
    right = right if width >= 130 else right[1:]
    fits = sum(len(span.text) for span in (*left, *right)) < width
    return spread(tuple(left), tuple(right) if fits else (), width, glyphs.ellipsis)


def period(seconds: float) -> str:
    """A period in words: "10 minutes", "hour", "3 days"."""
    for length, noun in ((86400, "day"), (3600, "hour"), (60, "minute")):
        if seconds >= length and seconds % length == 0:
            return noun if seconds == length else format_count(int(seconds // length), noun)
    return format_count(int(seconds), "second")


def activity(changes: Sequence[Change], seconds: float, now: float, glyphs: Glyphs) -> str:
    """How much happened in each part of the period, the present at the right."""
    parts = [0.0] * _STEPS
    for change in changes:
        part = int((now - change.time) / seconds * _STEPS)
        if 0 <= part < _STEPS:
            parts[_STEPS - 1 - part] += 1
    return sparkline(parts, glyphs, _STEPS)


def errors_text(timeline: Timeline) -> str:
    """What could not be read, "" if nothing."""
    return "; ".join(
        f"{source.cluster}: cannot read {', '.join(source.missing)}: {source.trouble}"
        for source in timeline.sources
        if source.trouble
    )


def change_text(change: Change) -> str:
    """All that is known about a change, with its fields as a diff."""
    moment = local_time(change.time)
    pairs = [
        ("Object", f"{change.subject}{f' in {change.namespace}' if change.namespace else ''}, {change.cluster}"),
        ("What", f"{_LABELS[change.what]}{f', {change.count} times' if change.count > 1 else ''}"),
        ("When", moment),
        ("Who", change.who or "unknown"),
        ("Belongs to", change.owner),
        ("Change", "" if change.fields else change.text),
    ]
    lines = [f"{name + ':':<12}{value}" for name, value in pairs if value]
    for field in change.fields:
        lines += ["", f"@ {field.path}"]
        lines += [f"- {field.left}"] if field.left is not None else []
        lines += [f"+ {field.right}"] if field.right is not None else []
    return "\n".join([*lines, *(["", *change.details] if change.details else [])])


def _clock(time: float, long: bool) -> str:
    return datetime.fromtimestamp(time).strftime("%a %H:%M" if long else "%H:%M:%S")
