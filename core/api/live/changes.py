"""Recent changes in clusters: queries, changes and their timeline."""

from __future__ import annotations

from collections.abc import AsyncIterator, Sequence
from dataclasses import dataclass
from typing import Literal, Protocol

from core.api.live.comparison import FieldDifference
from core.api.objects import ClusterRef, Target
from core.api.tables import Health

ChangeType = Literal[
    "rollout",
    "scale",
    "edit",
    "create",
    "delete",
    "restart",
    "eviction",
    "scheduling",
    "node",
    "warning",
    "release",
    "operation",
    "deployment",
]
"""What happened. An "operation" is an action of Gondolier's journal, a "deployment" a run of an environment."""


@dataclass(frozen=True, slots=True)
class Change:
    """Something that happened at `time`, in seconds since the epoch; `key` stays the same when it is read again.

    `subject` names the object ("Deployment web"), which `target` identifies if it is one object of the cluster; several
    objects are `inside` a namespace. `owner` is the workload that the object belongs to. `who` is the program or user
    that did it, "" if unknown. `count` is how often it happened, and `details` lists the single occurrences. `fields`
    have their old values on the left. `minor` changes are consequences of others, such as the pods of a rollout.
    """

    key: str
    time: float
    what: ChangeType
    cluster: ClusterRef
    subject: str
    text: str
    target: Target | None = None
    owner: str = ""
    who: str = ""
    health: Health = "unknown"
    count: int = 1
    fields: tuple[FieldDifference, ...] = ()
    details: tuple[str, ...] = ()
    minor: bool = False
    inside: str = ""

    @property
    def namespace(self) -> str:
        """The namespace of the object, "" for the whole cluster."""
        return self.target.namespace if self.target else self.inside


@dataclass(frozen=True, slots=True)
class ChangesQuery:
    """What changed during the last `seconds`, in these clusters and namespaces (all by default).

    With a `target`, only what concerns this object and those that it owns.
    """

    clusters: tuple[ClusterRef, ...]
    namespaces: tuple[str, ...] = ()
    target: Target | None = None
    seconds: float = 600.0


@dataclass(frozen=True, slots=True)
class ChangesSource:
    """Whether a cluster has been read completely; `missing` names what cannot be read, for the reason in `trouble`.

    There is no trouble if the user is only not allowed to read some kinds.
    `away` means that the cluster does not answer at all.
    """

    cluster: ClusterRef
    complete: bool = False
    missing: tuple[str, ...] = ()
    trouble: str = ""
    away: bool = False


@dataclass(frozen=True, slots=True)
class Timeline:
    """The changes so far, newest first, and the state of each cluster."""

    changes: tuple[Change, ...] = ()
    sources: tuple[ChangesSource, ...] = ()

    @property
    def complete(self) -> bool:
        """Whether every cluster has answered, be it with an error."""
        return all(source.complete for source in self.sources)


@dataclass(frozen=True, slots=True)
class Version:
    """An earlier version of an object that can be compared with the present one; `time` is None if unknown."""

    id: str
    title: str
    time: float | None = None


class ChangesApi(Protocol):
    """What changed in clusters; it remembers what consoles of this home saw earlier.

    Raises (every method):
        Trouble: with a message for the user; errors of single clusters are in the timeline instead.
    """

    def timeline(self, query: ChangesQuery) -> AsyncIterator[Timeline]:
        """What is known already, then a new timeline whenever something is added, at most twice a second."""
        ...

    async def read(self, query: ChangesQuery) -> Timeline:
        """The timeline once every cluster has answered."""
        ...

    async def versions(self, target: Target) -> Sequence[Version]:
        """The earlier versions of an object: last applied, its revisions, those that a console saw; newest first."""
        ...

    async def compare(self, target: Target, version: str) -> str:
        """A unified diff from this version to the present object, "" if they are equal."""
        ...
