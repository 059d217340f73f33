"""Turns the `build` or `load` of an application into an attachment, whose layers wait in the home."""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

from core.api.local.images.archives import read_archive
from core.api.local.images.builders import Builder, Output, builders, locate
from core.model.attachments.images import Source, parse_config
from core.model.attachments.paths import Attachment
from core.model.schema.image_reference import is_archive
from core.store.home import home_directory, private_directory
from core.store.images.layers import Layers, is_past_grace
from core.store.keys import read_private, write_private
from core.support.errors import Refusal
from core.support.scratch import scratch_directory

_REMEMBERED = 10
"""The number of images whose layers stay beyond their grace, so that a next version need not compress them again."""

UNBUILT = Attachment(
    (("", b'{"architecture": "none", "os": "linux", "rootfs": {"diff_ids": ["sha256:%s"]}}' % (b"0" * 64)),)
)
"""Stands for an image while a document is only checked."""


async def read_image(
    source: Source, resolve: Callable[[str], Path], output: Output, platform: str | None = None
) -> Attachment:
    """Build or load an image; `resolve` finds a path of the document. Of several platforms, it takes this one.

    Raises:
        Trouble: with the two halves of the document's problem. OSError: a file cannot be read.
    """
    waiting = Layers(private_directory(home_directory() / "read-images"))
    architecture = (platform or "linux/amd64").removeprefix("linux/")
    if not isinstance(source, str):
        builder = builders()[0]
        config = await _exported(
            builder, await builder.build(source, resolve(source.context), output), waiting, architecture
        )
    elif is_archive(source):
        config = await _unpacked(resolve(source), waiting, architecture)
    else:
        config = await _exported(*await locate(source), waiting, architecture)
    await asyncio.to_thread(_prune, waiting)
    return Attachment((("", config),), layers=waiting.directory)


async def _unpacked(archive: Path, waiting: Layers, architecture: str) -> bytes:
    if archive.exists() and not archive.is_file():
        raise Refusal("which is not a regular file", fix="an archive, as `docker save` writes it")
    with scratch_directory(waiting.directory) as scratch:
        return await asyncio.to_thread(read_archive, archive, waiting, scratch, architecture)


async def _exported(builder: Builder, identity: str, waiting: Layers, architecture: str) -> bytes:
    """An image that was read before is not exported again, which would take seconds."""
    record = waiting.directory / f"{builder.program}-{identity}-{architecture}.json"
    config = read_private(record)
    if config is None or not _has_layers(waiting, config):
        with scratch_directory(waiting.directory) as scratch:
            await builder.save(identity, scratch / "image.tar")
            config = await asyncio.to_thread(read_archive, scratch / "image.tar", waiting, scratch, architecture)
        write_private(record, config)
    record.touch()
    return config


def _has_layers(waiting: Layers, config: bytes) -> bool:
    waiting.renew(ids := _layer_ids(config))
    return bool(ids) and not waiting.missing(ids)


def _layer_ids(config: bytes | None) -> tuple[str, ...]:
    """A record that is damaged or gone names none."""
    with suppress(Refusal):
        return parse_config(config or b"").layers
    return ()


def _prune(waiting: Layers) -> None:
    records = sorted(waiting.directory.glob("*.json"), key=_changed, reverse=True)
    for record in filter(is_past_grace, records[_REMEMBERED:]):
        record.unlink(missing_ok=True)
    waiting.keep_only({layer for record in records[:_REMEMBERED] for layer in _layer_ids(read_private(record))})


def _changed(record: Path) -> float:
    with suppress(FileNotFoundError):
        return record.stat().st_mtime
    return 0.0
