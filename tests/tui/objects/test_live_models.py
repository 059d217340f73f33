"""Models of live objects: commands, completion, views, forms and resource usage."""

from __future__ import annotations

import pytest

from core.actions import Parameter
from core.agent.common.quantities import cpu_text, memory_text
from core.api.objects import ClusterRef, Kind
from core.api.status import InstanceStatus
from core.api.tables import LiveRow, TableQuery
from core.api.views import Usage, UsagePoint
from core.kube.rows import AnyRow, Metadata
from tests.tui.fakes.data import ALPHA, NOON, lab
from tests.tui.fakes.live_data import KINDS, deployment, live_row, node, pod
from tui.dialogs.form import Field, confirmation_field, field_of, values
from tui.objects.live_table import live_table
from tui.objects.object_view import ObjectView, contents_view
from tui.objects.usage_columns import share_text, sparkline
from tui.state.command_parser import Command, CommandError, CompletionWords, completion, parse_command
from tui.state.console_actions import Permissions, offers_on
from tui.widgets.conflict import difference
from tui.widgets.glyphs import ASCII, UNICODE
from tui.widgets.health import restarts_text
from tui.widgets.table import Table
from tui.widgets.table_columns import fit_columns, table_text

STORE = ClusterRef("shop-prod", "store")
CLUSTERS = (ALPHA, STORE)
NAMES = ("lab/alpha", "shop-prod/store", "EU-live")


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("pods", Command("pods")),
        (":po kube-system", Command("po", namespaces=("kube-system",))),
        ("svc a,b /web", Command("svc", namespaces=("a", "b"), filter="web")),
        ("pods -A", Command("pods", namespaces=())),
        ("pods -n kube-system -l app=web", Command("pods", namespaces=("kube-system",), labels="app=web")),
        ("pods all app=web,tier!=db", Command("pods", namespaces=(), labels="app=web,tier!=db")),
        ("pods @store", Command("pods", clusters=(STORE,))),
        ("pods @lab/alpha,shop-prod", Command("pods", clusters=(ALPHA, STORE))),
        ("pods @all /a b", Command("pods", clusters=CLUSTERS, filter="a b")),
        ("logs app=web @all /time out", Command("logs", labels="app=web", clusters=CLUSTERS, filter="time out")),
        ("logs shop -l web", Command("logs", namespaces=("shop",), labels="web")),
        ("log", Command("logs")),
        ("q", Command("quit")),
        ("env lab", Command("env", ("lab",))),
        ("import /srv/lab.yaml", Command("import", ("/srv/lab.yaml",))),
        ("deployments.apps", Command("deployments.apps")),
    ],
)
def test_commands_are_parsed(text: str, expected: Command) -> None:
    assert parse_command(text, CLUSTERS) == expected


@pytest.mark.parametrize(
    ("typed", "path"),
    [
        ("folder with  blanks/lab.yaml ", "folder with  blanks/lab.yaml"),
        ("'folder with blanks/lab.yaml'", "folder with blanks/lab.yaml"),
        ('"folder with blanks/lab.yaml"', "folder with blanks/lab.yaml"),
        ("folder\\ with\\ blanks/lab.yaml", "folder with blanks/lab.yaml"),
        ("Tom's lab.yaml", "Tom's lab.yaml"),
    ],
)
def test_the_argument_of_import_is_one_path(typed: str, path: str) -> None:
    assert parse_command(f":import {typed}", ()) == Command("import", (path,))
    assert parse_command(":import ", ()) == Command("import")


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("", "enter a kind"),
        (":", "enter a kind"),
        ("pods @nowhere", "unknown cluster nowhere"),
        ("pods -x", "unknown option -x"),
    ],
)
def test_invalid_commands_explain_the_error(text: str, message: str) -> None:
    with pytest.raises(CommandError, match=message):
        parse_command(text, CLUSTERS)


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("dep", "deploy"),
        ("pu", "pulse"),
        ("pods kub", "pods kube-system"),
        ("pods default,k", "pods default,kube-system"),
        ("pods @l", "pods @lab/alpha"),
        ("ctx sho", "ctx shop-prod/store"),
        ("ctx eu", "ctx EU-live"),
        ("pods @eu", "pods @EU-live"),
        ("pods @EU-live,l", "pods @EU-live,lab/alpha"),
        ("env la", "env lab"),
        ("theme lag", "theme lagoon"),
        ("pods ", None),
        ("xyz", None),
    ],
)
def test_commands_are_completed(text: str, expected: str | None) -> None:
    candidates = CompletionWords(
        ("pods", "po", "deployments", "deploy"), ("default", "kube-system"), NAMES, ("lab",), ("lagoon",)
    )
    assert completion(text, candidates) == expected


