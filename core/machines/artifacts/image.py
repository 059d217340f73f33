"""Takes a program or the configuration out of a container image, whose manifests name every part by its digest.

Sources: the OCI distribution specification, "Pulling manifests" and "Pulling blobs"; the OCI image specification,
image-index.md and manifest.md. Nothing but the tag's manifest is taken on trust, like a publisher's checksum file.
"""

from __future__ import annotations

import shutil
from pathlib import Path

import msgspec

from core.machines.artifacts.download import Downloads
from core.machines.artifacts.table import Release
from core.model.attachments.content import digest_of
from core.model.images.oci import ImageManifest, Platform
from core.support.decodable import decodable
from core.support.errors import Refusal
from core.support.tar import tarfile

_MEDIA_TYPES = (
    "application/vnd.oci.image.index.v1+json",
    "application/vnd.oci.image.manifest.v1+json",
    "application/vnd.docker.distribution.manifest.list.v2+json",
    "application/vnd.docker.distribution.manifest.v2+json",
)


async def layers(downloads: Downloads, url: str, arch: str) -> list[tuple[str, str]]:
    """The URL and sha256 of each layer of the image whose manifest is at `url`, from the top one down.

    Raises:
        Refusal: the image is not published for the architecture, or a manifest is damaged.
    """
    repository = url.rpartition("/manifests/")[0]
    manifest = await _manifest(downloads, url)
    if manifest.manifests:
        digest = next((entry.digest for entry in manifest.manifests if entry.platform == Platform("linux", arch)), "")
        if not digest:
            raise Refusal(f"{url} lists no image for {arch}")
        manifest = await _manifest(downloads, f"{repository}/manifests/{digest}", digest)
    if not manifest.layers:
        raise Refusal(f"{url} lists no layers")
    return [(f"{repository}/blobs/{layer.digest}", layer.digest.partition(":")[2]) for layer in manifest.layers[::-1]]


async def configuration(downloads: Downloads, url: str) -> tuple[str, bytes]:
    """The digest of the manifest at `url`, and its image's configuration; of several, that of the first for Linux.

    Raises:
        Refusal: there is no image for Linux, or a manifest is damaged.
    """
    content = await _verified(downloads, url, "")
    repository, manifest = url.rpartition("/manifests/")[0], _parsed(content, url)
    if digest := next((entry.digest for entry in manifest.manifests if entry.platform.os == "linux"), ""):
        manifest = await _manifest(downloads, f"{repository}/manifests/{digest}", digest)
    if manifest.config is None:
        raise Refusal(f"{url} lists no image for Linux")
    blob = manifest.config.digest
    return digest_of(content), await _verified(downloads, f"{repository}/blobs/{blob}", blob)


async def _verified(downloads: Downloads, url: str, digest: str) -> bytes:
    content = await downloads.content(url, accept=", ".join(_MEDIA_TYPES))
    actual = digest_of(content)
    if digest not in ("", actual):
        raise Refusal(f"{url}: sha256 mismatch: expected {digest}, found {actual}")
    return content


async def _manifest(downloads: Downloads, url: str, digest: str = "") -> ImageManifest:
    return _parsed(await _verified(downloads, url, digest), url)


def _parsed(content: bytes, url: str) -> ImageManifest:
    try:
        return msgspec.json.decode(content, type=decodable(ImageManifest))
    except msgspec.DecodeError as error:
        raise Refusal(f"{url} is not the manifest of an image: {error}") from None


def extract_program(layer: Path, release: Release, target: Path) -> bool:
    """Write the release's program to `target` if the layer has it, and tell whether it has.

    Raises:
        Refusal: the layer is not a tar archive.
    """
    try:
        with tarfile.open(layer, "r|*") as archive:
            for member in archive:
                is_program = member.isfile() and member.name.removeprefix("./") == release.source.in_image
                if is_program and (content := archive.extractfile(member)):
                    with target.open("wb") as stream:
                        shutil.copyfileobj(content, stream)
                    return True
    except tarfile.TarError as error:
        raise Refusal(f"a layer of the image of {release} cannot be unpacked: {error}") from error
    return False
