"""Compares objects and whole namespaces, also of different clusters."""

from __future__ import annotations

from collections.abc import AsyncIterator
from dataclasses import dataclass
from typing import Protocol

from core.api.live.search import Unread
from core.api.objects import ClusterRef, Kind, Target


@dataclass(frozen=True, slots=True, order=True)
class NamespaceRef:
    """A namespace of a cluster: "lab/alpha/shop", "@prod/shop"."""

    cluster: ClusterRef
    namespace: str

    def __str__(self) -> str:
        return f"{self.cluster}/{self.namespace}"


@dataclass(frozen=True, slots=True)
class FieldDifference:
    """A field with two values; None means that it is missing, and long values are shortened."""

    path: str
    left: str | None
    right: str | None


@dataclass(frozen=True, slots=True)
class ObjectComparison:
    """Two versions of an object as YAML, without what only a server sets, and the fields that differ.

    The values of Secrets are replaced by words that say whether they are equal.
    """

    left_title: str
    right_title: str
    left: str
    right: str
    fields: tuple[FieldDifference, ...]


@dataclass(frozen=True, slots=True)
class ObjectPair:
    """An object of two namespaces; a side is None if the object is missing there.

    `count` fields differ; `fields` holds the most important of them.
    """

    left: Target | None
    right: Target | None
    count: int = 0
    fields: tuple[FieldDifference, ...] = ()

    @property
    def target(self) -> Target:
        """The object on the side where it exists, the left one first."""
        target = self.left or self.right
        assert target is not None, "an object exists on at least one side"
        return target

    @property
    def kind(self) -> Kind:
        return self.target.kind

    @property
    def equal(self) -> bool:
        return self.left is not None and self.right is not None and not self.count


@dataclass(frozen=True, slots=True)
class NamespaceProgress:
    """The pairs of another kind; `compared` of `kinds` kinds are done."""

    pairs: tuple[ObjectPair, ...]
    compared: int
    kinds: int
    unread: tuple[Unread, ...] = ()


class ComparisonApi(Protocol):
    """Compares what users declare; fields that only a server sets are left out.

    Raises (every method):
        Trouble: an object or a cluster cannot be read.
    """

    async def objects(self, left: Target, right: Target, *, status: bool = False) -> ObjectComparison:
        """Compare two objects of one kind; `status` includes their status."""
        ...

    async def applied(self, target: Target) -> ObjectComparison:
        """Compare an object with what was last applied.

        Raises:
            Refusal: the object does not record what was applied.
        """
        ...

    def namespaces(self, left: NamespaceRef, right: NamespaceRef) -> AsyncIterator[NamespaceProgress]:
        """Compare all objects that no controller created, kind by kind as they are read.

        Raises:
            NotFound: one of the namespaces does not exist.
        """
        ...
