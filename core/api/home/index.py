"""The interface for the names that a user can type, and for the list of environments."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING, Protocol

if TYPE_CHECKING:
    from core.model.parsing.outline import ComponentOutline


@dataclass(frozen=True, slots=True)
class EnvironmentSummary:
    """Some fields of an `EnvironmentStatus`."""

    environment: str
    status: str
    provider: str
    server: str = ""
    health: str = "unknown"


class IndexApi(Protocol):
    """Answers on the caller's thread and without an event loop; an unknown environment has nothing.

    It is no part of the backend, because importing that takes several times as long as these answers.
    """

    def summaries(self) -> Sequence[EnvironmentSummary]:
        """Every environment, by name. Raises `Trouble` if the server's environments cannot be listed."""
        ...

    def environments(self) -> Sequence[str]: ...

    def components(self, environment: str) -> Sequence[ComponentOutline]:
        """Those of the deployed document, or of the draft if nothing is deployed."""
        ...

    def machines(self, environment: str, component: str = "") -> Sequence[str]:
        """The machines of one component, or of all."""
        ...

    def authors(self, environment: str) -> Sequence[str]:
        """The users who have a draft."""
        ...

    def deployments(self, environment: str) -> Sequence[int]:
        """The numbers of the deployments, newest first."""
        ...

    def trash(self) -> Sequence[str]:
        """The ids of the entries in the trash."""
        ...

    def contexts(self) -> Sequence[str]:
        """The contexts of the user's kubeconfigs."""
        ...

    def catalogue(self) -> Sequence[str]:
        """The ids of the listed entries that are files; those of Python packages would have to be imported."""
        ...
