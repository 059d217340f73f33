"""Adding applications from the catalogue to a draft."""

from __future__ import annotations

from core.backend.documents.adding import entry_of
from core.catalogue import entries
from core.model.document import DocumentError, parse
from core.model.problem import Problem
from core.support.errors import Refusal
from tests.tui.conftest import Open
from tests.tui.driving import Driven, text_of
from tests.tui.fakes.backend import FakeBackend
from tests.tui.fakes.documents import SAMPLE
from tests.tui.screens import run_command, wait_for_main_screen
from tui.dialogs.choose import ChooseScreen
from tui.documents.addition_form import AdditionForm
from tui.documents.addition_screen import AdditionScreen
from tui.documents.catalogue_lines import CatalogueRow, catalogue_rows, categories, row_details, row_line, tags
from tui.documents.catalogue_screen import CatalogueScreen
from tui.documents.form_entries import FormEntry
from tui.runs.plan_screen import PlanScreen
from tui.state.shared import describe_error
from tui.widgets.glyphs import ASCII, UNICODE
from tui.widgets.line_view import LineView
from tui.widgets.text import plain

WITH_HOST = f"{SAMPLE}  - {{kind: DockerStandaloneHost, name: box}}\n"


async def opened(driven: Driven) -> CatalogueScreen:
    """Wait until the catalogue is loaded."""
    await driven.until(lambda: isinstance(driven.app.screen, CatalogueScreen) and bool(driven.app.screen.rows))
    screen = driven.app.screen
    assert isinstance(screen, CatalogueScreen)
    return screen


async def opened_addition_form(driven: Driven) -> AdditionScreen:
    """Wait until the form is open."""
    await driven.until(lambda: isinstance(driven.app.screen, AdditionScreen))
    screen = driven.app.screen
    assert isinstance(screen, AdditionScreen)
    await driven.until(lambda: screen.view.has_focus)
    return screen


def view_text(driven: Driven, id: str) -> str:
    return text_of(driven.app.screen.query_one(f"#{id}", LineView))


def go_to(screen: AdditionScreen, title: str) -> None:
    """Move the cursor to a field."""
    screen.view.cursor = next(number for number, line in enumerate(screen.entries) if line.title == title)


async def test_the_catalogue_is_filtered_by_words_category_and_tag(console: Open) -> None:
    async with console() as driven:
        await driven.press("A")
        screen = await opened(driven)
        assert "Catalogue for lab   25 applications" in view_text(driven, "catalogue-heading")
        await driven.press("slash", *"dashboards", "enter")
        await driven.until(lambda: "1 application   /dashboards" in view_text(driven, "catalogue-heading"))
        assert "Grafana" in view_text(driven, "catalogue-details")
        await driven.press("slash", "escape", "c")
        await driven.until(lambda: isinstance(driven.app.screen, ChooseScreen))
        await driven.press("down", "enter")
        await driven.until(lambda: driven.app.screen is screen)
        assert len({row.category for row in screen.rows}) == 1
        await driven.press("c")
        await driven.until(lambda: isinstance(driven.app.screen, ChooseScreen))
        await driven.press("enter")
        await driven.until(lambda: "25 applications" in view_text(driven, "catalogue-heading"))
        await driven.press("t")
        await driven.until(lambda: isinstance(driven.app.screen, ChooseScreen))
        await driven.press("end", "enter")
        await driven.until(lambda: driven.app.screen is screen and "tag " in view_text(driven, "catalogue-heading"))
        tag = tags(entries())[-1][0]
        assert [row.entry for row in screen.rows if row.entry] == entries(tag=tag) != entries()


