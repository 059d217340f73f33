"""Samples and helpers for the tests of actions on live objects."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path

import pytest
from textual.app import App

from core.api.views import EtcdView, GatewayView, MemberView, ProxyView, PublicationView, ServerView
from tests.tui.driving import Driven
from tests.tui.fakes.backend import FakeBackend
from tests.tui.fakes.data import NOON
from tests.tui.screens import run_command
from tui.widgets.table_lines import TableLines

KUBE_2 = ("lab", "alpha", "workers", "kube-2")


GATEWAY = GatewayView(
    "gateway-1", "3.0.11", 7200, 12, 4000, 3,
    (ProxyView("web-site-80", "0.0.0.0:80", "default/web-site", "OPEN", 4, 9, 4000, 120, 2, 7, 2048, 10_000_000,
               (ServerView("web-1", "10.1.2.3:80", "UP", "L4OK", 4, 120, 2048, 4096, 90),)),),
    (PublicationView("default/web-site", 80, "TCP", 80, "served"),),
    "web-site added", NOON - 60, False, "", NOON,
)  # fmt: skip


ETCD = EtcdView(
    (MemberView("a", "kube-1", "https://10.7.0.11:2379", False, True, "3.6.14", 2**24, 2**23, 812, 3, 0.002),),
    ("NOSPACE on kube-1",), 1, 0, NOON,
)  # fmt: skip


def performed(fake: FakeBackend) -> list[tuple[object, list[str], object]]:
    """The performed operations as action, object names and arguments."""
    return [(call[1], [target.name for target in call[2]], call[3]) for call in fake.live.called("perform")]


async def open_deployments(driven: Driven) -> None:
    await driven.select("lab", "alpha")
    await run_command(driven, "deployments")
    await driven.until(lambda: driven.main.query_one("#objects TableLines", TableLines).table.total == 2)
    await driven.press("end")


def fake_editor(monkeypatch: pytest.MonkeyPatch, *texts: str | None) -> list[str]:
    """Simulate an editor that saves these texts in turn (None: unchanged); returns the texts that it opened."""
    coming, opened_texts = list(texts), list[str]()

    async def program(app: App[None], command: Sequence[str]) -> int:
        path = Path(command[-1])
        opened_texts.append(path.read_text())
        text = coming.pop(0)
        if text is not None:
            path.write_text(text)
        return 0

    monkeypatch.setattr("tui.terminal.handover.run_program", program)
    return opened_texts
