"""The displayed state of gateways and etcd."""

from __future__ import annotations

import pytest

from core.api.views import EtcdView
from tests.tui.actions.helpers import ETCD, GATEWAY
from tests.tui.conftest import Open
from tests.tui.driving import text_of
from tests.tui.fakes.backend import FakeBackend
from tui.actions.daemon_status import etcd_text
from tui.dialogs.text import TextScreen
from tui.widgets.line_view import LineView


def test_an_alarm_is_shown_with_its_remedy() -> None:
    text = etcd_text(EtcdView((), ("NOSPACE on kube-1", "NOSPACE on kube-2"), quorum=2, tolerates=1, taken=0.0))
    assert "NOSPACE on kube-1, NOSPACE on kube-2" in text
    steps = [text.index(step) for step in ("etcdctl compact", "etcdctl defrag", "etcdctl alarm disarm")]
    assert steps == sorted(steps)
    assert text.count("alarm disarm") == 1


def test_without_alarms_no_remedy_is_shown() -> None:
    assert "etcdctl" not in etcd_text(EtcdView((), (), quorum=2, tolerates=1, taken=0.0))


@pytest.mark.parametrize("line", [("gateways", "gateway-1"), ("gateways",)])
async def test_the_state_of_a_gateway_is_shown(console: Open, fake: FakeBackend, line: tuple[str, ...]) -> None:
    fake.live.views["gateway"] = GATEWAY
    async with console() as driven:
        await driven.select("lab", "alpha", *line)
        await driven.press("v")
        await driven.until(lambda: isinstance(driven.app.screen, TextScreen))
        view = driven.app.screen.query_one("#text", LineView)
        await driven.until(lambda: "web-site added" in text_of(view))
        text = text_of(view)
        assert "UP L4OK" in text
        assert "last valid configuration in use" in text
        assert "default/web-site" in text


async def test_the_state_of_etcd_is_shown(console: Open, fake: FakeBackend) -> None:
    fake.live.views["etcd"] = ETCD
    async with console() as driven:
        await driven.select("lab", "alpha")
        await driven.press("v")
        await driven.until(lambda: isinstance(driven.app.screen, TextScreen))
        view = driven.app.screen.query_one("#text", LineView)
        await driven.until(lambda: "NOSPACE on kube-1" in text_of(view))
        assert "leader" in text_of(view)
        assert "2 ms" in text_of(view)
