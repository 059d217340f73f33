"""Helm releases in the console, and the warning before a change that something reverts."""

from __future__ import annotations

import pytest

from core.api.live.releases import RELEASE_OBJECTS, Manager, Revision
from core.api.objects import Target
from core.api.tables import TableQuery
from core.kube.tables.kinds import FLUX_KINDS
from core.kube.tables.server import server_shape
from core.support.errors import Trouble
from tests.tui.actions.helpers import fake_editor
from tests.tui.actions.places import add_all_subjects
from tests.tui.conftest import Open
from tests.tui.driving import Driven, text_of
from tests.tui.fakes.backend import FakeBackend
from tests.tui.fakes.data import ALPHA, NOON
from tests.tui.objects.tables import objects_tab
from tui.dialogs.ask import AskScreen
from tui.dialogs.text import TextScreen
from tui.main.main_screen import MainScreen
from tui.objects.release_screen import ReleaseScreen
from tui.widgets.line_view import LineView

APPS = Target(ALPHA, FLUX_KINDS[0], "apps", "flux-system")
FLUX = Manager(
    "Flux Kustomization flux-system/apps", source="./apps of https://git.example", target=APPS, can_suspend=True
)


@pytest.fixture
def fake(fake: FakeBackend) -> FakeBackend:
    """The lab with a release that was upgraded once, and failed then."""
    add_all_subjects(fake)
    fake.releases.revisions = [
        Revision(4, NOON - 60, "failed", "web-1.3.0", "1.30", "Upgrade failed: timed out"),
        Revision(2, NOON - 7200, "deployed", "web-1.2.0", "1.29", "Install complete"),
    ]
    return fake


async def open_objects(driven: Driven, resource: str) -> None:
    """Open a table with a command."""
    await driven.select("lab", "alpha")
    await driven.main.prompt.commands.run(resource)
    await driven.until(lambda: driven.main.pane.tab == "objects" and bool(objects_tab(driven).lines.table.total))
    await driven.until(lambda: objects_tab(driven).lines.has_focus)


def screen_text(driven: Driven) -> str:
    return "\n".join(text_of(view) for view in driven.app.screen.query(LineView))


async def release(driven: Driven) -> None:
    """Open the release `web` with enter."""
    await open_objects(driven, "helm")
    lines = objects_tab(driven).lines
    lines.select(f"{ALPHA} default/web")
    await driven.press("enter")
    await driven.until(lambda: isinstance(driven.app.screen, ReleaseScreen) and "timed out" in screen_text(driven))


async def text(driven: Driven, key: str, expected: str) -> None:
    """Open a text of the release, and go back."""
    await driven.press(key)
    await driven.until(lambda: isinstance(driven.app.screen, TextScreen) and expected in screen_text(driven))
    await driven.press("escape")


async def test_a_release_shows_what_each_revision_contains(console: Open, fake: FakeBackend) -> None:
    fake.releases.texts = {"values": "replicas: 3", "manifest": "kind: Service", "notes": "Enjoy"}
    fake.releases.compared = ("# Service web\nport: 80", "# Service web\nport: 81")
    async with console() as driven:
        await release(driven)
        await text(driven, "enter", "replicas: 3")
        await text(driven, "y", "kind: Service")
        await text(driven, "n", "Enjoy")
        await text(driven, "h", "no hooks")
        await text(driven, "x", "@@ Service web")
        await text(driven, "l", "+port: 81")
        assert all(call[-1] is False for call in fake.releases.calls if call[0] != "release"), "secrets stay hidden"
        await driven.press("s")
        await text(driven, "a", "no all values")
        assert fake.releases.calls[-1][2:] == (4, "computed", True)
        await driven.press("down", "x")
        await driven.until(lambda: "no revision before 2" in screen_text(driven))


