"""Documents and drafts on a server."""

from __future__ import annotations

import asyncio
from collections.abc import Mapping, Sequence
from typing import Any

from core.api.home.choices import CloudChoices
from core.api.home.documents import DocumentState, SavedDraft
from core.api.team.interface import DocumentFile
from core.api.team.tasks import Saved
from core.model.problem import Problem
from core.remote.client import Client, path_of
from core.remote.parts.layers import send_layers
from core.remote.parts.secrets import names_in, readable_secrets
from core.remote.tasks import after_a_change
from core.support.errors import NotFound


def document_body(document: DocumentFile, secrets: Mapping[str, bytes]) -> dict[str, Any]:
    attached = {
        path: {"files": dict(attachment.files), "trouble": attachment.trouble[:1100], "fix": attachment.fix}
        for path, attachment in document.attachments.items()
    }
    return {"text": document.text, "file": document.file, "attachments": attached, "secrets": secrets}


async def file_body(document: DocumentFile) -> dict[str, Any]:
    """A file that the user has named, with all of its secrets that this computer has."""
    return document_body(document, await asyncio.to_thread(lambda: readable_secrets(names_in(document.text))))


class ServerDocuments:
    """The calls of `DocumentsApi` that need the server; those with a text also get the name in it."""

    def __init__(self, client: Client) -> None:
        self._client = client

    async def state(self, environment: str) -> DocumentState:
        return await self._client.get(path_of(environment, "document"), DocumentState)

    async def drafts(self, environment: str) -> Sequence[SavedDraft]:
        return await self._client.get(path_of(environment, "drafts"), list[SavedDraft])

    async def apply(self, environment: str, document: DocumentFile, base: int | None) -> str:
        return await self._put(environment, document, await file_body(document) | {"base": base})

    async def save_edited(self, environment: str, document: DocumentFile, base: int | None) -> str:
        """Only the secrets that the edit has added are sent.

        The rest of the text may be a colleague's, who must not get a file of this computer by naming it.
        """
        known = await self._stored_texts(environment)
        added = await asyncio.to_thread(lambda: readable_secrets({*names_in(document.text)} - {*names_in(*known)}))
        body = document_body(document, added) | {"base": base, "keep_counts": False}
        return await self._put(environment, document, body)

    async def _stored_texts(self, environment: str) -> list[str | None]:
        try:
            state = await self.state(environment)
        except NotFound:
            return []
        return [state.deployed, state.draft, state.base_text, *(other.text for other in state.others)]

    async def _put(self, environment: str, document: DocumentFile, body: Mapping[str, Any]) -> str:
        """The draft comes first: it creates the environment, and one with mistakes needs no layers."""
        saved = await self._client.send("PUT", path_of(environment, "draft"), Saved, body)
        with after_a_change("the draft is saved, but its images are not on the server"):
            await send_layers(self._client, environment, document)
        return str(saved)

    async def problems(self, environment: str, document: DocumentFile) -> Sequence[Problem]:
        body = document_body(document, {}) | {"keep_counts": False}
        return await self._client.post(path_of(environment, "problems"), list[Problem], body)

    async def discard(self, environment: str, author: str = "") -> None:
        await self._client.message("DELETE", path_of(environment, *(("drafts", author) if author else ("draft",))))

    async def rename(self, environment: str, name: str) -> None:
        await self._client.message("POST", path_of(environment, "rename"), {"name": name})

    async def clone(self, environment: str, name: str) -> None:
        await self._client.message("POST", path_of(environment, "clone"), {"name": name})

    async def choices(self, cloud: str, region: str | None, project: str | None) -> CloudChoices:
        return await self._client.get("/cloud-choices", CloudChoices, cloud=cloud, region=region, project=project)
