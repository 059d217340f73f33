"""The options with which `gondolier deploy` gives applications other images, as a CI job does."""

from __future__ import annotations

from collections.abc import AsyncIterator, Callable, Sequence
from contextlib import asynccontextmanager, suppress
from typing import TYPE_CHECKING, Any

import click

from core.cli.output import print_progress
from core.support.errors import Trouble

if TYPE_CHECKING:
    from core.api.backend import BackendApi
    from core.api.home.documents import DocumentState


def image_options(command: Callable[..., Any]) -> Callable[..., Any]:
    """`--image` and `--load`, whose values arrive as `images` and `loaded`."""
    image = click.option(
        "--image",
        "images",
        metavar="COMPONENT[/APP][=IMAGE]",
        multiple=True,
        help="Give it this image of a registry; without one, or with the same, the newest of its tag.",
    )
    load = click.option(
        "--load",
        "loaded",
        metavar="COMPONENT[/APP]=SOURCE",
        multiple=True,
        callback=_require_sources,
        help="Give it an image of this computer's Docker, Podman or Buildah, or of an archive.",
    )
    return image(load(command))


def _require_sources(_context: click.Context, _option: click.Parameter, words: Sequence[str]) -> Sequence[str]:
    if not all(word.partition("=")[2] for word in words):
        raise click.BadParameter("it needs `=` and an image or an archive, such as web=shop:dev")
    return words


@asynccontextmanager
async def drafted_images(
    backend: BackendApi, environment: str, images: Sequence[str], loaded: Sequence[str]
) -> AsyncIterator[None]:
    """Within the block, the user's draft has these images. If they are refused, the next job must not inherit them."""
    if not (images or loaded):
        yield
        return
    await backend.foreground.check_deployable(environment)
    before = await backend.documents.state(environment)
    await _save(backend, before, images, loaded)
    try:
        yield
    except Trouble:
        # The refusal is what the user needs to see.
        with suppress(Trouble):
            await _put_back(backend, before)
        raise


async def _put_back(backend: BackendApi, before: DocumentState) -> None:
    if (await backend.documents.state(before.environment)).draft is None:
        return
    if before.draft is not None and before.own:
        await backend.documents.save(before.draft, base=before.base)
    else:
        await backend.documents.discard(before.environment)


async def _save(backend: BackendApi, state: DocumentState, images: Sequence[str], loaded: Sequence[str]) -> None:
    from core.api.local.attachments import read_attachments
    from core.model.attachments.other_image import with_image

    text = state.text
    for place, _, source in (word.partition("=") for word in loaded):
        text = with_image(text, place, "load", source)
    for word in images:
        text = with_image(text, word.partition("=")[0], "image", await _chosen_image(text, word))
    await backend.documents.save(text, base=state.base, attachments=await read_attachments(text, None))


async def _chosen_image(text: str, word: str) -> str:
    from core.api.local.images.choosing import chosen_image

    place, equals, image = word.partition("=")
    chosen = await chosen_image(text, place, image if equals else None)
    if chosen != image:
        print_progress(f"the newest image of {place} is {chosen}")
    return chosen