def test_a_wrong_cluster_is_answered_with_few_names() -> None:
    clusters = [ClusterRef.of_context(f"team-{number}") for number in range(300)]
    with pytest.raises(CommandError, match=r"team-0, team-1, team-2 and 297 more$"):
        parse_command("pods @x", clusters)
    with pytest.raises(CommandError, match="did you mean `team-77`"):
        parse_command("pods @taem-77", clusters)


def test_a_view_is_stored_as_a_command() -> None:
    view = ObjectView(TableQuery((ALPHA, STORE), "pods", ("a", "b"), "x=y"), filter="web")
    assert view.command == "pods a,b x=y @lab/alpha,shop-prod/store /web"


def test_the_command_of_a_view_opens_the_same_view() -> None:
    query = TableQuery((ALPHA,), "pods", ("a",), "x=y", "spec.nodeName=kube-2")
    view = ObjectView(query, filter="a b")
    command = parse_command(view.command, CLUSTERS)
    assert command == Command("pods", (), ("a",), "x=y", "spec.nodeName=kube-2", (ALPHA,), "a b")


def test_workloads_and_nodes_contain_pods() -> None:
    inside = contents_view(deployment("web"))
    assert inside is not None
    assert inside.query == TableQuery(
        (ALPHA,), "pods", ("default",), "id=web", owner="d-web", through_replica_sets=True
    )
    inside = contents_view(node("kube-2"))
    assert inside is not None
    assert inside.query.fields == "spec.nodeName=kube-2"


def test_a_service_an_ingress_and_a_definition_open_other_kinds() -> None:
    metadata = {"name": "web", "namespace": "default"}
    inside = contents_view(live_row("Service", {"metadata": metadata}))
    assert inside is not None
    assert (inside.query.resource, inside.query.labels) == ("endpointslices", "kubernetes.io/service-name=web")
    paths = [{"backend": {"service": {"name": name}}} for name in ("site", "shop", "site")]
    inside = contents_view(live_row("Ingress", {"metadata": metadata, "spec": {"rules": [{"http": {"paths": paths}}]}}))
    assert inside is not None
    assert (inside.query.resource, inside.query.names) == ("services", ("site", "shop"))
    kind = Kind("CustomResourceDefinition", "customresourcedefinitions", "apiextensions.k8s.io/v1", False)
    inside = contents_view(LiveRow("", ALPHA, kind, AnyRow(Metadata(name="widgets.example.org"))))
    assert inside is not None
    assert inside.query == TableQuery((ALPHA,), "widgets.example.org")


def test_offers_for_several_objects_explain_what_needs_a_single_one() -> None:
    targets = [pod(name).target for name in ("a", "b")]
    offered = {offer.action.id: offer for offer in offers_on(targets, lab(), Permissions())}
    assert offered["delete"].refusal is None
    assert offered["shell"].refusal == "Shell: one at a time, 2 are marked"
    assert offered["delete"].target == "2 pods"
    closed = offers_on(targets, lab(), Permissions(read_only=frozenset({"lab"})))
    assert all(offer.refusal for offer in closed if offer.action.danger != "none")


# Forms


def test_fields_validate_and_convert_their_texts() -> None:
    number = field_of(Parameter("n", "N", "number"))
    assert number.problem("") == "required"
    assert {number.problem(text) for text in ("x", "--5", "²", "9" * 5000)} == {"enter a whole number"}
    assert number.problem("-1") == "must be 0 or more"
    assert number.value(" 7 ") == 7
    flag = field_of(Parameter("f", "F", "flag", default=True))
    assert (flag.text, flag.value("no")) == ("yes", False)
    optional = field_of(Parameter("o", "O", optional=True))
    assert (optional.problem(""), optional.value("")) == ("", None)
    name = confirmation_field("Name", "lab", "")
    assert name.problem("la") == "type lab to confirm"
    assert values([number, optional], {"n": "1", "o": "x"}) == {"n": 1, "o": "x"}
    assert Field("x", "X", check=lambda text: f"not {text}").problem("y") == "not y"


# Resource usage


