"""Makes one timeline of what several sources tell about the same events."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace

from core.api.live.changes import Change, ChangeType
from core.kube.client.api import FIELD_MANAGER

_TOGETHER = 3.0
"""Seconds between an edit, its entry in our journal, and what the controller made of it."""

_TELLING: tuple[ChangeType, ...] = ("edit", "operation")
_RANKS: tuple[ChangeType, ...] = ("create", "delete", "rollout", "scale", "node", *_TELLING)
"""What tells more about one act comes first; other changes are never combined."""

_REPEATED: frozenset[ChangeType] = frozenset({"restart", "eviction", "scheduling", "warning"})
"""What happens to many pods of a workload for the same reason."""

_MOST_DETAILS = 50

_IN_BULK: frozenset[ChangeType] = frozenset({"create", "delete"})
_MOST_SINGLE = 5
"""More objects than these that are made or deleted together share a line."""

_MOST_NAMED = 3


def merge(found: Iterable[Change]) -> list[Change]:
    """The changes newest first: a line for each act, and one for what happened to many pods of a workload."""
    acts: dict[tuple[object, ...], list[Change]] = defaultdict(list)
    repeated: dict[tuple[object, ...], list[Change]] = defaultdict(list)
    others: list[Change] = []
    for change in found:
        if change.what in _RANKS and change.target:
            acts[change.cluster, change.namespace, change.subject].append(change)
        elif change.what in _REPEATED:
            reason = change.text.partition(": ")[0] if change.what != "restart" else change.text
            place = change.owner or change.subject
            repeated[change.cluster, change.namespace, place, change.what, reason].append(change)
        else:
            others.append(change)
    others += _together([act for same in acts.values() for act in _combined(same)])
    others += [_summary(" ".join(map(str, place)), same) for place, same in repeated.items()]
    return sorted(others, key=lambda change: (-change.time, change.key))


def _together(acts: Sequence[Change]) -> Iterator[Change]:
    """One line for many objects that someone made or deleted at once, as Helm and `kubectl apply` do."""
    bulks: dict[tuple[object, ...], list[Change]] = defaultdict(list)
    for act in acts:
        if act.what in _IN_BULK and act.health != "bad":
            bulks[act.cluster, act.namespace, act.what, act.who].append(act)
        else:
            yield act
    for bulk in bulks.values():
        for run in _runs(bulk):
            yield from run if len(run) <= _MOST_SINGLE else [_bulk(run)]


def _runs(changes: Iterable[Change]) -> Iterator[list[Change]]:
    """The changes in order of time, divided where nothing happened for some seconds."""
    run: list[Change] = []
    for change in sorted(changes, key=lambda one: one.time):
        if run and change.time - run[-1].time > _TOGETHER:
            yield run
            run = []
        run.append(change)
    yield run


def _bulk(run: Sequence[Change]) -> Change:
    """The last of many changes, in the name of all."""
    names = [change.subject for change in run]
    text = f"{', '.join(names[:_MOST_NAMED])}, …"
    key = f"{run[0].key} and more"
    last = run[-1]
    count = f"{len(run)} objects"
    return replace(last, key=key, subject=count, text=text, target=None, inside=last.namespace, details=tuple(names))


def _combined(same: Sequence[Change]) -> Iterator[Change]:
    """The acts on one object, each told by its neighbours in time."""
    if len(same) == 1:
        yield same[0]
        return
    for run in _runs(same):
        yield from _acts(run)


def _acts(group: Sequence[Change]) -> Iterator[Change]:
    """An act for each sort of change; edits and entries of the journal tell who did it."""
    if any(change.what == "create" for change in group):
        # The first replicas of a new workload are reported as a scaling, which names no fields.
        group = [change for change in group if change.what != "scale" or change.fields]
    sorts = dict.fromkeys(change.what for change in group if change.what not in _TELLING)
    for what in sorts or _TELLING[:1]:
        told = [change for change in group if change.what in (what, *_TELLING)]
        yield _act(told)


def _act(group: Sequence[Change]) -> Change:
    """The change that tells most, with the name of whoever did it and the changed fields."""
    if len(group) == 1:
        return group[0]
    best = min(group, key=lambda one: (_RANKS.index(one.what), not one.fields, one.health != "bad", -len(one.text)))
    who = best.who or next((one.who for one in group if one.who and one.what == "edit"), "")
    # The journal knows which user worked with our programs.
    ours = next((one.who for one in group if one.what == "operation"), "")
    who = ours if ours and who in ("", FIELD_MANAGER) else who
    fields = best.fields or next((one.fields for one in group if one.fields and one.what != "create"), ())
    others = [one.text for one in group if one is not best and one.what == "node"]
    details = tuple(dict.fromkeys([*(line for one in group for line in one.details), *others]))
    return replace(best, who=who, fields=fields, details=details, minor=all(one.minor for one in group))


def _summary(key: str, same: Sequence[Change]) -> Change:
    """The latest of several occurrences, with their number and a line for each."""
    ordered = sorted(same, key=lambda one: -one.time)
    latest = ordered[0]
    details = tuple(dict.fromkeys(line for one in ordered for line in one.details))[:_MOST_DETAILS]
    return replace(latest, key=key, count=sum(one.count for one in same), details=details)
