"""Sends a server those layers of a document's own images that its environment lacks."""

from __future__ import annotations

import asyncio
from pathlib import Path
from typing import TYPE_CHECKING

from core.api.team.interface import DocumentFile
from core.api.team.tasks import MissingLayers
from core.remote.client import Client, path_of

if TYPE_CHECKING:
    from core.store.images.layers import Layer


async def send_layers(client: Client, environment: str, document: DocumentFile) -> None:
    """Raises `NotFound` if the document has own images, and the server has no such environment."""
    if not any(attachment.layers for attachment in document.attachments.values()):
        return
    waiting = await asyncio.to_thread(_waiting, document)
    missing = await client.post(path_of(environment, "layers"), MissingLayers, {"layers": list(waiting)})
    for layer in (waiting[each] for each in missing.layers if each in waiting):
        path, headers = path_of(environment, "layers", layer.id), {"Content-Type": "application/octet-stream"}
        with layer.file.open("rb") as content:
            async with client.request("PUT", path, headers, data=content) as response:
                await response.read()


def _waiting(document: DocumentFile) -> dict[str, Layer]:
    from core.model.attachments.images import parse_config
    from core.store.images.layers import Layers

    layers: dict[str, Layer] = {}
    for attachment in document.attachments.values():
        if attachment.layers:
            ids = parse_config(dict(attachment.files)[""]).layers
            layers |= {key: layer for key, layer in Layers(Path(attachment.layers)).all().items() if key in ids}
    return layers
