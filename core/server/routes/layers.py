"""The layers of own images, which a client sends beside the document that names them."""

from __future__ import annotations

from pathlib import Path as File
from typing import Annotated

from fastapi import APIRouter, Path, Request
from pydantic import Field

from core.agent.common.quantities import size_text
from core.api.team.errors import TooLarge
from core.api.team.tasks import Message, MissingLayers
from core.model.schema.strings import Digest
from core.server import limits
from core.server.routes.bodies import Body
from core.server.routes.files import BINARY
from core.server.routes.requests import Planner
from core.server.service import Service
from core.store.home import private_directory
from core.store.images.keeping import layers_of, prune
from core.store.images.layers import Layers
from core.support.scratch import scratch_directory

router = APIRouter(tags=["documents"])


class OfferedLayers(Body):
    """The layers of a document's own images, as `rootfs.diff_ids` of their configurations list them."""

    layers: Annotated[tuple[Digest, ...], Field(max_length=10_000)]


@router.post("/environments/{environment}/layers")
async def offer_layers(request: Planner, offered: OfferedLayers) -> MissingLayers:
    """Those of the layers that the environment lacks; the others stay for another day, even if no document comes."""
    return MissingLayers(await request.call(_missing, request.name, offered.layers))


def _missing(service: Service, environment: str, offered: tuple[str, ...]) -> list[str]:
    layers = layers_of(service.store, environment)
    layers.renew(set(offered))
    prune(service.store, environment)
    return layers.missing(offered)


@router.put("/environments/{environment}/layers/{layer}", openapi_extra={"requestBody": {"content": BINARY}})
async def send_layer(request: Planner, layer: Annotated[Digest, Path()], http_request: Request) -> Message:
    """Send a layer, plain or in gzip's format; it is refused unless its plain content has this digest."""
    layers = await request.service.call(layers_of, request.service.store, request.name)
    with scratch_directory(private_directory(layers.directory)) as scratch:
        with (scratch / "layer").open("wb") as file:
            async for chunk in http_request.stream():
                await request.service.call(file.write, chunk)
        await request.service.call(_add, layers, layer, scratch / "layer")
    return Message(f"environment {request.name} has the layer")


def _add(layers: Layers, layer: str, file: File) -> None:
    if sum(stored.size for stored in layers.all().values()) + file.stat().st_size > limits.LAYERS_BYTES:
        raise TooLarge(f"an environment has at most {size_text(limits.LAYERS_BYTES)} of own images")
    with file.open("rb") as content:
        layers.add(layer, content)
