"""Lists the catalogue's entries, and adds them to drafts."""

from __future__ import annotations

from core.backend.documents.adding import describe_addition, document_with, entry_of
from core.backend.documents.drafts import Documents
from core.backend.records import Records
from core.catalogue import entries as known_entries
from core.catalogue import library
from core.model.catalogue.composition import AdditionRequest
from core.model.catalogue.entry import Entry


class Catalogue:
    """Implements `CatalogueApi`."""

    def __init__(self, records: Records, documents: Documents) -> None:
        self._records = records
        self._documents = documents

    def entries(self, category: str | None = None, tag: str | None = None, text: str | None = None) -> list[Entry]:
        """The listed entries of the catalogue that match, by category and title."""
        return known_entries(category, tag, text)

    def entry(self, name: str) -> Entry:
        """The entry with this id."""
        return entry_of(name)

    def troubles(self) -> list[str]:
        """What could not be read of the catalogue, a sentence each."""
        return list(library().troubles)

    async def add(self, environment: str, request: AdditionRequest) -> str:
        """Add an entry of the catalogue to an environment's draft."""
        declared, text, draft = self._records.document_to_deploy(environment)
        # An outdated draft stays outdated: deploying it would undo what others have deployed since.
        saved = await self._documents.apply(
            document_with(text, declared, request), environment, draft.base if draft else None
        )
        return describe_addition(environment, request, saved)
