"""`gondolier k9s --write` and the settings that are already there."""

from __future__ import annotations

import subprocess
import sys
import tomllib

import pytest
from hypothesis import given
from hypothesis import strategies as st

from core.cli.k9s.merging import as_toml
from core.store.settings import read_settings
from tests.unit.cli.k9s.conftest import Setup
from tui.themes.preferences import read_preferences

PLUGIN = "mine: {shortCut: F9, scopes: [pods], command: echo, args: [%s], inputs: [{name: size}]}"

SETTINGS = """\
# my settings
theme = "daylight"   # for the sun

[aliases]
pp = "pods -n payments"  # mine

[[commands]]
# my stern
key = "f10"
title = "Stern"
run = "stern $NAME"

[[guardrails]]
actions = ["delete"]
deny = true
# the end"""


@pytest.fixture
def everything(setup: Setup) -> Setup:
    setup.put("aliases.yaml", "aliases: {pp: v1/pods, dp: deployments}")
    setup.put("plugins.yaml", PLUGIN % "a")
    setup.put("views.yaml", "views: {v1/pods: {columns: [QOS]}}")
    setup.put("config.yaml", "k9s: {readOnly: true, ui: {skin: mine}}")
    setup.put("skins/mine.yaml", "k9s: {body: {fgColor: white}}")
    return setup


def test_own_settings_and_comments_stay_and_a_second_import_changes_nothing(everything: Setup) -> None:
    everything.settings.write_text(SETTINGS)
    report = everything.run("--write").stdout
    assert "alias pp is left out: your settings have their own" in report
    text = everything.settings.read_text()
    lines = iter(text.splitlines())
    assert all(line in lines for line in SETTINGS.splitlines() if line), "every line, in its order"
    preferences, settings = read_preferences(everything.settings), read_settings(everything.settings)
    assert (preferences.error, preferences.keymap, preferences.theme) == ("", "k9s", "daylight")
    assert preferences.aliases == {"pp": "pods -n payments", "dp": "deployments"}
    assert [command.title for command in preferences.commands] == ["Stern", "mine"]
    assert (settings.read_only[-1], len(settings.guardrails)) == ("*", 1)
    assert ": 0 added, 0 updated" in everything.run("--write").stdout
    assert everything.settings.read_text() == text


@pytest.mark.parametrize(
    "text",
    [
        "commands = []\n",
        'commands = [{ key = "f1", title = "a", run = "b" }]',
        'aliases = { a = "b" }\nviews = { jobs = { sort = "AGE" } }',
        'aliases.a = "b"\nviews.jobs.sort = "AGE"\nread_only = []\n',
        '[views.jobs]\nsort = "AGE"\n[aliases]\na = "b"\n[views.nodes]\nsort = "AGE"\n',
        '[[commands]]\nkey = "f1"\ntitle = "a"\nrun = "b"\n[keys]\n[[commands]]\nkey = "f2"\ntitle = "c"\nrun = "d"\n',
    ],
)
def test_every_spelling_of_toml_is_merged_into(everything: Setup, text: str) -> None:
    everything.settings.write_text(text)
    before, after = read_preferences(everything.settings), everything.imported()
    assert after.aliases == {**before.aliases, "pp": "pods", "dp": "deployments"}
    assert {view.kind for view in after.views} == {view.kind for view in before.views} | {"pods"}
    assert sorted(each.title for each in after.commands) == [*(each.title for each in before.commands), "mine"]
    assert after.keymap == "k9s"


def test_an_earlier_import_is_updated_and_the_former_file_is_kept(setup: Setup) -> None:
    old = '[[commands]]\nkey = "f9"\ntitle = "mine"\nkinds = ["po"]\nrun = "old"\ndangerous = true # I know\n'
    setup.settings.write_text(old)
    setup.put("plugins.yaml", PLUGIN % "new")
    assert "updated command mine (f9)" in setup.run("--write").stdout
    (command,) = setup.imported().commands
    assert (command.run, command.dangerous, command.override, len(command.inputs)) == ("echo new", True, True, 1)
    assert setup.settings.with_name("config.toml.bak").read_text() == old


def test_read_only_contexts_are_added_to_the_default(setup: Setup) -> None:
    setup.put("../../data/k9s/clusters/east/arn-eks-shop/config.yaml", "k9s: {readOnly: true}")
    setup.put("../../data/k9s/clusters/east/test/config.yaml", "k9s: {readOnly: false}")
    default = read_settings(setup.settings).read_only
    setup.imported()
    assert read_settings(setup.settings).read_only == (*default, "arn?eks?shop")


def test_nothing_is_imported_if_it_is_unknown_whether_k9s_is_read_only(everything: Setup) -> None:
    file = everything.put("config.yaml", "k9s:\n\treadOnly: true")
    assert str(file) in everything.run("--write", status=1).stderr
    assert not everything.settings.exists()


@pytest.mark.parametrize("text", ["theme = daylight\n", 'aliases = "none"\n'])
def test_invalid_settings_are_left_alone(everything: Setup, text: str) -> None:
    everything.settings.write_text(text)
    assert "the settings cannot be read" in everything.run("--write", status=1).stderr
    assert list(everything.settings.parent.iterdir()) == [everything.settings]
    assert everything.settings.read_text() == text


def test_a_linked_file_keeps_its_link_mode_and_line_ends(everything: Setup) -> None:
    real = everything.root / "dotfiles.toml"
    real.write_bytes(b'theme = "daylight"\r\n')
    real.chmod(0o600)
    everything.settings.symlink_to(real)
    everything.imported()
    assert (everything.settings.is_symlink(), real.stat().st_mode & 0o777) == (True, 0o600)
    assert real.read_bytes().count(b"\n") == real.read_bytes().count(b"\r\n") > 9


def test_without_write_only_tables_are_printed_and_no_empty_ones(everything: Setup) -> None:
    everything.put("plugins.yaml", "")
    done = everything.run()
    assert tomllib.loads(done.stdout).keys() == {"aliases", "views"}
    assert 'keymap = "k9s" and read_only for * and the theme k9s-mine' in done.stderr
    assert not list(everything.settings.parent.iterdir())


def test_output_that_is_appended_to_the_settings_is_merged_instead(everything: Setup) -> None:
    everything.settings.write_text(SETTINGS)
    with everything.settings.open("a") as output:
        subprocess.run([sys.executable, "-m", "core", "k9s"], stdout=output, stderr=subprocess.DEVNULL, check=True)
    assert read_preferences(everything.settings).aliases.keys() == {"pp", "dp"}
    assert len(read_settings(everything.settings).guardrails) == 1


@given(st.text(st.sampled_from("'\"\\\n\r\t $aü\x1b\x7f\u2028"), max_size=12))
def test_any_script_is_written_so_that_it_reads_the_same(script: str) -> None:
    tables = {"commands": [{"key": "a", "title": "a", "run": script, "inputs": [{"name": "a", "default": script}]}]}
    assert tomllib.loads(as_toml(tables)) == tables
