"""Compares an object with its earlier versions: what `kubectl apply` set, its revisions, and what a console saw."""

from __future__ import annotations

import difflib
from collections.abc import Iterable, Mapping, Sequence
from typing import Any

import msgspec

from core.api.live.changes import Version
from core.api.objects import Target
from core.kube.changes.feed import SeenSpec
from core.kube.changes.fields import hide_in_spec
from core.kube.changes.revisions import KeptRevision, read_revisions
from core.kube.changes.sources import ROLLED
from core.kube.client.api import Cluster, Object
from core.kube.comparison.applied import last_applied
from core.kube.comparison.comparing import Sides
from core.kube.objects.editing import to_yaml
from core.support.errors import Refusal
from core.support.redact.objects import hide_compared

_APPLIED = "applied"
_REVISION = "revision"
_SEEN = "seen"


async def list_versions(
    cluster: Cluster, target: Target, present: Object, seen: Mapping[SeenSpec, float]
) -> list[Version]:
    """The earlier versions of an object, newest first; `seen` are those that consoles saw, with the times."""
    metadata = present["metadata"]
    found = [
        Version(f"{_SEEN} {one.generation}", f"seen by a console, generation {one.generation}", time)
        for one, time in seen.items()
        if one.generation != metadata.get("generation")
    ]
    kept = await _revisions(cluster, target, metadata["uid"])
    found += [Version(f"{_REVISION} {one.number}", f"revision {one.number}", one.created) for one in kept[:-1]]
    found.sort(key=lambda version: -(version.time or 0))
    try:
        _, _, who = last_applied(present, target)
    except Refusal:
        return found
    return [Version(_APPLIED, f"what {who} set last"), *found]


async def compare(cluster: Cluster, target: Target, present: Object, version: str, seen: Iterable[SeenSpec]) -> str:
    """A unified diff from a version to the present object, "" if they are equal.

    Raises:
        Refusal: the version no longer exists.
    """
    sort, _, number = version.partition(" ")
    if sort == _APPLIED:
        applied, now, who = last_applied(present, target)
        sides = Sides.of(applied, now)
        return _diff(f"applied by {who}", sides.left, sides.right)
    if sort == _REVISION:
        kept = await _revisions(cluster, target, present["metadata"]["uid"])
        if found := next((one for one in kept if str(one.number) == number), None):
            return _diff(version, *hide_compared(found.template, kept[-1].template))
    if sort == _SEEN and (spec := next((one.spec for one in seen if str(one.generation) == number), None)):
        present_spec = hide_in_spec(msgspec.json.encode(present.get("spec", {})))
        return _diff(version, msgspec.json.decode(spec), msgspec.json.decode(present_spec))
    raise Refusal(f"version {version} of {target} no longer exists", where=cluster.name)


async def _revisions(cluster: Cluster, target: Target, uid: str) -> Sequence[KeptRevision]:
    if target.kind not in ROLLED:
        return ()
    return (await read_revisions(cluster, target.kind, target.namespace, (uid,)))[uid]


def _diff(version: str, before: Any, after: Any) -> str:
    old, new = (to_yaml(side).splitlines() for side in (before, after))
    return "\n".join(difflib.unified_diff(old, new, version, "now", n=3, lineterm=""))
