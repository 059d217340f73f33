"""The pulse: the health of all clusters."""

from __future__ import annotations

import pytest

from core.api.views import Usage, UsagePoint
from tests.tui.conftest import Open
from tests.tui.driving import text_of
from tests.tui.fakes.backend import FakeBackend
from tests.tui.fakes.data import NOON
from tests.tui.fakes.live_data import listing, pod
from tests.tui.main.overviews import WEB, lab_of, seen, without
from tests.tui.screens import wait_for_main_screen
from tui.objects.pulse import pulse_lines
from tui.objects.pulse_screen import PulseScreen
from tui.widgets.glyphs import UNICODE
from tui.widgets.line_view import LineView
from tui.widgets.text import plain

pytestmark = pytest.mark.usefixtures("live_objects")


async def test_the_pulse_summarizes_all_clusters(console: Open, fake: FakeBackend) -> None:
    points = (UsagePoint(NOON, 0.5, 1024**3),)
    fake.live.views["usage"] = Usage(True, nodes={"kube-2": points, "kube-3": points})
    async with console() as driven:
        await driven.press("f6")
        await driven.until(lambda: isinstance(driven.app.screen, PulseScreen))
        view = driven.app.screen.query_one("#pulse", LineView)
        await driven.until(lambda: all(part in text_of(view) for part in ("✖ 1", "BackOff, restarting", "%")))
        text = text_of(view)
        assert {"lab", "alpha", "shop-prod", "shop-test", "store"} <= set(text.split())
        assert "5/5 nodes" in text
        assert ":39 Pod queue-7d9c5b-m4rtl: BackOff" in text, "with the time of day"
        assert "CPU  12% ■······· 1.00 of 8 cores    memory  12% ■······· 2Gi of 16Gi" in text
        assert "queue failed: queue-0 restarts: OOMKilled" in text
        await driven.press("escape")
        await wait_for_main_screen(driven)


def test_a_cause_is_named_once_and_failures_come_first() -> None:
    lines = pulse_lines(seen(lab_of(without("gateway-1"), WEB)), {}, UNICODE, width=160, now=NOON)
    assert [plain(line).strip() for line in lines if "gateway-1" in plain(line)] == [
        "✖ web unreachable: its pods run, but no gateway is working (gateway-1)",
        "▲ alpha degraded: gateway-1: Kubelet stopped posting node status",
    ]


async def test_the_warnings_of_a_pod_that_is_well_again_are_left_out(console: Open, fake: FakeBackend) -> None:
    fake.live.listings["pods"] = listing("Pod", [pod("queue-7d9c5b-m4rtl")])
    async with console() as driven:
        await driven.press("f6")
        await driven.until(lambda: isinstance(driven.app.screen, PulseScreen))
        view = driven.app.screen.query_one("#pulse", LineView)
        await driven.until(lambda: "pods ● 1" in text_of(view))
        assert "BackOff, restarting" not in text_of(view)
