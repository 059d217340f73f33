"""Documents and the catalogue, for environments in the home and on the server; a new one goes to the server."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path

from core.api.home.catalogue import CatalogueApi
from core.api.home.choices import CloudChoices
from core.api.home.documents import DocumentsApi
from core.api.local.documents import write_document
from core.api.team.interface import DocumentFile
from core.backend.documents.adding import describe_addition, document_with
from core.backend.documents.drafts import refusing_mistakes
from core.model.attachments.paths import Attachments
from core.model.catalogue.composition import AdditionRequest
from core.model.document import DocumentError, Problem, parse
from core.remote.parts.documents import ServerDocuments
from core.remote.routing.places import Places, Router
from core.store.documents import parse_stored
from core.support.errors import Refusal


class AllDocuments:
    """Implements `DocumentsApi`."""

    def __init__(self, router: Router, local: DocumentsApi, remote: ServerDocuments) -> None:
        self._router, self._local, self._remote = router, local, remote
        self.state = router.call(local.state, remote.state)
        self.drafts = router.call(local.drafts, remote.drafts)
        self.discard = router.call(local.discard, remote.discard)
        self.rename = router.call(local.rename, remote.rename)
        self.clone = router.call(local.clone, remote.clone)
        # Always local: `read` reads a file on this computer, and `sample` needs no environment.
        self.read = local.read
        self.sample = local.sample

    async def apply(
        self, text: str, file: str, base: int | None = None, *, attachments: Attachments | None = None
    ) -> str:
        if name := await self._on_server(text):
            return await self._remote.apply(name, DocumentFile(text, file, attachments or {}), base)
        return await self._local.apply(text, file, base, attachments=attachments)

    async def problems(
        self, text: str, file: str = "document", *, attachments: Attachments | None = None
    ) -> Sequence[Problem]:
        if name := await self._on_server(text):
            return await self._remote.problems(name, DocumentFile(text, file, attachments or {}))
        return await self._local.problems(text, file, attachments=attachments)

    async def save(self, text: str, *, base: int | None = None, attachments: Attachments | None = None) -> str:
        if not (name := await self._on_server(text)):
            return await self._local.save(text, base=base, attachments=attachments)
        with refusing_mistakes():
            await self._remote.save_edited(name, DocumentFile(text, "document", attachments or {}), base)
        return name

    async def export(self, environment: str, path: Path) -> Path:
        return write_document((await self.state(environment)).text, path)

    async def choices(self, cloud: str, region: str | None = None, project: str | None = None) -> CloudChoices:
        """Those of the server's cloud, or else of this computer's."""
        with suppress(Refusal):
            return await self._remote.choices(cloud, region, project)
        return await self._local.choices(cloud, region, project)

    async def _on_server(self, text: str) -> str:
        """The name of the text's environment, unless the home has it; "" also if the home can report its mistakes."""
        with suppress(DocumentError):
            name = (await asyncio.to_thread(parse, text)).name
            return "" if await self._router.is_local(name) else name
        return ""


class AllCatalogues:
    """Implements `CatalogueApi` with this computer's entries; the server checks the draft against its own."""

    def __init__(self, places: Places, local: CatalogueApi, documents: ServerDocuments) -> None:
        self._places, self._local, self._documents = places, local, documents
        # Always local.
        self.entries = local.entries
        self.entry = local.entry
        self.troubles = local.troubles

    async def add(self, environment: str, request: AdditionRequest) -> str:
        if await self._places.is_local(environment):
            return await self._local.add(environment, request)
        state = await self._documents.state(environment)
        text = await asyncio.to_thread(document_with, state.text, parse_stored(state.text, environment), request)
        return describe_addition(
            environment,
            request,
            await self._documents.save_edited(environment, DocumentFile(text, environment, {}), state.base),
        )
