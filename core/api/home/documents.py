"""The interface for documents: deployed versions, drafts and their mistakes."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING, Protocol

if TYPE_CHECKING:
    from core.api.home.choices import CloudChoices
    from core.model.attachments.paths import Attachments
    from core.model.problem import Problem


@dataclass(frozen=True, slots=True)
class SavedDraft:
    """A user's draft, made from version `base` of the deployed document.

    `ancestor` is the deployed text that both this draft and the user's own are based on, None if it is not recorded.
    """

    author: str
    text: str
    base: int
    updated: float = 0.0
    ancestor: str | None = None


@dataclass(frozen=True, slots=True)
class DocumentState:
    """An environment's documents: the deployed one (None before the first deployment) and the user's draft.

    `version` counts the changes of the deployed document. `base` is the version that the draft was made from, so a
    draft is stale if the two differ; `base_text` is the text of that version, None if it is not recorded. `author`
    saved the draft at `updated`, in seconds since the epoch. `own` is False for another user's draft, which is only
    possible before the first deployment. `others` are the drafts of other users.
    """

    environment: str
    deployed: str | None
    draft: str | None
    version: int = 0
    base: int | None = None
    author: str = ""
    updated: float = 0.0
    base_text: str | None = None
    own: bool = True
    others: tuple[SavedDraft, ...] = ()

    @property
    def text(self) -> str:
        """The text that the next deployment uses."""
        return self.draft if self.draft is not None else self.deployed or ""

    @property
    def stale(self) -> bool:
        """Whether another version was deployed since the draft was made."""
        return self.draft is not None and self.base != self.version

    @property
    def notes(self) -> tuple[str, ...]:
        """What the user must know before deploying: whose draft is deployed, and whose are ignored."""
        used = "the deployed version" if self.draft is None else "your draft" if self.own else f"{self.author}'s draft"
        author = () if self.own else (f"the draft of {self.environment} belongs to {self.author}",)
        ignored = (
            f"{other.author} also has a draft of {self.environment}, based on version {other.base}: "
            f"a deployment uses {used}"
            for other in self.others
        )
        return (*author, *ignored)


class DocumentsApi(Protocol):
    """Documents and drafts; no method touches a machine.

    `attachments` are the files that a text names, from `core.api.local.attachments`: a backend opens no such path. It
    stores their content, and the text with the digest of each.

    Raises (every method):
        Trouble: with a message for the user; Refusal if it is not allowed.
    """

    async def state(self, environment: str) -> DocumentState: ...

    async def drafts(self, environment: str) -> Sequence[SavedDraft]:
        """The drafts of all users, newest first."""
        ...

    async def apply(
        self, text: str, file: str, base: int | None = None, *, attachments: Attachments | None = None
    ) -> str:
        """Save the text of a file as `save` does; returns a message with the warnings.

        Raises:
            DocumentError: the text has mistakes; nothing is saved.
        """
        ...

    async def problems(
        self, text: str, file: str = "document", *, attachments: Attachments | None = None
    ) -> Sequence[Problem]:
        """Every mistake in a text; none if it can be deployed."""
        ...

    async def save(self, text: str, *, base: int | None = None, attachments: Attachments | None = None) -> str:
        """Save a text as the draft of its environment, and return the name of the environment.

        `base` is the deployed version that it is based on, by default the current one.

        Raises:
            Refusal: the text has mistakes; nothing is saved.
        """
        ...

    async def discard(self, environment: str, author: str = "") -> None:
        """Delete the user's draft, or that of `author`.

        An environment that was never deployed is deleted with its last draft.

        Raises:
            Refusal: there are only drafts of other users. NotFound: the author has none.
        """
        ...

    async def rename(self, environment: str, name: str) -> None:
        """Rename an environment that was never deployed: machine names contain the name of the environment.

        Raises:
            Refusal: it was deployed, or the name is already in use.
        """
        ...

    async def clone(self, environment: str, name: str) -> None:
        """Create a draft of another environment with the same document.

        Raises:
            Refusal: the name is already in use, or the document is invalid with it.
        """
        ...

    async def export(self, environment: str, path: Path) -> Path:
        """Write the document to a new file; returns its path."""
        ...

    async def read(self, path: Path) -> str:
        """Read a file."""
        ...

    async def sample(self, environment: str, provider: str = "simulated", *, protected: bool = False) -> str:
        """An example document: a small cluster with a published pod, for a provider that needs no settings."""
        ...

    async def choices(self, cloud: str, region: str | None = None, project: str | None = None) -> CloudChoices:
        """The choices in a project of an OpenStack cloud; the request takes seconds."""
        ...
