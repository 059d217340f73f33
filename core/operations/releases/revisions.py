"""Reads Helm releases, and finds what manages an object."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Mapping, Sequence
from functools import partial

from core.api.live.releases import Manager, Revision, Section
from core.api.objects import Target
from core.kube.client.api import Cluster, Object
from core.kube.client.errors import Forbidden
from core.kube.helm.manifests import (
    hooks_text,
    live_part,
    manifest_text,
    notes_text,
    objects_text,
    read_manifests,
    release_text,
    value_secrets,
)
from core.kube.helm.revisions import read_history, read_revision
from core.kube.helm.storage import Release
from core.kube.helm.values import computed_values
from core.kube.objects.editing import to_yaml
from core.operations.connections import ClusterConnections, client_of
from core.operations.home import JournalWriter
from core.operations.journaling import entry_for, recording
from core.operations.releases.managers import find_managers
from core.support.errors import Refusal
from core.support.redact.objects import hide_secrets, stored_form


class Releases:
    """Implements `ReleasesApi`."""

    def __init__(self, connections: ClusterConnections, journal: JournalWriter) -> None:
        self._connections = connections
        self._journal = journal

    async def history(self, release: Target) -> Sequence[Revision]:
        """The revisions that Helm has kept, newest first."""
        return await read_history(await self._cluster(release), release.namespace, release.name)

    async def text(self, release: Target, revision: int, section: Section, *, reveal: bool = False) -> str:
        """A part of a revision; large ones are written in a thread."""
        stored = await self._read(release, revision)
        await self._record(release, reveal)
        return await asyncio.to_thread(_SECTIONS[section], stored, reveal)

    async def compare(self, release: Target, before: int, after: int, *, reveal: bool = False) -> tuple[str, str]:
        """The given values and the manifests of two revisions."""
        old, new = await asyncio.gather(self._read(release, before), self._read(release, after))
        await self._record(release, reveal)
        return await asyncio.to_thread(
            lambda: (release_text(old, old, reveal=reveal), release_text(new, old, reveal=reveal))
        )

    async def compare_live(self, release: Target, revision: int, *, reveal: bool = False) -> tuple[str, str]:
        """The manifests of a revision, and the same fields as they are in the cluster."""
        cluster, stored = await self._cluster(release), await self._read(release, revision)
        declared = [
            stored_form(manifest)
            for manifest in await asyncio.to_thread(read_manifests, stored.manifest, stored.namespace)
        ]
        answers = await asyncio.gather(*(_live(cluster, manifest) for manifest in declared))
        live = [
            live_part(manifest, answer)
            for manifest, answer in zip(declared, answers, strict=True)
            if answer is not None
        ]
        await self._record(release, reveal)
        text = partial(objects_text, others=declared, reveal=reveal, known=value_secrets(stored))
        return await asyncio.to_thread(lambda: (text(declared), text(live)))

    async def managers(self, target: Target, action: str = "") -> Sequence[Manager]:
        """What would revert this action on an object; without an action, everything that manages it."""
        return await find_managers(await client_of(self._connections, target), target, action)

    async def _record(self, release: Target, reveal: bool) -> None:
        """Record that secrets were displayed."""
        if reveal:
            async with recording(self._journal, entry_for("reveal", release)) as entry:
                entry.text = f"the values of {release} were displayed"

    async def _read(self, release: Target, revision: int) -> Release:
        return await read_revision(await self._cluster(release), release.namespace, release.name, revision)

    async def _cluster(self, release: Target) -> Cluster:
        return (await client_of(self._connections, release)).cluster


async def _live(cluster: Cluster, manifest: Object) -> Object | None:
    """The object as it is in the cluster, None if it is missing there."""
    try:
        path = await cluster.path_of(manifest)
    except Forbidden:
        raise
    except Refusal:
        # The cluster no longer serves this kind.
        return None
    return await cluster.get(path)


def _values(release: Release, reveal: bool) -> str:
    return _yaml(release.config or {}, reveal)


def _computed(release: Release, reveal: bool) -> str:
    return _yaml(computed_values(release.chart.values or {}, release.config or {}), reveal)


def _yaml(values: Mapping[str, object], reveal: bool) -> str:
    return to_yaml(values if reveal else hide_secrets(values)) if values else ""


_SECTIONS: Mapping[Section, Callable[[Release, bool], str]] = {
    "values": _values,
    "computed": _computed,
    "manifest": lambda release, reveal: manifest_text(release.manifest, reveal=reveal, known=value_secrets(release)),
    "notes": lambda release, reveal: notes_text(release, reveal=reveal),
    "hooks": lambda release, reveal: hooks_text(release.hooks or (), reveal=reveal, known=value_secrets(release)),
}
"""How each part is written; the flag reveals secrets."""
