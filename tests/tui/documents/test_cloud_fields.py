"""The form of an OpenStack environment: values are chosen from the cloud, or typed if it does not answer."""

from __future__ import annotations

import asyncio
from dataclasses import replace

from core.api.home.choices import CloudChoices, Flavor, Image, Quota
from core.support.errors import Refusal
from tests.tui.conftest import Open
from tests.tui.documents.forms import about, go_to, opened
from tests.tui.driving import text_of
from tests.tui.fakes.backend import FakeBackend
from tui.documents.cloud_fields import field_note, project_of
from tui.documents.document_form import DocumentForm
from tui.documents.pick_screen import PickScreen
from tui.widgets.glyphs import UNICODE
from tui.widgets.line_view import LineView
from tui.widgets.prompt_line import PromptLine
from tui.widgets.text import plain

DOCUMENT = """\
environment: lab
provider: {kind: openstack, cloud: mycloud, flavor: m1.small, image: debian-12, access: [203.0.113.7/32]}
components:
  - {kind: KubernetesCluster, name: alpha, version: "1.36"}
"""

CHOICES = CloudChoices(
    flavors=(Flavor("1", "m1.tiny", 1, 512, 1),
             Flavor("2", "m1.small", 1, 2048, 20), Flavor("3", "m1.big", 8, 16384, 80)),
    images=(
        Image("a", "debian-12", size=3 * 1024**3, properties=(("os_distro", "debian"), ("os_version", "12"))),
        Image("b", "noble", min_disk=20, properties=(("os_distro", "ubuntu"),)),
    ),
    key_pairs=("ada",),
    zones=("nova", "west"),
    networks=("private",),
    external_networks=("public",),
    quotas=(Quota("servers", 6, 10), Quota("vCPUs", 20, 20), Quota("ports", 3, None)),
)  # fmt: skip


async def test_values_are_typed_until_the_choices_of_the_cloud_are_loaded(console: Open, fake: FakeBackend) -> None:
    fake.documents.states["lab"] = replace(fake.documents.states["lab"], deployed=DOCUMENT)
    answer = fake.documents.clouds["mycloud"] = asyncio.get_running_loop().create_future()
    async with console() as driven:
        await driven.press("e")
        screen = await opened(driven)
        go_to(screen, "flavor")
        await driven.until(lambda: "loading choices from the cloud" in about(screen))
        await driven.press("enter")
        await driven.until(lambda: isinstance(driven.app.focused, PromptLine))
        await driven.press("escape")

        answer.set_result(CHOICES)
        await driven.until(lambda: "1 vCPU  2,048 MiB  20 GiB of disk" in about(screen))
        await driven.press("enter")
        await driven.until(lambda: isinstance(driven.app.screen, PickScreen))
        text = "\n".join(text_of(view) for view in driven.app.screen.query(LineView))
        assert "m1.tiny" in text
        assert "too small: 512 MiB of memory of 1024, 1 GiB of disk of 10" in text
        assert "6 of 10, 4 free" in text
        assert "20 of 20, 0 free" in text
        await driven.press("down", "enter")
        await driven.until(lambda: "flavor: m1.big" in screen.text)

        go_to(screen, "image")
        await driven.press("enter")
        await driven.until(lambda: isinstance(driven.app.screen, PickScreen))
        await driven.press(*"os_distro=ubuntu", "enter")
        await driven.until(lambda: "image: noble" in screen.text)
        for field in ("key_pair", "availability_zone", "network", "external_network"):
            go_to(screen, field)
            await driven.press("enter")
            await driven.until(lambda: isinstance(driven.app.screen, PickScreen))
            await driven.press("enter")
            await driven.until(lambda: driven.app.screen is screen)
        for line in ("key_pair: ada", "availability_zone: nova", "network: private", "external_network: public"):
            assert line in screen.text

        go_to(screen, "network")
        await driven.press("enter")
        await driven.until(lambda: isinstance(driven.app.screen, PickScreen))
        await driven.press(*"6d1e-uuid", "enter")
        await driven.until(lambda: "network: 6d1e-uuid" in screen.text)
        await driven.until(lambda: "not a name in the cloud" in about(screen))


async def test_an_error_of_the_cloud_is_shown_and_the_query_repeated(console: Open, fake: FakeBackend) -> None:
    fake.documents.states["lab"] = replace(fake.documents.states["lab"], deployed=DOCUMENT)
    fake.failures["choices"] = Refusal("it does not accept the login: 401", where="cloud mycloud")
    fake.documents.clouds["mycloud"] = asyncio.get_running_loop().create_future()
    fake.documents.clouds["mycloud"].set_result(CHOICES)
    async with console() as driven:
        await driven.press("e")
        screen = await opened(driven)
        go_to(screen, "flavor")
        await driven.until(lambda: "does not accept the login: 401" in about(screen))
        await driven.press("enter")
        await driven.until(lambda: isinstance(driven.app.focused, PromptLine))
        await driven.press("escape")
        fake.failures.clear()
        await driven.press("f5")
        await driven.until(lambda: "2,048 MiB" in about(screen))


def test_only_documents_for_a_cloud_have_a_login() -> None:
    assert project_of(DocumentForm(DOCUMENT)) == ("mycloud", None, None)
    assert project_of(DocumentForm(DOCUMENT.replace("cloud: mycloud", "cloud: mycloud, region: west"))) == (
        "mycloud",
        "west",
        None,
    )
    assert project_of(DocumentForm("environment: lab\nprovider: {kind: nspawn, image: /srv/root}\n")) is None


def test_the_boot_volume_replaces_the_disk_of_the_flavor() -> None:
    form = DocumentForm(DOCUMENT)
    flavor = next(entry for entry in form.entries if entry.title == "flavor")
    choices = replace(CHOICES, flavors=(Flavor("1", "diskless", 2, 4096, 0),))
    assert "too small: 0 GiB of disk" in plain(field_note(flavor, "diskless", choices, UNICODE))
    assert "too small" not in plain(field_note(flavor, "diskless", choices, UNICODE, volume=20))
