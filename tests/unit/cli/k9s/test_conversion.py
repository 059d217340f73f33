"""What `gondolier k9s` makes of plug-ins, hotkeys, aliases, views and skins."""

from __future__ import annotations

import json
import subprocess

import pytest
from textual.color import Color

from core.api.objects import ClusterRef
from core.api.tables import TableQuery
from core.cli.k9s.views import OWN_COLUMNS
from core.kube.tables.kinds import TYPED
from tests.unit.cli.k9s.conftest import Setup
from tui.objects.live_table import column_number, live_table
from tui.themes.command_settings import CommandInput
from tui.themes.theming import load_theme
from tui.widgets.glyphs import UNICODE

GOOD = "good: {shortCut: F9, scopes: [pods], command: ls}"


def plugin(fields: str, name: str = "mine") -> str:
    return f"plugins:\n  {name}: {{{fields}}}\n"


def test_aliases_hotkeys_and_plugins_become_settings(setup: Setup) -> None:
    setup.put("aliases.yaml", "aliases: {pp: v1/pods, dp: apps/v1/deployments, fred: pod fred app=blee}")
    hotkeys = (
        "{one: {shortCut: Shift-1, description: Mine, command: dp}, same: {shortCut: F2, command: pods $namespace}}"
    )
    setup.put("hotkeys.yaml", f"hotKeys: {hotkeys}")
    setup.put("plugins.yaml", plugin("shortCut: Ctrl-L, scopes: [pp, dp, co], command: stern, args: [-n, $NAMESPACE]"))
    preferences = setup.imported()
    assert preferences.aliases == {"pp": "pods", "dp": "deployments.apps", "fred": "pod fred app=blee"}
    assert [(each.key, each.title, each.kinds, each.run or each.view) for each in preferences.commands] == [
        ("!", "Mine", (), "dp"),
        ("f2", "same", (), "pods ${NAMESPACE}"),
        ("ctrl+l", "mine", ("pods", "deployments.apps", "containers"), 'stern -n "$NAMESPACE"'),
    ]
    assert all(command.override for command in preferences.commands)


def test_plugins_are_read_in_all_folders_and_shapes(setup: Setup) -> None:
    fields = "shortCut: {}, scopes: [pods], command: ls"
    setup.put("plugins.yaml", plugin(fields.format("a"), "main"))
    setup.put("plugins/single.yaml", f"{{{fields.format('b')}}}")
    setup.put("plugins/deep/several.yml", f"bare: {{{fields.format('c')}}}")
    setup.put("../../data/k9s/plugins/data.yaml", plugin(fields.format("d"), "of-data"))
    setup.put("../../shared/k9s/plugins/shared.yaml", plugin(fields.format("e"), "main"))
    setup.put("plugins/README.md", "no plug-in")
    assert "main is left out: as in k9s, the one of the same name in shared.yaml replaces it" in setup.run().stdout
    keys = {command.title: command.key for command in setup.imported().commands}
    assert keys == {"main": "e", "single": "b", "bare": "c", "of-data": "d"}


def test_values_stay_as_they_are_written(setup: Setup) -> None:
    args = "['%s\\n', true, no, 0644, 1.10, =, 12:30, null, $input_size]"
    more = "inputs: [{name: size, type: string}], pipes: [\"paste -sd ' '\", cat]"
    setup.put("plugins.yaml", plugin(f"shortCut: Shift-Q, scopes: pods, command: printf, args: {args}, {more}"))
    (command,) = setup.imported().commands
    printed = subprocess.check_output(["sh", "-c", f"INPUT_SIZE=1Gi; {command.run}"], text=True)
    assert (printed, command.kinds) == ("true no 0644 1.10 = 12:30 null 1Gi\n", ("pods",))


def test_inputs_and_guards_are_carried_over(setup: Setup) -> None:
    inputs = (
        "[{name: size, label: New size, type: string, required: true}, {name: n, type: number, default: 1.10},"
        " {name: dry-run, type: bool, default: true}, {name: os, type: dropdown, options: [a, b], default: b}]"
    )
    more = {"a": "confirm: true, dangerous: yes", "b": "confirm: false, background: true", "c": f"inputs: {inputs}"}
    entries = (f"{key}: {{shortCut: {key}, scopes: [all], command: ls, {fields}}}" for key, fields in more.items())
    setup.put("plugins.yaml", "\n".join(entries))
    commands = setup.imported().commands
    flags = [(command.confirm, command.dangerous, command.background) for command in commands]
    assert flags == [(True, True, False), (False, False, True), (True, False, False)]
    assert commands[2].inputs == (
        CommandInput("size", "New size"),
        CommandInput("n", type="number", default="1.10", optional=True),
        CommandInput("dry_run", type="flag", default="true"),
        CommandInput("os", type="choice", choices=("a", "b"), default="b", optional=True),
    )


