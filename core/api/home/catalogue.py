"""The interface for the catalogue of applications."""

from __future__ import annotations

from typing import TYPE_CHECKING, Protocol

if TYPE_CHECKING:
    from core.model.catalogue.composition import AdditionRequest
    from core.model.catalogue.entry import Entry


class CatalogueApi(Protocol):
    """The catalogue of applications."""

    def entries(self, category: str | None = None, tag: str | None = None, text: str | None = None) -> list[Entry]:
        """The matching entries, sorted by category and title; the first call reads the files of the catalogue."""
        ...

    def entry(self, name: str) -> Entry:
        """The entry with this id.

        Raises:
            Refusal: there is none.
        """
        ...

    def troubles(self) -> list[str]:
        """A message for each part of the catalogue that could not be read."""
        ...

    async def add(self, environment: str, request: AdditionRequest) -> str:
        """Add an entry to an environment's draft; returns a message for the user.

        Raises:
            Refusal: the entry cannot be added to this environment.
            DocumentError: a parameter is missing or invalid, or a name is already in use.
        """
        ...
