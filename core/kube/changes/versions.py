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
from core.kube.changes.revisions import TemplateRevision, read_revisions
from core.kube.changes.sources import REVISIONED_KINDS
from core.kube.client.api import Cluster, Object
from core.kube.comparison.comparing import Sides
from core.kube.comparison.last_applied import last_applied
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
    versions = [
        Version(f"{_SEEN} {earlier.generation}", f"seen by a console, generation {earlier.generation}", time)
        for earlier, time in seen.items()
        if earlier.generation != metadata.get("generation")
    ]
    revisions = await _revisions(cluster, target, metadata["uid"])
    versions += [
        Version(f"{_REVISION} {earlier.number}", f"revision {earlier.number}", earlier.created)
        for earlier in revisions[:-1]
    ]
    versions.sort(key=lambda version: -(version.time or 0))
    try:
        _, _, applier = last_applied(present, target)
    except Refusal:
        return versions
    return [Version(_APPLIED, f"what {applier} set last"), *versions]


async def compare(cluster: Cluster, target: Target, present: Object, version: str, seen: Iterable[SeenSpec]) -> str:
    """A unified diff from a version to the present object, "" if they are equal.

    Raises:
        Refusal: the version no longer exists.
    """
    source, _, number = version.partition(" ")
    if source == _APPLIED:
        applied, now, applier = last_applied(present, target)
        sides = Sides.of(applied, now)
        return _diff(f"applied by {applier}", sides.left, sides.right)
    if source == _REVISION:
        revisions = await _revisions(cluster, target, present["metadata"]["uid"])
        if revision := next((earlier for earlier in revisions if str(earlier.number) == number), None):
            return _diff(version, *hide_compared(revision.template, revisions[-1].template))
    if source == _SEEN and (
        spec := next((earlier.spec for earlier in seen if str(earlier.generation) == number), None)
    ):
        present_spec = hide_in_spec(msgspec.json.encode(present.get("spec", {})))
        return _diff(version, msgspec.json.decode(spec), msgspec.json.decode(present_spec))
    raise Refusal(f"version {version} of {target} no longer exists", where=cluster.name)


async def _revisions(cluster: Cluster, target: Target, uid: str) -> Sequence[TemplateRevision]:
    if target.kind not in REVISIONED_KINDS:
        return ()
    return (await read_revisions(cluster, target.kind, target.namespace, (uid,)))[uid]


def _diff(version: str, before: Any, after: Any) -> str:
    old, new = (to_yaml(side).splitlines() for side in (before, after))
    return "\n".join(difflib.unified_diff(old, new, version, "now", n=3, lineterm=""))
