"""The search over all kinds, and the differences of objects and namespaces."""

from __future__ import annotations

import pytest
from hypothesis import given
from hypothesis import strategies as st

from core.api.live.comparison import FieldDifference, NamespaceProgress, NamespaceRef, ObjectComparison, ObjectPair
from core.api.live.contexts import ContextStatus
from core.api.live.search import SearchHit, SearchProgress, SearchQuery, Unread
from core.api.objects import ClusterRef, Target
from core.api.tables import TableQuery
from core.kube.tables.kinds import CONFIG_MAP, DEPLOYMENT, SECRET, SERVICE
from tests.tui.conftest import Open
from tests.tui.driving import Driven, text_of
from tests.tui.fakes.backend import FakeBackend
from tests.tui.fakes.data import ALPHA, NOON
from tests.tui.fakes.live_data import listings
from tests.tui.objects.tables import last_query, selected_name
from tests.tui.screens import run_command
from tui.compare.aligned import align, unified, with_parents
from tui.compare.difference_screen import DifferenceScreen
from tui.compare.lines import difference_lines
from tui.compare.namespaces_screen import NamespacesScreen
from tui.compare.pairs_table import difference_text
from tui.dialogs.choose import ChooseScreen
from tui.objects.find_screen import FindScreen
from tui.state.unread import unread_text
from tui.widgets.glyphs import ASCII, UNICODE
from tui.widgets.line_view import LineView
from tui.widgets.notice_line import NoticeLine
from tui.widgets.text import plain, width_of

PROD = ClusterRef.of_context("prod")
LEFT = "kind: Deployment\nspec:\n  containers:\n  - image: nginx:1.29\n    name: site\n  replicas: 2\n"
RIGHT = LEFT.replace("1.29", "1.30")


def target(kind: str = "web", cluster: ClusterRef = ALPHA) -> Target:
    """A Deployment."""
    return Target(cluster, DEPLOYMENT, kind, "default")


def pairs() -> NamespaceProgress:
    """A changed, a missing and an equal object."""
    image = FieldDifference("spec.containers[site].image", "registry/nginx:1.29", "registry/nginx:1.30")
    missing = ObjectPair(None, Target(PROD, SERVICE, "db", "shop"))
    equal = ObjectPair(Target(ALPHA, CONFIG_MAP, "same", "shop"), Target(PROD, CONFIG_MAP, "same", "shop"))
    changed = ObjectPair(target(), target(cluster=PROD), 3, (image,))
    return NamespaceProgress((changed, missing, equal), 1, 1, (Unread(PROD, SECRET.id, "you may not list them"),))


@pytest.fixture
def fake(fake: FakeBackend) -> FakeBackend:
    """The lab beside a context."""
    fake.contexts.found = [ContextStatus("prod", PROD)]
    fake.live.listings = listings()
    fake.comparison.compared = ObjectComparison("lab/alpha", "@prod", LEFT, RIGHT, (FieldDifference("x", "1", "2"),))
    fake.comparison.results = [pairs()]
    return fake


def compared(fake: FakeBackend) -> list[tuple[ClusterRef, str]]:
    """The clusters and names of the objects that were compared last."""
    sides = [side for side in fake.comparison.calls[-1] if isinstance(side, Target)]
    return [(side.cluster, side.name) for side in sides]


def screen_text(driven: Driven) -> str:
    """The text of all lines on the screen."""
    return "\n".join(text_of(view) for view in driven.app.screen.query(LineView))


# Differences as lines


def test_lines_that_differ_are_shown_below_the_keys_that_contain_them() -> None:
    rows = with_parents(align(LEFT, RIGHT))
    assert list(unified(rows)) == ["  spec:", "    containers:", "-   - image: nginx:1.29", "+   - image: nginx:1.30"]
    wide = difference_lines(rows, 160, UNICODE)
    assert [" ".join(plain(line).split()) for line in wide][-1] == "- - image: nginx:1.29 │ + - image: nginx:1.30"
    assert [span.text for span in wide[-1] if span.tone == "good"] == ["+ ", "30"]


@given(*[st.lists(st.sampled_from(["a:", "  b: 1", "  - c", "d: 2", "e: 3", "f: 4"]), max_size=12)] * 2)
def test_aligned_lines_are_those_of_both_texts(left: list[str], right: list[str]) -> None:
    rows = align("\n".join(left), "\n".join(right))
    assert [row.left for row in rows if row.left is not None] == left
    assert [row.right for row in rows if row.right is not None] == right


def test_long_lines_show_where_they_differ_and_never_overflow() -> None:
    left, right = f"data: {'a…' * 200_000}x{'b' * 9000}", f"data: {'a…' * 200_000}yy{'b' * 9000}"
    for width in (1, 7, 80, 160):
        for glyphs in (UNICODE, ASCII):
            lines = difference_lines(align(left, right), width, glyphs)
            assert len(lines) < 200
            assert width < 80 or all(width_of(line) <= width for line in lines)
    text = "".join(map(plain, difference_lines(align(left, right), 80, UNICODE)))
    assert "a…xbbb" in text
    assert "a…yybbb" in text


