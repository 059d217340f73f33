"""Documents and the catalogue, for environments in the home and on the server; a new one goes to the server."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path

from core.api.home.catalogue import CatalogueApi
from core.api.home.choices import CloudChoices
from core.api.team.interface import DocumentFile
from core.backend.documents.adding import describe_addition, document_with
from core.backend.documents.drafts import refusing_mistakes, write_document
from core.model.attachments.paths import Attachments
from core.model.catalogue.composition import AdditionRequest
from core.model.document import DocumentError, Problem, parse
from core.remote.parts.documents import ServerDocuments
from core.remote.routing.places import Places, Routed
from core.store.documents import parse_stored
from core.support.errors import Refusal


class AllDocuments(Routed):
    """Implements `DocumentsApi`."""

    _held: ServerDocuments

    async def apply(
        self, text: str, file: str, base: int | None = None, *, attachments: Attachments | None = None
    ) -> str:
        if name := await self._on_server(text):
            return await self._held.apply(name, DocumentFile(text, file, attachments or {}), base)
        return str(await self._own.apply(text, file, base, attachments=attachments))

    async def problems(
        self, text: str, file: str = "document", *, attachments: Attachments | None = None
    ) -> Sequence[Problem]:
        if name := await self._on_server(text):
            return await self._held.problems(name, DocumentFile(text, file, attachments or {}))
        return list(await self._own.problems(text, file, attachments=attachments))

    async def save(self, text: str, *, base: int | None = None, attachments: Attachments | None = None) -> str:
        if not (name := await self._on_server(text)):
            return str(await self._own.save(text, base=base, attachments=attachments))
        with refusing_mistakes():
            await self._held.save_edited(name, DocumentFile(text, "document", attachments or {}), base)
        return name

    async def export(self, environment: str, path: Path) -> Path:
        return write_document((await self.state(environment)).text, path)

    async def choices(self, cloud: str, region: str | None = None, project: str | None = None) -> CloudChoices:
        """Those of the server's cloud, or else of this computer's."""
        with suppress(Refusal):
            return await self._held.choices(cloud, region, project)
        choices: CloudChoices = await self._own.choices(cloud, region, project)
        return choices

    async def _on_server(self, text: str) -> str:
        """The name of the text's environment, unless the home has it; "" also if the home can report its mistakes."""
        with suppress(DocumentError):
            name = (await asyncio.to_thread(parse, text)).name
            return "" if await self._places.is_here(name) else name
        return ""


class AllCatalogues(Routed):
    """Implements `CatalogueApi` with this computer's entries; the server checks the draft against its own."""

    def __init__(self, places: Places, own: CatalogueApi, documents: ServerDocuments) -> None:
        super().__init__(places, own, None)
        self._documents = documents

    async def add(self, environment: str, request: AdditionRequest) -> str:
        if await self._places.is_here(environment):
            return str(await self._own.add(environment, request))
        state = await self._documents.state(environment)
        text = await asyncio.to_thread(document_with, state.text, parse_stored(state.text, environment), request)
        return describe_addition(
            environment,
            request,
            await self._documents.save_edited(environment, DocumentFile(text, environment, {}), state.base),
        )
