"""Discovers the kinds that a cluster serves, including custom resources."""

from __future__ import annotations

import asyncio
from collections.abc import Iterable, Sequence
from difflib import get_close_matches

import msgspec

from core.api.objects import Kind
from core.kube.client import paths
from core.kube.client.api import Cluster
from core.kube.tables.kinds import known_kind
from core.support.errors import Refusal, Trouble


class _Resource(msgspec.Struct, frozen=True, rename="camel"):
    name: str
    kind: str
    namespaced: bool
    verbs: tuple[str, ...] = ()
    short_names: tuple[str, ...] | None = None
    singular_name: str = ""


class _Resources(msgspec.Struct, frozen=True):
    resources: tuple[_Resource, ...] | None = None


class _Version(msgspec.Struct, frozen=True, rename="camel"):
    group_version: str


class _Group(msgspec.Struct, frozen=True, rename="camel"):
    preferred_version: _Version
    versions: tuple[_Version, ...] = ()

    @property
    def by_preference(self) -> tuple[str, ...]:
        """All versions, the preferred one first."""
        return tuple(dict.fromkeys(version.group_version for version in (self.preferred_version, *self.versions)))


class _Groups(msgspec.Struct, frozen=True):
    groups: tuple[_Group, ...] | None = None


class Kinds:
    """The kinds of one cluster, cached until an unknown kind is requested."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._known: tuple[Kind, ...] | None = None
        self._asking = asyncio.Lock()

    async def all(self) -> Sequence[Kind]:
        """Every kind that can be listed, sorted by resource and group.

        Raises:
            Trouble: the server does not answer.
        """
        async with self._asking:
            if self._known is None:
                self._known = await discover(self._cluster)
            return self._known

    async def find(self, name: str) -> Kind:
        """Find a kind by its resource, kind or short name, optionally followed by a dot and the group.

        Raises:
            Refusal: the cluster does not serve this kind.
        """
        if (known := known_kind(name)) is not None:
            return known
        for again in (False, True):
            if again:
                self._known = None
            if (found := match(name, await self.all())) is not None:
                return found
        raise Refusal(f"the cluster has no kind {name}", where=self._cluster.name, fix=_hint(name, await self.all()))


def match(name: str, kinds: Iterable[Kind]) -> Kind | None:
    """The first kind with this name; built-in groups take precedence over custom ones."""
    wanted = name.lower()
    found = [kind for kind in kinds if wanted in kind.names]
    return min(found, key=lambda kind: ("." in kind.group, kind.id), default=None)


def _hint(name: str, kinds: Iterable[Kind]) -> str:
    """A suggestion for an unknown kind."""
    found = get_close_matches(name.lower(), [word for kind in kinds for word in kind.names], n=1)
    return f"did you mean `{found[0]}`?" if found else "`kubectl api-resources` lists the available kinds"


async def discover(cluster: Cluster, *, complete: bool = False) -> tuple[Kind, ...]:
    """Read the kinds of all versions of all groups; groups whose API is unavailable are skipped, unless `complete`.

    Each kind has the preferred version of its group, or the next one that serves it (as client-go's
    ServerPreferredResources), because a group may serve some kinds only in another version.
    """
    groups = await cluster.read("/apis", _Groups)
    listed = (groups.groups if groups else None) or ()
    versions = ["v1", *(version for group in listed for version in group.by_preference)]
    answers = await asyncio.gather(*(_resources(cluster, version) for version in versions), return_exceptions=True)
    found: dict[str, Kind] = {}
    for answer in answers:
        if isinstance(answer, BaseException):
            if complete or not isinstance(answer, Trouble) or answer is answers[0]:
                raise answer
        else:
            found = {kind.id: kind for kind in answer} | found
    return tuple(sorted(found.values(), key=lambda kind: (kind.resource, kind.group)))


async def serves(cluster: Cluster, resource: str, version: str) -> bool:
    """Whether the cluster serves a resource in this version."""
    answer = await cluster.read(paths.root(version), _Resources)
    return any(found.name == resource for found in (answer.resources if answer else None) or ())


async def _resources(cluster: Cluster, version: str) -> list[Kind]:
    answer = await cluster.read(paths.root(version), _Resources)
    listed = (answer.resources if answer else None) or ()
    return [_kind(found, version) for found in listed if "/" not in found.name and "list" in found.verbs]


def _kind(found: _Resource, version: str) -> Kind:
    short = tuple(word for word in (*(found.short_names or ()), found.singular_name) if word)
    return Kind(found.kind, found.name, version, found.namespaced, short, frozenset(found.verbs))