def test_what_was_not_read_is_reported_once_for_each_cluster() -> None:
    unread = [Unread(ALPHA, f"kind-{number}", "no right") for number in range(5)]
    assert unread_text([Unread(PROD, "", "no answer"), *unread]) == (
        "@prod was not read: no answer; not read in lab/alpha: kind-0, kind-1, kind-2 and 2 more (no right)"
    )


@pytest.mark.parametrize(
    ("field", "text"),
    [
        (FieldDifference("spec.containers[a].image", "r/x/a:1", "r/x/a:2"), "image a:1 → a:2"),
        (FieldDifference("spec.containers[a].image", "r/a:1", "s/a:1"), "image r/a:1 → s/a:1"),
        (FieldDifference("spec.containers[a].env[LEVEL].value", "info", "debug"), "LEVEL info → debug"),
        (FieldDifference("data[app.yaml]", "retries: 3", "retries: 5"), "app.yaml retries: 3 → retries: 5"),
        (FieldDifference("spec.rules[0]", None, "{}"), "rules added"),
        (FieldDifference("spec.replicas", "3", None), "replicas removed"),
        (FieldDifference("data.password", "[hidden]", "[hidden, different]"), "password changed"),
    ],
)
def test_a_difference_is_described_in_a_few_words(field: FieldDifference, text: str) -> None:
    assert difference_text(ObjectPair(target(), target(cluster=PROD), 1, (field,))) == text


# Keys


async def test_an_object_is_compared_with_the_one_in_another_cluster(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await driven.until(lambda: len(driven.main.shared.all_clusters) == 2)
        await run_command(driven, "deployments @lab/alpha")
        await driven.until(lambda: selected_name(driven) == "queue")
        await driven.press("V")
        await driven.until(lambda: isinstance(driven.app.screen, ChooseScreen))
        await driven.press("enter")
        await driven.until(lambda: isinstance(driven.app.screen, DifferenceScreen))
        await driven.until(lambda: "nginx:1.30" in screen_text(driven))
        assert compared(fake) == [(ALPHA, "queue"), (PROD, "queue")]
        assert "replicas" not in screen_text(driven)
        await driven.press("a")
        await driven.until(lambda: "replicas" in screen_text(driven))
        await driven.press("s")
        await driven.until(lambda: fake.comparison.calls[-1][-1] is True)
        await driven.press("c", "escape", "escape")
        assert driven.app.clipboard.startswith("--- lab/alpha\n+++ @prod\n")


async def test_two_marked_objects_are_compared_with_each_other(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await run_command(driven, "deployments @lab/alpha")
        await driven.until(lambda: selected_name(driven) == "queue")
        await driven.press("space", "space", "V")
        await driven.until(lambda: isinstance(driven.app.screen, DifferenceScreen))
        assert compared(fake) == [(ALPHA, "queue"), (ALPHA, "web")]


@pytest.mark.usefixtures("live_objects")
async def test_a_namespace_is_compared_between_two_clusters(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await driven.until(lambda: len(driven.main.shared.all_clusters) == 2)
        await run_command(driven, "compare shop @lab/alpha @prod")
        await driven.until(lambda: isinstance(driven.app.screen, NamespacesScreen))
        await driven.until(lambda: "1 equal" in screen_text(driven))
        assert fake.comparison.calls == [("namespaces", NamespaceRef(ALPHA, "shop"), NamespaceRef(PROD, "shop"))]
        text = screen_text(driven)
        assert "image nginx:1.29 → nginx:1.30, 2 more" in text
        assert "only in @prod" in text
        assert "same" not in text
        notice = driven.app.screen.query_one(NoticeLine)
        assert notice.text == "not read in @prod: secrets (you may not list them)"
        await driven.press("!")
        await driven.until(lambda: "same" in screen_text(driven))
        await driven.press("enter")
        await driven.until(lambda: isinstance(driven.app.screen, DifferenceScreen))
        await driven.press("escape", "o")
        await driven.until(lambda: bool(fake.live.called("listing")))
        assert last_query(fake) == TableQuery((ALPHA, PROD), "deployments.apps", ("default",))


@pytest.mark.parametrize("text", ["compare", "compare shop", "compare a,b,c @lab"])
async def test_a_comparison_needs_two_sides(console: Open, text: str) -> None:
    async with console() as driven:
        await run_command(driven, text)
        await driven.until(lambda: "name a namespace and two clusters" in driven.notice)


async def test_an_object_of_any_kind_is_found_and_opened_in_its_table(console: Open, fake: FakeBackend) -> None:
    hits = (
        SearchHit(target("web-2"), "", 100, NOON - 60),
        SearchHit(target(), "", 0),
        SearchHit(target("x"), "label a=web", 600),
    )
    fake.search.results = [SearchProgress(hits, 1, 1)]
    fake.live.listings["deployments.apps"] = fake.live.listings["deployments"]
    async with console() as driven:
        await driven.select("lab", "alpha")
        await driven.press("f3", *"web", "enter")
        await driven.until(lambda: isinstance(driven.app.screen, FindScreen))
        await driven.until(lambda: "3 found" in screen_text(driven))
        assert fake.search.calls == [("find", SearchQuery("web", (ALPHA,)))]
        assert [row.hit.rank for row in driven.app.screen.lines.table.rows] == [100, 0, 600]
        await driven.press("enter")
        await driven.until(lambda: bool(fake.live.called("listing")) and selected_name(driven) == "web")
