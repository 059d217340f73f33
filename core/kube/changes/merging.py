"""Merges what several sources report about the same events into one timeline."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace

from core.api.live.changes import Change, ChangeType
from core.kube.client.api import FIELD_MANAGER

_SAME_ACTION_SECONDS = 3.0
"""Seconds between an edit, its entry in our journal, and the controller's reaction."""

_ATTRIBUTING: tuple[ChangeType, ...] = ("edit", "operation")
_RANKS: tuple[ChangeType, ...] = ("create", "delete", "rollout", "scale", "node", *_ATTRIBUTING)
"""The more informative types come first; other changes are never combined."""

_REPEATED: frozenset[ChangeType] = frozenset({"restart", "eviction", "scheduling", "warning"})
"""What happens to many pods of a workload for the same reason."""

_MAX_DETAILS = 50

_IN_BULK: frozenset[ChangeType] = frozenset({"create", "delete"})
_MAX_SINGLE = 5
"""More objects than these that are created or deleted together share a line."""

_MAX_NAMED = 3


def merge(changes: Iterable[Change]) -> list[Change]:
    """The changes newest first: a line for each action, and one for what happened to many pods of a workload."""
    by_object: dict[tuple[object, ...], list[Change]] = defaultdict(list)
    repeated: dict[tuple[object, ...], list[Change]] = defaultdict(list)
    lines: list[Change] = []
    for change in changes:
        if change.what in _RANKS and change.target:
            by_object[change.cluster, change.namespace, change.subject].append(change)
        elif change.what in _REPEATED:
            reason = change.text.partition(": ")[0] if change.what != "restart" else change.text
            owner = change.owner or change.subject
            repeated[change.cluster, change.namespace, owner, change.what, reason].append(change)
        else:
            lines.append(change)
    lines += _collapse_bulk([act for group in by_object.values() for act in _combined(group)])
    lines += [_summary(" ".join(map(str, owner)), group) for owner, group in repeated.items()]
    return sorted(lines, key=lambda change: (-change.time, change.key))


def _collapse_bulk(acts: Sequence[Change]) -> Iterator[Change]:
    """One line for many objects that were created or deleted at once, as by Helm or `kubectl apply`."""
    bulks: dict[tuple[object, ...], list[Change]] = defaultdict(list)
    for act in acts:
        if act.what in _IN_BULK and act.health != "bad":
            bulks[act.cluster, act.namespace, act.what, act.who].append(act)
        else:
            yield act
    for bulk in bulks.values():
        for run in _bursts(bulk):
            yield from run if len(run) <= _MAX_SINGLE else [_bulk(run)]


def _bursts(changes: Iterable[Change]) -> Iterator[list[Change]]:
    """The changes in order of time, divided where nothing happened for some seconds."""
    run: list[Change] = []
    for change in sorted(changes, key=lambda entry: entry.time):
        if run and change.time - run[-1].time > _SAME_ACTION_SECONDS:
            yield run
            run = []
        run.append(change)
    yield run


def _bulk(run: Sequence[Change]) -> Change:
    """The last of many changes, as a summary of all."""
    names = [change.subject for change in run]
    text = f"{', '.join(names[:_MAX_NAMED])}, …"
    key = f"{run[0].key} and more"
    last = run[-1]
    count = f"{len(run)} objects"
    return replace(last, key=key, subject=count, text=text, target=None, inside=last.namespace, details=tuple(names))


def _combined(changes: Sequence[Change]) -> Iterator[Change]:
    """The actions on one object, each combined from changes that are close in time."""
    if len(changes) == 1:
        yield changes[0]
        return
    for run in _bursts(changes):
        yield from _actions(run)


def _actions(group: Sequence[Change]) -> Iterator[Change]:
    """One action for each type of change; edits and journal entries name who did it."""
    if any(change.what == "create" for change in group):
        # The first replicas of a new workload are reported as a scaling, which names no fields.
        group = [change for change in group if change.what != "scale" or change.fields]
    change_types = dict.fromkeys(change.what for change in group if change.what not in _ATTRIBUTING)
    for change_type in change_types or _ATTRIBUTING[:1]:
        related = [change for change in group if change.what in (change_type, *_ATTRIBUTING)]
        yield _merge_action(related)


def _merge_action(group: Sequence[Change]) -> Change:
    """The most informative change, with its author and the changed fields."""
    if len(group) == 1:
        return group[0]
    best = min(
        group,
        key=lambda change: (_RANKS.index(change.what), not change.fields, change.health != "bad", -len(change.text)),
    )
    author = best.who or next((change.who for change in group if change.who and change.what == "edit"), "")
    # The journal knows which user worked with our programs.
    journal_user = next((change.who for change in group if change.what == "operation"), "")
    author = journal_user if journal_user and author in ("", FIELD_MANAGER) else author
    fields = best.fields or next((change.fields for change in group if change.fields and change.what != "create"), ())
    node_texts = [change.text for change in group if change is not best and change.what == "node"]
    details = tuple(dict.fromkeys([*(line for change in group for line in change.details), *node_texts]))
    return replace(best, who=author, fields=fields, details=details, minor=all(change.minor for change in group))


def _summary(key: str, occurrences: Sequence[Change]) -> Change:
    """The latest of several occurrences, with their number and a line for each."""
    ordered = sorted(occurrences, key=lambda change: -change.time)
    latest = ordered[0]
    details = tuple(dict.fromkeys(line for change in ordered for line in change.details))[:_MAX_DETAILS]
    return replace(latest, key=key, count=sum(change.count for change in occurrences), details=details)