async def test_a_release_is_rolled_back_to_the_revision_under_the_cursor(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await release(driven)
        await driven.press("down", "U")
        await driven.until(lambda: isinstance(driven.app.screen, AskScreen) and driven.app.screen.focused is not None)
        await driven.press("enter")
        await driven.until(lambda: bool(fake.live.called("perform")))
        web = next(row.target for row in fake.live.listings["releases"].rows.values() if row.name == "web")
        assert fake.live.called("perform") == [("perform", "rollback-release", (web,), {"revision": 2})]


async def test_a_release_that_cannot_be_read_says_why(console: Open, fake: FakeBackend) -> None:
    fake.releases.failure = Trouble("secrets is forbidden")
    async with console() as driven:
        await open_objects(driven, "releases")
        await driven.press("h")
        await driven.until(lambda: "secrets is forbidden" in screen_text(driven))


async def web(driven: Driven) -> None:
    """Select the Deployment `web`."""
    await open_objects(driven, "deployments")
    objects_tab(driven).lines.select(f"{ALPHA} default/web")
    await driven.pilot.pause()


async def test_a_question_says_who_reverts_the_change_and_suspends_it(console: Open, fake: FakeBackend) -> None:
    scaler = Manager("HorizontalPodAutoscaler web", "sets the replicas itself, from 2 to 8")
    fake.releases.manager_list = {"web": [scaler, FLUX]}
    async with console() as driven:
        await web(driven)
        await driven.press("=")
        await driven.until(lambda: "sets the replicas itself" in screen_text(driven))
        assert "will revert this; its source: ./apps" in " ".join(screen_text(driven).split())
        await driven.press("ctrl+s")
        await driven.until(lambda: "is suspended; H resumes it" in " ".join(screen_text(driven).split()))
        assert fake.live.called("perform") == [("perform", "suspend", (APPS,), {"suspended": True})]
        assert isinstance(driven.app.screen, AskScreen), "the question is still open"


async def test_a_question_can_be_answered_where_nothing_is_known(console: Open, fake: FakeBackend) -> None:
    fake.releases.failure = Trouble("the API server does not answer")
    async with console() as driven:
        await web(driven)
        await driven.press("r")
        await driven.until(lambda: "what manages this is unknown" in screen_text(driven))
        await driven.press("ctrl+s", "y")
        await driven.until(lambda: bool(fake.live.called("perform")))


async def test_keys_without_a_question_warn_afterwards_and_an_edit_before(
    console: Open, fake: FakeBackend, monkeypatch: pytest.MonkeyPatch
) -> None:
    opened_texts = fake_editor(monkeypatch, None)
    fake.releases.manager_list = {"web": [FLUX]}
    async with console() as driven:
        await web(driven)
        await driven.press("+")
        await driven.until(lambda: "done. Flux Kustomization flux-system/apps will revert this" in driven.notice)
        await driven.press("e")
        await driven.until(lambda: bool(opened_texts))
        assert ": Flux Kustomization flux-system/apps will revert this" in opened_texts[0]


async def test_only_actions_of_all_kinds_are_offered_on_several(console: Open, fake: FakeBackend) -> None:
    """The objects of a release are of several kinds, in one table."""
    pods, deployments = (fake.live.listings[name] for name in ("pods", "deployments"))
    mixed = fake.live.listings["release-objects"]
    mixed.shape = server_shape(RELEASE_OBJECTS, ())
    mixed.rows = {row.key: row for row in (*list(deployments.rows.values())[:1], *list(pods.rows.values())[:1])}
    async with console() as driven:
        await open_objects(driven, "releases")
        await driven.press("u")
        await driven.until(
            lambda: objects_tab(driven).lines.table.total == 2 and isinstance(driven.app.screen, MainScreen)
        )
        await driven.press("*")
        await driven.until(lambda: len(objects_tab(driven).lines.chosen) == 2)
        offered = {offer.action.id for offer in driven.main.actions.offers}
        assert "delete" in offered
        assert offered.isdisjoint({"restart", "scale", "shell"})


async def test_enter_on_a_kustomization_shows_what_it_applied(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await open_objects(driven, "kustomizations")
        await driven.press("enter")
        fields = "kustomizations.kustomize.toolkit.fluxcd.io=apps"
        expected = TableQuery((ALPHA,), RELEASE_OBJECTS.resource, ("default",), fields=fields)
        await driven.until(lambda: ("listing", expected) in fake.live.calls)