def test_resource_usage_is_formatted_briefly() -> None:
    assert [cpu_text(cores) for cores in (0, 0.25, 0.9994, 1.5)] == ["0m", "250m", "999m", "1.5"]
    assert [memory_text(size) for size in (0, 2048, 300 * 1024**2, 5 * 1024**4)] == ["0", "2Ki", "300Mi", "5.0Ti"]


def test_a_sparkline_has_a_fixed_width_and_an_ascii_form() -> None:
    assert sparkline([0, 1, 2, 4], UNICODE, 6) == "  ▁▃▅█"
    assert sparkline([0, 0], UNICODE, 2) == "▁▁"
    assert sparkline(range(100), ASCII, 4).isascii()
    assert sparkline([5, 5, 300], UNICODE, 3, whole=100) == "▁▁█"
    assert share_text(50, ASCII) == " 50% ####----"
    assert sparkline([], UNICODE, 3) == "   "


def test_a_diff_has_no_file_names() -> None:
    assert difference("a\nb\n", "a\nc\n") == "@@ -1,2 +1,2 @@\n a\n-b\n+c"
    assert difference("a", "a") == ""


def test_a_restarted_pod_says_when() -> None:
    [row] = [pod("web-1", restarts=74, restarted=12)]
    column = next(column for column in KINDS["Pod"].shape.columns if column.title == "RESTARTS")
    assert column.text(row, NOON) == "74 (12s ago)"
    once, second = (InstanceStatus("a", "Running", True, "", 1, 9, (), seconds) for seconds in (300, 90))
    assert restarts_text([once, second]) == "2 (1 min ago)"


# Resource usage


def _usage_table(row: LiveRow, usage: Usage) -> Table[LiveRow]:
    shape = KINDS[row.kind.kind].shape
    table = live_table(shape, TableQuery((ALPHA,), shape.kind.resource, ("default",)), {ALPHA: usage}, UNICODE)
    table.wide = True
    table.apply({row.key: row})
    return table


def _shares(table: Table[LiveRow]) -> dict[str, tuple[str, str]]:
    shares = [column for column in table.columns if column.title.startswith("%") and column.tone is not None]
    return {column.title: (column.text(table[0], NOON), column.tone(table[0])) for column in shares if column.tone}


def test_pods_are_compared_with_their_requests_and_limits() -> None:
    resources = {"requests": {"cpu": "100m", "memory": "128Mi"}, "limits": {"memory": "256Mi"}}
    row = pod("web-1", resources=resources)
    used = Usage(True, pods={"default/web-1": (UsagePoint(NOON, 0.25, 240 * 2**20),)})
    assert _shares(_usage_table(row, used)) == {
        "%CPU/R": ("250%", "warn"),
        "%CPU/L": ("", "text"),
        "%MEM/R": ("188%", "warn"),
        "%MEM/L": (" 94% ■■■■■■■■", "bad"),
    }
    assert set(_shares(_usage_table(row, Usage(False, "no metrics"))).values()) == {("", "text")}


def test_a_sidecar_without_a_limit_does_not_hide_a_full_container() -> None:
    containers = [{"name": "api", "resources": {"limits": {"memory": "100"}}}, {"name": "cache"}]
    row = live_row("Pod", {"metadata": {"name": "a", "namespace": "n"}, "spec": {"containers": containers}})
    used = Usage(True, pods={"n/a": (UsagePoint(NOON, 0, 500),)}, containers={"n/a/api": (UsagePoint(NOON, 0, 81),)})
    assert "\t81%\t" in table_text(_usage_table(row, used), NOON)


def test_nodes_are_compared_with_their_allocatable_resources() -> None:
    used = Usage(True, nodes={"kube-2": (UsagePoint(NOON, 3.2, 2**30),)})
    assert _shares(_usage_table(node("kube-2"), used)) == {
        "%CPU": (" 80% ■■■■■■··", "warn"),
        "%MEM": (" 12% ■·······", "text"),
    }


@pytest.mark.parametrize("kind", KINDS)
@pytest.mark.parametrize("width", [78, 158])
def test_the_age_yields_only_to_restarts_and_pressure(kind: str, width: int) -> None:
    shape = KINDS[kind].shape
    table = live_table(shape, TableQuery((ALPHA,), shape.kind.resource), {}, UNICODE)
    for number, column in enumerate(table.columns):
        table._widths[number] = max(table._widths[number], 8 if column.right or column.ages else 16)
    titles = [table.columns[number].title for number in fit_columns(table, width).columns]
    assert {"Pod": "RESTARTS", "Node": "%MEM", "Event": "MESSAGE"}.get(kind, "AGE") in titles
