"""Images on a Docker host: private images, and interrupted pulls."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

import pytest

from core.support.errors import Transient, Trouble
from core.workloads.docker.images import ImageStep
from tests.simulator.docker.box import Box, box

__all__ = ["box"]

CREDENTIALS = {"server": "docker.io", "username": "me", "password": {"env": "WORD"}}


def broken(text: str) -> dict[str, Any]:
    """An error after some progress, in the format of moby's pkg/streamformatter, after the status 200."""
    return {"errorDetail": {"message": text}, "error": text}


async def test_credentials_for_docker_hub_do_not_prevent_a_pull(box: Box, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("WORD", "secret")
    site = box.site({"name": "site", "image": "nginx:1.29"}, registry={"credentials": CREDENTIALS})
    step = ImageStep(site, site.host.applications[0])
    await step.apply((), box.report)
    assert await step.probe() == []


@pytest.mark.parametrize(
    ("error", "transient"),
    [("unexpected EOF", True), ("write /var/lib/docker/tmp/x: no space left on device", False)],
)
async def test_an_interrupted_pull_is_transient_unless_the_disk_is_full(
    box: Box, monkeypatch: pytest.MonkeyPatch, error: str, transient: bool
) -> None:
    def pull(reference: str) -> Iterator[dict[str, Any]]:
        yield {"status": "Pulling from library/nginx", "id": "1.29"}
        yield broken(error)

    site = box.site({"name": "site", "image": "nginx:1.29"})
    step = ImageStep(site, site.host.applications[0])
    monkeypatch.setattr(box.engine.images, "pull", pull)
    with pytest.raises(Trouble, match=error) as trouble:
        await step.apply((), box.report)
    assert isinstance(trouble.value, Transient) is transient


async def test_a_moved_tag_arrives_with_a_pull_and_leaves_the_former_image_its_digest(box: Box) -> None:
    def move_tag() -> None:
        box.machine.world.faults.inject("tag-moved", box.machine.environment, parameters={"image": "nginx"})

    images = box.engine.images
    move_tag()
    first = images.add("nginx:latest")
    move_tag()
    assert images.find("nginx") is first
    assert images.add("nginx").digests != first.digests
    (pinned,) = first.digests
    assert images.find(pinned.replace("nginx@", "nginx:latest@")) is images.add(pinned) is first
    assert (first.tags, images.add("redis:7").digests) == ([], [])
