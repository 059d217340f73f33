"""Builds with a real Buildah."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from core.api.local.images.builders import Builder
from core.model.schema.image_reference import ImageBuild
from core.store.images.keeping import find_image
from core.support.programs import run
from tests.buildah import buildah_variables, needs_buildah
from tests.unit.attachments.project import Project
from tests.unit.images.documents import document, images, stored

pytestmark = needs_buildah

DOCKERFILE = "FROM scratch AS first\nCOPY base /\nFROM first\nARG WORDS\nENV WORDS=$WORDS\nCOPY page /\n"
FILES = {"my site/Dockerfile": DOCKERFILE, "my site/base": "large", "my site/page": "one"}
BUILD = document("build: my site")


@pytest.fixture(autouse=True)
def _own_storage(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    for name, value in buildah_variables(tmp_path / "buildah").items():
        monkeypatch.setenv(name, value)


async def test_only_a_change_is_another_image(project: Project, monkeypatch: pytest.MonkeyPatch) -> None:
    await project.apply(BUILD, FILES)
    first = images(project)
    with monkeypatch.context() as patch:
        patch.delattr(Builder, "save")
        await project.apply(BUILD)
    assert (images(project), len(stored(project))) == (first, 2)
    await project.apply(BUILD, {"my site/page": "two"})
    assert images(project) != first and len(stored(project)) == 3


async def test_the_options_reach_the_build_as_they_are(project: Project) -> None:
    words = "a b; $(c) --d"
    fields = (f"args: {{WORDS: '{words}'}}, platform: linux/arm64", "target: first, dockerfile: ../other")
    await project.apply(
        document(*(f"build: {{context: my site, {each}}}" for each in fields)), FILES | {"other": DOCKERFILE}
    )
    whole, first = (find_image(project.store, "shop", name) for name in images(project))
    assert whole and first and (whole.config.architecture, len(first.config.layers)) == ("arm64", 1)
    assert f"WORDS={words}" in json.loads(whole.text)["config"]["Env"]


async def test_an_image_is_taken_by_its_name(project: Project) -> None:
    assert "buildah says" in (await project.problems(document("load: 'shop:dev'"), FILES))[0]
    await run("buildah", "build", "--layers", "-qt", "shop:dev", str(project.folder / "my site"))
    await project.apply(document("load: 'shop:dev'", "build: my site"))
    assert len({name.partition(":")[2] for name in images(project)}) == 1


async def test_a_build_that_cannot_work_says_why(project: Project, monkeypatch: pytest.MonkeyPatch) -> None:
    assert "there is no folder my site" in (await project.problems(BUILD))[0]
    assert "has no Dockerfile or Containerfile" in (await project.problems(BUILD, {"my site/page": ""}))[0]
    (problem,) = await project.problems(BUILD, {"my site/Containerfile": "FROM scratch\nCOPY forgotten /\n"})
    assert "whose build has failed" in problem and "forgotten" in problem
    monkeypatch.setenv("PATH", str(project.folder))
    monkeypatch.delenv("GONDOLIER_BUILDER")
    assert "has no docker or podman or buildah" in (await project.problems(BUILD))[0]


DOCKER = """#!/bin/sh
# Docker with a builder that keeps its result unless told to load it; an image's id is the page that it was built from.
cd "$(dirname "$0")"
for last; do :; done
case "$*" in
"build --help") echo "      --load" ;;
build*--load*) while [ $# -gt 0 ]; do [ "$1" = --tag ] && cp "$last/page" "$2"; shift; done ;;
"image inspect"*) cat "$last" ;;
rmi*) rm "$last" ;;
esac
"""


async def test_the_result_is_that_of_this_build_whatever_builder_docker_uses(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "docker").write_text(DOCKER)
    (tmp_path / "docker").chmod(0o755)
    (tmp_path / "Dockerfile").touch()
    monkeypatch.setenv("PATH", str(tmp_path), prepend=":")
    for page in ("one", "two"):
        (tmp_path / "page").write_text(page)
        assert await Builder("docker").build(ImageBuild(context="."), tmp_path, print) == page
    assert len(list(tmp_path.glob("gondolier-build:*"))) == 1
