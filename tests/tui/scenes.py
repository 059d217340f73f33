"""The scenes of snapshots and of the manual's pictures, with their backend and a console whose clock stands still."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from dataclasses import replace

from core.api.live.changes import Timeline
from core.api.operations import JournalEntry
from core.api.views import Usage, UsagePoint
from tests.tui.driving import Driven, text_of
from tests.tui.fakes.backend import FakeBackend
from tests.tui.fakes.data import NOON, landscape
from tests.tui.fakes.live_data import listings
from tests.tui.objects.sample_changes import DONE, RESTART, ROLLOUT
from tui.app import GondolierApp
from tui.state.shared import SharedState
from tui.widgets.glyphs import UNICODE, Glyphs
from tui.widgets.line_view import LineView
from tui.widgets.table_lines import TableLines

SIZES = [(80, 24), (160, 45)]
ALPHA_LINE = ("lab", "alpha")

Scene = Callable[[Driven], Awaitable[None]]


def sample_backend() -> FakeBackend:
    """The landscape with live objects, resource usage and a journal."""
    fake = landscape()
    fake.live.listings = listings()
    points = tuple(UsagePoint(NOON + n, 0.1 * n, 2**26 * n) for n in range(1, 9))
    fake.live.views["usage"] = Usage(True, nodes={"kube-2": points}, pods={"default/web-6c9f7d4b5-x2kqp": points})
    drained = JournalEntry(2, NOON, NOON + 9, "ada", "drain", "lab", "alpha", "Node kube-2", "failed", "", "held", "k")
    scaled = replace(drained, id=1, action="scale", subject="Deployment web", result="succeeded", text="3", error="")
    fake.live.entries = [drained, scaled]
    fake.changes.found = Timeline((RESTART, ROLLOUT), DONE)
    return fake


def on_screen(driven: Driven, expected: str) -> Callable[[], bool]:
    """Whether the screen contains this text."""
    return lambda: any(expected in text_of(view) for view in driven.app.screen.query(LineView) if view.display)


def opened(key: str, expected: str, *line: str) -> Scene:
    """A screen that a key opens on a line of the tree."""

    async def scene(driven: Driven) -> None:
        await driven.select(*(line or ("lab",)))
        await driven.press(key)
        await driven.until(on_screen(driven, expected))

    return scene


def tabbed(key: str, expected: str, *line: str, later_keys: tuple[str, ...] = ()) -> Scene:
    """A tab with the focus."""

    async def scene(driven: Driven) -> None:
        await driven.select(*(line or ALPHA_LINE))
        await driven.press(key)
        if not driven.main.pane.has_focus_within:
            await driven.press("tab")
        await driven.until(on_screen(driven, expected))
        await driven.press(*later_keys)

    return scene


async def form(driven: Driven) -> None:
    await opened("e", "no errors")(driven)


async def searched(driven: Driven) -> None:
    await tabbed("4", "GET /cart", "lab", "alpha", "web", later_keys=("slash", *"1182", "enter"))(driven)
    await driven.until(on_screen(driven, "2 of 2"))


async def measured(driven: Driven) -> None:
    await tabbed("3", "queue-7d9c5b")(driven)
    await driven.until(lambda: bool(driven.main.shared.usages))
    await driven.until(lambda: driven.main.query_one("#objects TableLines", TableLines).table.total == 4)


async def delete_dialog(driven: Driven) -> None:
    await measured(driven)
    await driven.press("home", "delete")
    await driven.until(on_screen(driven, "Cancel"))


SCENES: dict[str, Scene] = {
    "objects": measured,
    "delete": delete_dialog,
    "logs": searched,
    "endpoints": tabbed("2", "203.0.113.20", "lab", "alpha", "web"),
    "events": tabbed("5", "BackOff"),
    "deployment": tabbed("7", "17 of 39 steps"),
    "plan": opened("P", "etcd on kube-5"),
    "form": form,
    "journal": opened("J", "drain"),
    "changes": opened("f4", "web:1 → 2", *ALPHA_LINE),
    "pulse": opened("f6", "BackOff, restarting"),
    "palette": opened("ctrl+p", "gondolier deploy lab"),
    "help": opened("question_mark", "On lab, environment"),
}


def console(fake: FakeBackend, theme: str = "lagoon", glyphs: Glyphs = UNICODE) -> GondolierApp:
    environ = {"GONDOLIER_THEME": theme, "GONDOLIER_CONFIG": "/nowhere/config.toml"}
    return GondolierApp(fake.connect, environ=environ, shared=SharedState(glyphs, clock=lambda: NOON + 11))