@pytest.mark.parametrize(
    ("entry", "reason"),
    [
        ("", "it is empty"),
        ("text", "it is not a mapping of fields"),
        ("{shortCut: a, command: ls}", "it has no scopes"),
        ("{shortCut: a, scopes: [pods]}", "it has no command"),
        ("{scopes: [pods], command: ls}", "it has no shortCut"),
        ("{shortCut: Ctrl-P, scopes: [pods], command: ls}", "the console needs its key Ctrl-P"),
        ("{shortCut: Ctrl-I, scopes: [pods], command: ls}", "terminals send its key Ctrl-I as tab"),
        ("{shortCut: Hyper-X, scopes: [pods], command: ls}", "its key Hyper-X is none that the console can bind"),
        ("{shortCut: a, scopes: [history], command: ls}", "it is for k9s' view history"),
        ("{shortCut: a, scopes: [pods], command: ls, args: [$GROUPS]}", "it uses $GROUPS"),
        ("{shortCut: a, scopes: [pods], command: ls, args: [{a: b}]}", "its field args is not a list of texts"),
        ("{shortCut: a, scopes: [pods], command: ls, dangerous: very}", "its field dangerous is neither true nor"),
        ("{shortCut: a, scopes: [pods], command: ls, inputs: [{name: a, type: date}]}", "each of its inputs needs"),
        ("{shortCut: a, scopes: [pods], command: ls, inputs: [{name: a}, {name: A}]}", "two of its inputs"),
    ],
)
def test_a_plugin_that_cannot_work_is_named_with_its_file(setup: Setup, entry: str, reason: str) -> None:
    file = setup.put("plugins.yaml", f"plugins:\n  old: {entry}\n  {GOOD}")
    first_line = setup.run().stdout.splitlines()[0]
    assert first_line.startswith(f"# old is left out: {reason}")
    assert first_line.endswith(f"({file})")
    assert [command.title for command in setup.imported().commands] == ["good"]


def test_a_key_serves_several_kinds_and_a_second_use_for_one_kind_is_named(setup: Setup) -> None:
    scopes = {"first": "po", "other": "nodes", "any": "all", "second": "pods, contexts"}
    entries = (f"{name}: {{shortCut: a, scopes: [{scope}], command: ls}}" for name, scope in scopes.items())
    setup.put("plugins.yaml", "\n".join(entries))
    left_out = json.loads(setup.run("--json").stdout)["left_out"]
    assert [part["name"] for part in left_out] == ["the key of second", "the scope contexts of second"]
    assert len(setup.imported().commands) == 4


def test_if_nothing_can_be_converted_the_reasons_are_given(setup: Setup) -> None:
    assert f"there is no configuration of k9s in {setup.root}/config/k9s" in setup.run(status=1).stderr
    setup.put("plugins.yaml", "plugins:\n  old:\n")
    setup.put("aliases.yaml", "aliases:\n  none:\n")
    message = setup.run("--write", status=1).stderr
    assert "old is left out: it is empty" in message
    assert "none is left out: it has no command" in message
    assert not setup.settings.exists()


@pytest.mark.parametrize("encoding", ["utf-8-sig"])
def test_files_are_read_in_the_encodings_of_editors(setup: Setup, encoding: str) -> None:
    setup.put("plugins.yaml", f"plugins:\r\n  {GOOD.replace('good', 'grün')}\r\n".encode(encoding))
    assert setup.imported().commands[0].title == "grün"


@pytest.mark.parametrize(
    ("content", "cause"),
    [
        ("plugins:\n\u00a0\u00a0a:\n\u00a0\u00a0\u00a0\u00a0shortCut: a\n", "U+00A0"),
        ("plugins:\n\ta: b\n", "a tab"),
        ("```yaml\nplugins: {}\n```\n", "`"),
        ("plugins: {a: {}, a: {}}", "the duplicate field `a`"),
        ("- a\n", "its content is not a mapping"),
        ("grün: a".encode("latin-1"), "UTF-8"),
    ],
)
def test_an_unreadable_file_is_named_with_the_cause(setup: Setup, content: str | bytes, cause: str) -> None:
    setup.put("plugins/broken.yaml", content)
    setup.put("plugins/good.yaml", GOOD)
    (part,) = json.loads(setup.run("--json").stdout)["left_out"]
    assert part["name"] == "broken.yaml"
    assert cause in part["reason"]


