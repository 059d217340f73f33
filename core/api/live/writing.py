"""Changes of live objects that are shown as differences before they are made: undo, and applied manifests."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any, Literal, Protocol

from core.api.objects import ClusterRef, Target
from core.api.operations import Finished

Verb = Literal["create", "change", "delete", "keep"]


@dataclass(frozen=True, slots=True)
class ObjectChange:
    """What happens to one object; `before` and `after` are YAML without secrets, "" where it does not exist."""

    target: Target
    verb: Verb
    before: str
    after: str
    warnings: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class WritePreview:
    """What an undo or an apply would do; with a `refusal` it is not possible.

    `state` identifies the objects as they were when it was made.
    """

    changes: tuple[ObjectChange, ...]
    refusal: str = ""
    state: str = ""


@dataclass(frozen=True, slots=True)
class Undoable:
    """An action whose objects were kept as they were before it.

    `entry` is its id in this home's journal, 0 if a server keeps its journal. `is_own` if this backend performed it.
    """

    id: str
    time: float
    action: str
    environment: str
    cluster: str
    subject: str
    entry: int = 0
    is_undone: bool = False
    is_own: bool = False


REVERT = "revert"
"""The action of an undo in the journal; `undo` is that of a rollout."""


class UndoApi(Protocol):
    """Takes back changes of live objects, with the user's present rights and guardrails.

    Raises (`preview` and `perform`):
        NotFound: nothing is kept under this id.
    """

    async def find(self) -> Sequence[Undoable]:
        """What is kept, newest first."""
        ...

    async def preview(self, id: str) -> WritePreview:
        """What an undo would do; if it is refused or done, what it would have done right after the action."""
        ...

    async def perform(self, id: str, confirmed: Collection[str] = ()) -> Finished:
        """Undo an action; `confirmed` is what the user has typed for guardrails.

        Raises:
            Refusal: an object has changed since, or this is not allowed. Unconfirmed: a guardrail asks for a text.
        """
        ...


@dataclass(frozen=True, slots=True)
class Manifests:
    """Objects for a cluster; `namespace` is for those that name none, `path` their file or folder if they have one."""

    cluster: ClusterRef
    namespace: str
    objects: tuple[Mapping[str, Any], ...] = field(repr=False)
    path: str = ""


class ApplyApi(Protocol):
    """Creates and changes objects as `kubectl apply --server-side` does."""

    async def preview(self, manifests: Manifests) -> WritePreview:
        """What the server would make of them; nothing is changed.

        Raises:
            Refusal: the server rejects an object, or this is not allowed.
        """
        ...

    async def perform(self, manifests: Manifests, state: str, confirmed: Collection[str] = ()) -> Finished:
        """Apply them; `state` is that of their preview, `confirmed` what the user has typed for guardrails.

        Raises:
            Refusal: an object has changed since, or this is not allowed. Unconfirmed: a guardrail asks for a text.
        """
        ...
