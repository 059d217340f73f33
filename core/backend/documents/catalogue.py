"""What can be chosen from the catalogue, and its way into an environment's draft."""

from __future__ import annotations

from dataclasses import replace

from core.backend.documents.adding import only_cluster, with_entry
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
        """The listed entries of the catalogue that fit, by category and title."""
        return known_entries(category, tag, text)

    def troubles(self) -> list[str]:
        """What could not be read of the catalogue, a sentence each."""
        return list(library().troubles)

    async def add(self, environment: str, order: AdditionRequest) -> str:
        """Add an entry of the catalogue to an environment's draft."""
        declared, text, draft = self._records.document_to_deploy(environment)
        if order.cluster is None and order.host is None:
            order = replace(order, cluster=only_cluster(declared))
        # An outdated draft stays outdated: deploying it would undo what others have deployed since.
        base = draft.base if draft else None
        _, *warnings = (await self._documents.apply(with_entry(text, declared, order), environment, base)).splitlines()
        added = f"{environment}: {order.name} is in the draft; `gondolier plan {environment}` shows what it changes"
        return "\n".join([added, *warnings])
