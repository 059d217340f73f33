"""The fields for own images, and another image in a stored document."""

from __future__ import annotations

import pytest

from core.api.local.attachments import read_attachments
from core.model.attachments.other_image import with_image
from core.model.document import DocumentError, dump, parse
from core.support.errors import Refusal
from tests.images import write_version
from tests.unit.attachments.project import Project
from tests.unit.images.documents import document, images

POD = "{kind: KubernetesPod, name: web, applications: [{name: a, build: .}]"
CLUSTER = "{kind: KubernetesCluster, name: alpha, api: {admission: {AlwaysPullImages: {}}}}"


@pytest.mark.parametrize(
    ("text", "cause"),
    [
        (document("image: nginx, build: ."), "only one of image, build and load"),
        (document("build: ., load: shop"), "only one of image, build and load"),
        (document("build: 'git@example.org:shop.git'"), "clone a repository first"),
        (document("build: {target: '--push'}"), "the name of a stage"),
        (document("build: {platform: linux/386}"), "linux/amd64"),
        (document("load: '--help'"), "an archive that ends in .tar"),
        (f"environment: a\nprovider: {{kind: kubeconfig, context: dev}}\ncomponents: [{POD}}}]", "travel over SSH"),
        (f"environment: a\nprovider: {{kind: simulated}}\ncomponents: [{CLUSTER}, {POD}, cluster: alpha}}]", "Always"),
    ],
)
def test_what_cannot_work_is_refused(text: str, cause: str) -> None:
    with pytest.raises(DocumentError) as raised:
        parse(text)
    assert cause in "\n".join(map(str, raised.value.problems))


def test_a_document_is_written_as_it_was_read() -> None:
    declared = parse(document("build: .", "build: {target: web, args: {A: b}}", "load: 'shop:dev'"))
    assert parse(dump(declared)) == declared


async def test_an_own_image_replaces_that_of_the_catalogue(project: Project) -> None:
    write_version(project.folder / "shop.tar", "one")
    await project.apply(document("catalogue: nginx, load: shop.tar"))
    assert [image.partition(":")[0] for image in images(project)] == ["gondolier.invalid/box/a0"]


async def test_a_form_checks_a_document_without_building(project: Project) -> None:
    text = document("build: no-such-folder")
    attachments = await read_attachments(text, None, build=None)
    assert list(await project.backend.documents.problems(text, attachments=attachments)) == []


def test_another_image_changes_nothing_else() -> None:
    text = document("image: 'nginx:1.29'", "catalogue: redis")
    assert with_image(text, "box/a0", "image", "nginx:1.30") == text.replace("'nginx:1.29'", '"nginx:1.30"')
    assert parse(with_image(text, "box/a1", "image", "redis:8.4")).hosts()[0].applications[1].catalogue == "redis"


def test_another_kind_of_source_takes_the_place_of_the_former() -> None:
    loaded = with_image(document("build: ., command: [serve]"), "box", "load", "shop:dev")
    assert parse(loaded) == parse(document("load: 'shop:dev', command: [serve]"))
    assert parse(with_image(loaded, "box", "image", "shop:1")) == parse(document("image: 'shop:1', command: [serve]"))


@pytest.mark.parametrize(
    ("place", "image", "cause"),
    [("box", "a", "name one: box/a0, box/a1"), ("box/a2", "a", "no application"), ("box/a0", "A B", "without spaces")],
)
def test_a_wrong_place_or_image_is_refused(place: str, image: str, cause: str) -> None:
    with pytest.raises(Refusal, match=cause):
        with_image(document("image: a", "image: b"), place, "image", image)
