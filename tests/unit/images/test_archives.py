"""Archives as users have them are read rightly, or refused with the cause."""

from __future__ import annotations

import gzip
import json
import os
import re

import pytest

from core.store.images import layers
from tests.images import config, digest, docker_members, layer, oci_members, tar
from tests.unit.attachments.project import Project
from tests.unit.images.documents import document, images, stored

LAYERS = [layer("lower"), layer("upper")]
DOCKER, OCI = docker_members(LAYERS), oci_members(LAYERS)
LOAD = document("load: shop.tar")


async def test_every_format_gives_an_image_the_same_name(project: Project) -> None:
    dotted = {f"./{name}": content for name, content in OCI.items()}
    names = set()
    for archive in (tar(OCI), tar(DOCKER), gzip.compress(tar(DOCKER)), tar(dotted)):
        await project.apply(LOAD, {"shop.tar": archive})
        names |= set(images(project))
    (name,) = names
    assert re.fullmatch(r"gondolier\.invalid/box/a0:[0-9a-f]{16}", name)
    assert stored(project) == set(map(digest, LAYERS))


@pytest.mark.parametrize("other", [docker_members(LAYERS[:1]), docker_members(LAYERS, config={"Cmd": ["serve"]})])
async def test_other_content_is_another_document(project: Project, other: dict[str, bytes]) -> None:
    await project.apply(LOAD, {"shop.tar": tar(DOCKER)})
    before = project.draft(), images(project)
    await project.apply(LOAD, {"shop.tar": tar(other)})
    assert project.draft() != before[0] and images(project) != before[1]


async def test_a_layer_that_occurs_twice_is_stored_once(project: Project) -> None:
    await project.apply(LOAD, {"shop.tar": tar(docker_members([*LAYERS, LAYERS[0]]))})
    assert len(stored(project)) == 2


@pytest.mark.parametrize(("fields", "taken"), [("", LAYERS[1]), (", platform: linux/arm64", LAYERS[0])])
async def test_of_several_architectures_the_machines_is_taken(project: Project, fields: str, taken: bytes) -> None:
    """As a Mac with containerd's store saves them: manifest.json has only its own."""
    members = oci_members(LAYERS[:1], LAYERS[1:], architectures=("arm64", "amd64"))
    blobs = (config(LAYERS[:1], architecture="arm64"), gzip.compress(LAYERS[0], 1))
    own, own_layer = (f"blobs/{digest(blob).replace(':', '/')}" for blob in blobs)
    members |= {own_layer: blobs[1], "manifest.json": json.dumps([{"Config": own, "Layers": [own_layer]}]).encode()}
    await project.apply(document(f"load: shop.tar{fields}"), {"shop.tar": tar(members)})
    assert stored(project) == {digest(taken)}


def without(members: dict[str, bytes], name: str) -> bytes:
    return tar({key: content for key, content in members.items() if key != name})


TWO = json.dumps([{"Config": name, "Layers": []} for name in ("a.json", "b.json")]).encode()
BAD = {
    "not an image's archive": b"FROM debian\n" * 100,
    "empty file": b"",
    "unexpected end": tar(DOCKER)[:15_000],
    "ended before": gzip.compress(tar(DOCKER))[:15_000],
    "has no images": tar({"etc/passwd": b"what `docker export` writes"}),
    "has 2 images": tar(DOCKER | {"manifest.json": TWO} | dict.fromkeys(("a.json", "b.json"), DOCKER["config.json"])),
    "has 2 images for amd64": tar(oci_members(LAYERS, LAYERS[:1])),
    "has no images for amd64": tar(oci_members(LAYERS, LAYERS[:1], architectures=("arm64", "s390x"))),
    "lacks 1/layer.tar": without(DOCKER, "1/layer.tar"),
    "lacks config.json": without(DOCKER, "config.json"),
    "another checksum": tar(DOCKER | {"1/layer.tar": layer("other")}),
    "is damaged": tar(DOCKER | {"1/layer.tar": gzip.compress(LAYERS[1])[:-20]}),
    "zstd": tar(DOCKER | {"1/layer.tar": b"\x28\xb5\x2f\xfd" + bytes(20)}),
    "is for windows": tar(docker_members(LAYERS, os="windows")),
    "no valid configuration": tar(DOCKER | {"config.json": b"\xff"}),
    "1 to 125 layers": tar(docker_members([b""] * 126)),
    "2 layers for an image with 1": tar(DOCKER | {"config.json": docker_members(LAYERS[:1])["config.json"]}),
}


@pytest.mark.parametrize("cause", BAD)
async def test_a_bad_archive_is_refused_with_its_cause(project: Project, cause: str) -> None:
    (problem,) = await project.problems(LOAD, {"shop.tar": BAD[cause]})
    assert 'shop.yaml:7: components[0].applications[0].load: found "shop.tar"' in problem and cause in problem
    assert project.store.environments.list() == []


async def test_what_is_no_file_is_refused(project: Project) -> None:
    assert "No such file" in (await project.problems(LOAD))[0]
    os.mkfifo(project.folder / "shop.tar")
    assert "not a regular file" in (await project.problems(LOAD))[0]


async def test_a_layer_above_the_limit_is_refused(project: Project, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(layers, "MAX_BYTES", 10_000)
    assert "has more than" in (await project.problems(LOAD, {"shop.tar": tar(OCI)}))[0]