VIEWS = """
views:
  v1/pods:
    sortColumn: AGE:desc
    columns:
      - NAME
      - MEM
      - STATUS|R
      - IP|W
      - QOS
      - VALID
      - GPU/RL
      - APP:.metadata.labels.app\\.kubernetes\\.io/name
      - BEGAN:.status.startTime|TW
      - FIRST:.spec.containers | first | .name
      - BAD:.spec[
  v1/pods@shop: {columns: [NAME]}
  cert-manager.io/v1/certificates: {columns: [SECRET, "DAYS:.spec.days|N"], sortColumn: "DAYS:asc"}
  containers: {columns: [IMAGE]}
"""


def test_views_become_settings_of_tables(setup: Setup) -> None:
    setup.put("views.yaml", VIEWS)
    left_out = [part["name"] for part in json.loads(setup.run("--json").stdout)["left_out"]]
    columns = [f"the column {title} of v1/pods" for title in ("VALID", "GPU/RL", "FIRST", "BAD")]
    assert left_out == [*columns, "the view v1/pods@shop", "the view containers"]
    pods, certificates = setup.imported().views
    assert (pods.kind, pods.show, pods.sort) == ("pods", ("MEMORY", "STATUS", "QOS", "APP"), "-AGE")
    assert [(column.title, column.path, column.type, column.wide) for column in pods.columns] == [
        ("QOS", ".status.qosClass", "text", False),
        ("APP", r".metadata.labels.app\.kubernetes\.io/name", "text", False),
        ("BEGAN", ".status.startTime", "age", True),
    ]
    assert (certificates.kind, certificates.show) == ("certificates.cert-manager.io", ("SECRET", "DAYS"))
    assert (certificates.sort, certificates.columns[0].type) == ("DAYS", "number")


def test_the_columns_that_views_may_name_are_those_of_the_tables() -> None:
    shapes = {typed.shape.kind.resource: typed.shape for typed in TYPED}
    assert OWN_COLUMNS.keys() == shapes.keys()
    for resource, shape in shapes.items():
        columns = live_table(shape, TableQuery((ClusterRef("lab", "a"),), resource), {}, UNICODE).columns
        numbers = {column_number(columns, title) for title in OWN_COLUMNS[resource].split(",")}
        assert numbers == {at for at, column in enumerate(columns) if column.title not in ("NAME", "NAMESPACE")}


def test_a_column_that_a_plugin_reads_is_added_to_its_table(setup: Setup) -> None:
    setup.put("plugins.yaml", plugin("shortCut: a, scopes: [crds], command: echo, args: [$COL-KIND]"))
    (view,) = setup.imported().views
    assert (view.kind, view.columns[0].path) == ("customresourcedefinitions", ".spec.names.kind")


@pytest.mark.parametrize(
    ("body", "background", "dark"),
    [
        ("{fgColor: *ink, bgColor: '#102030'}", "#102030", True),
        ("{fgColor: black, bgColor: PapayaWhip}", "#FFEFD5", False),
        ("{fgColor: *ink, bgColor: default}", "ansi_default", True),
        ("{fgColor: '-', bgColor: no-colour}", "ansi_default", True),
    ],
)
def test_the_skin_becomes_the_theme(setup: Setup, body: str, background: str, dark: bool) -> None:
    setup.put("config.yaml", "k9s: {ui: {skin: mine}}")
    setup.put("skins/mine.yaml", f"ink: &ink '#eeeeee'\nk9s: {{body: {body}, frame: {{status: {{errorColor: red}}}}}}")
    assert setup.imported().theme == "k9s-mine"
    theme = load_theme(setup.settings.parent / "themes/k9s-mine.toml")
    assert (theme.name, theme.background, theme.dark, theme.error) == ("k9s-mine", background, dark, "#FF0000")
    assert (Color.parse(theme.variables["cursor-background"]).brightness < 0.5) == dark


def test_a_colour_that_would_vanish_on_the_background_becomes_that_of_the_text(setup: Setup) -> None:
    setup.put("config.yaml", "k9s: {ui: {skin: mine}}")
    setup.put("skins/mine.yaml", "k9s: {body: {fgColor: white}, frame: {title: {fgColor: black, bgColor: red}}}")
    setup.imported()
    assert load_theme(setup.settings.parent / "themes/k9s-mine.toml").variables["tone-title"] == "#FFFFFF"


def test_what_has_no_counterpart_is_named(setup: Setup) -> None:
    setup.put("config.yaml", "k9s: {ui: {skin: lost}}")
    setup.put("jumps.yaml", "jumps: {}")
    setup.put("../../data/k9s/clusters/east/shop/config.yaml", "k9s: {skin: red}")
    setup.put("../../data/k9s/clusters/east/shop/plugins.yaml", GOOD)
    left_out = [part["name"] for part in json.loads(setup.run("--json").stdout)["left_out"]]
    assert left_out == ["the skin lost", "jumps.yaml", "the skin of shop", "plugins.yaml of shop"]
