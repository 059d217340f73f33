"""One value of a Secret is shown, copied and saved byte for byte."""

from __future__ import annotations

import stat
from pathlib import Path

import pytest

from core.api.objects import ClusterRef, Target
from core.kube.tables.kinds import POD
from core.support.errors import Refusal
from tests.tui.actions.places import add_all_subjects
from tests.tui.conftest import Open
from tests.tui.driving import Driven, burst, text_of
from tests.tui.fakes.backend import FakeBackend
from tui.actions.variables import VariablesScreen
from tui.dialogs.text import TextScreen
from tui.dialogs.value import describe_value
from tui.widgets.notice_line import NoticeLine

CERTIFICATE = b"-----BEGIN CERTIFICATE-----\nMIIB\n-----END CERTIFICATE-----\n"
BINARY = bytes(range(256))
VALUES = {"keystore.p12": BINARY, "password": b"hunter2", "tls.crt": CERTIFICATE}


@pytest.fixture
def fake(fake: FakeBackend) -> FakeBackend:
    add_all_subjects(fake)
    fake.live.values = VALUES
    return fake


async def value(driven: Driven, keys: str) -> TextScreen:
    """Choose a value of the Secret in the list, and wait until it is shown."""
    await burst(driven, ":secrets\rx" + keys)
    await driven.until(lambda: isinstance(driven.app.screen, TextScreen) and bool(driven.app.screen.text))
    assert isinstance(driven.app.screen, TextScreen)
    return driven.app.screen


async def test_a_certificate_is_shown_and_copied_with_its_line_ends(console: Open) -> None:
    async with console() as driven:
        screen = await value(driven, "jj\r")
        assert text_of(screen.view).splitlines()[:2] == CERTIFICATE.decode().splitlines()[:2]
        assert screen.heading == "tls.crt of keys   59 bytes, ends with a newline"
        await driven.press("c")
        assert driven.app.clipboard == CERTIFICATE.decode()


async def test_binary_data_is_not_copied_but_saved_for_its_owner_alone(console: Open) -> None:
    async with console() as driven:
        screen = await value(driven, "\r")
        await driven.press("c")
        assert driven.app.clipboard == ""
        notice = screen.query_one(NoticeLine)
        assert "binary data cannot be copied" in notice.text
        await driven.press("S")
        path = Path(notice.text.removeprefix("saved: "))
        assert (path.read_bytes(), stat.S_IMODE(path.stat().st_mode), path.suffix) == (BINARY, 0o600, ".p12")


async def test_all_values_are_shown_in_quotes(console: Open) -> None:
    async with console() as driven:
        screen = await value(driven, "G\r")
        assert 'password: "hunter2"' in screen.text
        assert 'CERTIFICATE-----\\n"' in screen.text
        assert "keystore.p12: binary, 256 bytes" in screen.text


def test_a_newline_at_the_end_is_mentioned() -> None:
    assert [describe_value(secret) for secret in (b"a", b"hunter2\n", b"\xff\n")] == [
        "1 byte",
        "8 bytes, ends with a newline",
        "binary, 2 bytes",
    ]


async def test_a_pods_secret_variables_are_shown_only_on_request(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        page = VariablesScreen(driven.app.shared, Target(ClusterRef("lab", "alpha"), POD, "web", "default"))
        await driven.app.push_screen(page)
        for shown in ("[hidden]", "hunter2"):
            await driven.until(lambda shown=shown: shown in page.text)
            await driven.press("x")
        await driven.until(lambda: "[hidden]" in page.text)
        fake.live.failures["reveal"] = Refusal("a guardrail refuses this")
        await driven.press("x")
        await driven.until(lambda: "guardrail" in page.query_one(NoticeLine).text)
        assert "[hidden]" in page.text