async def test_an_application_is_configured_and_added_to_the_draft(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await run_command(driven, "catalogue grafana")
        await opened(driven)
        await driven.press("enter")
        screen = await opened_addition_form(driven)
        go_to(screen, "replicas")
        await driven.press("enter", "backspace", "x")
        await driven.until(
            lambda: "found x; allowed: a whole number from 0 to 10000" in view_text(driven, "order-about")
        )
        assert "1 error" in view_text(driven, "order-heading")
        await driven.press("enter", "S")
        assert not fake.additions
        await driven.press("enter", "backspace", "2", "enter")
        go_to(screen, "user")
        await driven.press("enter", *"ada", "enter", "S")
        await wait_for_main_screen(driven)
        (order,) = fake.additions
        assert (order.name, order.cluster, order.host, order.replicas) == ("grafana", "alpha", None, 2)
        assert order.parameters == {"user": "ada"}
        assert driven.notice == (
            "lab: grafana added to the draft; press P for the plan; "
            "once it is deployed, $ on grafana shows its generated password"
        )


async def test_an_added_application_is_planned_and_deployed(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await run_command(driven, "catalogue redis")
        await opened(driven)
        await driven.press("enter")
        await opened_addition_form(driven)
        await driven.press("D")
        await driven.until(lambda: isinstance(driven.app.screen, PlanScreen))
        await driven.until(lambda: "kube-5" in view_text(driven, "plan"))
        await driven.press("D")
        await driven.until(lambda: fake.called("deploy") == [("deploy", "lab")])


async def test_the_form_stays_open_after_a_refusal(console: Open, fake: FakeBackend) -> None:
    fake.failures["add"] = Refusal("redis is 2 pods, which need a cluster")
    async with console() as driven:
        await run_command(driven, "catalogue redis")
        await opened(driven)
        await driven.press("enter")
        screen = await opened_addition_form(driven)
        await driven.press("S")
        await driven.until(lambda: "2 pods, which need a cluster" in text_of(screen.query_one("NoticeLine", LineView)))
        assert driven.app.screen is screen
        await driven.press("escape")
        await driven.until(lambda: isinstance(driven.app.screen, CatalogueScreen))


async def test_unreadable_entries_are_reported_and_read_only_environments_refuse_additions(
    console: Open, fake: FakeBackend
) -> None:
    fake.catalogue_trouble_list.append("mine.yaml: title: Field required")
    async with console() as driven:
        await run_command(driven, "catalogue")
        screen = await opened(driven)
        notice = screen.query_one("NoticeLine", LineView)
        await driven.until(lambda: "skipped: mine.yaml: title: Field required" in text_of(notice))
        driven.main.shared.permissions = type(driven.main.shared.permissions)(read_only=frozenset({"lab"}))
        await driven.press("enter")
        await driven.until(lambda: "environment lab is read-only" in text_of(notice))
        assert driven.app.screen is screen
        assert not fake.called("add")
        await driven.press("escape", "escape")
        await wait_for_main_screen(driven)


# Without an app


def form(entry: str, text: str = WITH_HOST) -> AdditionForm:
    return AdditionForm(entry_of(entry), parse(text))


def line(form: AdditionForm, title: str) -> FormEntry:
    return next(field for field in form.lines if field.title == title)


def test_entries_are_listed_under_their_categories() -> None:
    rows = catalogue_rows(entries())
    assert rows[0].entry is None
    assert all(row.entry is None or row.entry.category == row.category for row in rows)
    assert len([row for row in rows if row.entry is None]) == len(categories(entries()))
    assert plain(row_line(CatalogueRow("Databases", entry_of("redis")), 40, UNICODE)).endswith("redis ")
    assert tags(entries())[0][1] >= tags(entries())[-1][1]


def test_each_tag_is_listed_once_with_the_number_of_entries_that_its_filter_finds() -> None:
    listed = tags(entries())
    assert len({tag.lower() for tag, _ in listed}) == len(listed)
    assert listed == [(tag, len(entries(tag=tag))) for tag, _ in listed]


def test_tags_and_categories_are_counted_whatever_their_case() -> None:
    spellings = [("caches", ("Fast", "FAST")), ("Caches", ("fast",)), ("Caches", ("fast", "small"))]
    mixed = [
        entry_of("redis").model_copy(update={"category": category, "tags": names}) for category, names in spellings
    ]
    assert tags(mixed) == [("fast", 3), ("small", 1)]
    assert categories(mixed) == [("Caches", 3)]


def test_the_details_list_parameters_and_included_applications() -> None:
    text = "\n".join(map(plain, row_details(CatalogueRow("", entry_of("grafana")), 90, ASCII)))
    assert "grafana/grafana:" in text
    assert "AGPL-3.0" in text
    assert "influxdb, unless the parameter influxdb names an existing one" in text
    assert "user          name of the administrator" in text
    pods = "\n".join(map(plain, row_details(CatalogueRow("", entry_of("guestbook")), 90, UNICODE)))
    assert "replica" in pods.partition("Includes")[2]
    assert plain(row_details(CatalogueRow("Databases"), 90, UNICODE)[0]) == "Databases"


def test_a_docker_host_runs_one_replica_and_has_its_own_names() -> None:
    filled = form("redis")
    assert line(filled, "to").choices == ("alpha", "box")
    filled.cycle(line(filled, "to"), 1)
    assert [field.title for field in filled.lines][:2] == ["name", "to"]
    assert all(field.title != "replicas" for field in filled.lines)
    assert (filled.order.cluster, filled.order.host) == (None, "box")
    filled.put(line(filled, "name"), "alpha")
    assert not filled.problem(line(filled, "name"))
    filled.cycle(line(filled, "to"), -1)
    assert filled.problem(line(filled, "name")) == "alpha is already in use: choose another name"
    filled.put(line(filled, "name"), "Alpha")
    assert filled.problem(line(filled, "name")).startswith("found Alpha; allowed: at most 63")
    assert form("guestbook").lines[1].choices == ("alpha",)


def test_parameters_are_validated_by_the_rules_of_the_catalogue() -> None:
    filled = form("grafana")
    filled.put(line(filled, "user"), "9")
    assert "found 9" in filled.problem(line(filled, "user"))
    filled.put(line(filled, "user"), "ada")
    filled.put(line(filled, "password"), "hunter2")
    problem = filled.problem(line(filled, "password"))
    assert "file:PATH" in problem
    assert "hunter2" not in problem
    filled.put(line(filled, "password"), "env:GRAFANA")
    filled.cycle(line(filled, "scope"), 1)
    assert filled.errors == 0
    assert filled.order.parameters["password"] == {"env": "GRAFANA"}
    assert filled.order.parameters["scope"] == entry_of("grafana").parameters["scope"].choices[0]
    assert line(filled, "influxdb").default == "influxdb is added too"


def test_a_database_is_internal_unless_another_scope_is_chosen() -> None:
    filled = form("postgresql")
    scopes = []
    for _ in range(4):
        scopes.append(filled.order.parameters.get("scope"))
        filled.cycle(line(filled, "scope"), 1)
    assert scopes == [None, "internal", "cloud", "public"]
    assert line(filled, "scope").default == "internal"


def test_an_environment_without_clusters_and_hosts_is_reported() -> None:
    filled = form("redis", "environment: lab\nprovider: {kind: simulated}\n")
    assert "no suitable cluster or Docker host" in filled.problem(line(filled, "to"))


def test_an_invalid_document_is_reported_without_an_unexpected_error() -> None:
    error = DocumentError([Problem("lab with redis", 4, "components[1].name", "redis", "a name that is free")])
    assert describe_error(error) == "lab with redis:4: components[1].name: found redis; allowed: a name that is free"


def test_an_entry_for_a_cluster_that_exists_names_none() -> None:
    declared = parse("environment: shop\nprovider: {kind: kubeconfig, context: prod}\n")
    form = AdditionForm(entry_of("nginx"), declared)
    assert form.errors == 0
    assert (form.order.cluster, form.order.host) == ("", None)
