"""The commands on one deployed environment: unknown targets, logs, and the JSON of every command."""

from __future__ import annotations

import json
import subprocess
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytest
import yaml
from click.testing import CliRunner, Result

from core.api.home.artifacts import ImageBuild
from core.backend.maintenance.artifacts import ArtifactFiles
from core.backend.maintenance.orphans import Orphans
from core.cli.main import main
from tests.manual.pages import ROOT, section
from tests.server.commands import TEAM_COMMANDS
from tests.simulator.home import Home, document
from tests.simulator.lab import deployed
from tests.unit.cli.walking import COMMANDS, WITHOUT_JSON

DOCUMENT = (
    document(workers=1, gateways=1, replicas=2)
    + '  - {kind: DockerStandaloneHost, name: box, applications: [{name: one, image: "nginx:1.29"}, '
    + '{name: two, image: "nginx:1.29"}]}\n'
)

MISSPELT = (
    "incident lab/alpha/nope",
    "incident lab/alpha/default pod/nope",
    "incident lab/nope",
    "incident @nope",
    "changes lab/alpha/nope",
    "changes lab/alpha/default/web",
    "changes lba",
    "journal lba",
    "compare lab/alpha/nope lab/alpha/default",
    "compare lab/nope/default lab/alpha/default",
    "compare lba/alpha/default lab/alpha/default",
    "compare @nope/default lab/alpha/default",
    "why lab/alpha/default/pod/nope",
    "logs lab/nope",
    "kubeconfig lab/nope",
    "history lab 99",
    "status lba",
    "drafts lba",
    "why lab/alpha/default/boat/nope",
    "backup lab/nope file",
    "recover lab/nope --yes",
    "deploy lab --only nope",
    "simulator clear 99",
)


@pytest.fixture(scope="module")
def home(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Home]:
    path = tmp_path_factory.mktemp("reports")
    with deployed(path, DOCUMENT):
        yield Home(path)


@pytest.fixture(autouse=True)
def directory(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)


def gondolier(home: Home, line: str) -> Result:
    return CliRunner(env=home.environ | {"GONDOLIER_PASSPHRASE": "open sesame"}).invoke(main, line)


def test_only_existing_targets_succeed(home: Home, tmp_path: Path) -> None:
    assert {line: gondolier(home, line).exit_code for line in MISSPELT} == dict.fromkeys(MISSPELT, 5)
    assert list(tmp_path.iterdir()) == []
    for line in ("changes lab/alpha/kube-public", "journal lab", "incident lab/alpha/default"):
        assert gondolier(home, line).exit_code == 0, line
    assert len(list(tmp_path.glob("incident-*"))) == 1


@pytest.mark.parametrize(
    ("line", "meant"),
    [
        ("why lab/alpha/default/deployment/wbe", "web"),
        ("why lab/alpha/defualt/deployment/web", "default"),
        ("why lab/alpha/default/deploymnet/web", "deployment"),
        ("why lab/alpha/node/kueb-1", "kube-1"),
        ("incident lab/alpha/defualt", "default"),
        ("incident lab/alpha deployment/wbe", "web"),
        ("changes lab/alpha/defualt", "default"),
        ("compare lab/alpha/default lab/alpha/kube-sytsem", "kube-system"),
        ("compare lab/alpha/default lab/aplha/default", "alpha"),
        ("kubeconfig lab/aplha", "alpha"),
        ("exec lab/aplha true", "alpha"),
        ("backup lab/aplha file", "alpha"),
        ("backup lab/bx file --volumes", "box"),
        ("recover lab/aplha --yes", "alpha"),
        ("simulator load lba/alpha", "lab/alpha"),
    ],
)
def test_a_misspelt_name_in_a_cluster_gets_the_right_one(home: Home, line: str, meant: str) -> None:
    ended = gondolier(home, line)
    assert (ended.exit_code, f"did you mean `{meant}`?" in ended.stderr) == (5, True), ended.output


def test_a_namespace_is_not_taken_for_a_misspelt_kind(home: Home) -> None:
    ended = gondolier(home, "why lab/alpha/odd/pod")
    assert (ended.exit_code, "a name must follow pod" in ended.stderr) == (4, True), ended.output


def test_why_takes_a_context_that_leads_to_an_environment(home: Home, tmp_path: Path) -> None:
    text = gondolier(home, "kubeconfig lab/alpha").stdout
    (tmp_path / "config").write_text(text)
    runner = CliRunner(env=home.environ | {"KUBECONFIG": str(tmp_path / "config")})
    assert runner.invoke(main, f"why @{yaml.safe_load(text)['current-context']}/node/kube-1").exit_code == 0


def log(home: Home, options: str) -> dict[str, list[tuple[float, str]]]:
    """The times and texts of each source."""
    ended = gondolier(home, f"logs {options} --json")
    assert ended.exit_code == 0, ended.output
    by_source: dict[str, list[tuple[float, str]]] = {}
    for record in map(json.loads, ended.stdout.splitlines()):
        by_source.setdefault(record["source"], []).append((record["time"], record["text"]))
    return by_source


@pytest.mark.parametrize("target", ["lab/web", "lab/box"])
def test_tail_and_since_shorten_the_log_of_each_container(home: Home, target: str) -> None:
    before, last, after = log(home, target), log(home, f"{target} --tail 2"), log(home, f"{target} --tail -1")
    assert len(last) == 2
    for source, lines in last.items():
        start = after[source].index(lines[0])
        assert after[source][start : start + 2] == lines and start >= len(before[source]) - 2 > 0
    assert log(home, f"{target} --tail 0") == {}
    for period in ("1h30m", "999999d"):
        assert all(log(home, f"{target} --since {period}")[name][0] == lines[0] for name, lines in before.items())
    # The API counts whole seconds.
    time.sleep(max(0, max(lines[0][0] for lines in before.values()) + 2 - time.time()))
    recent = log(home, f"{target} --since 1s")
    assert all(lines[0] not in recent.get(name, []) for name, lines in before.items())


@contextmanager
def following(home: Home, *arguments: str) -> Iterator[subprocess.Popen[str]]:
    with home.start("logs", "-f", "--json", *arguments) as process:
        try:
            yield process
        finally:
            process.kill()


@pytest.mark.parametrize("target", ["lab/web", "lab/box"])
def test_following_with_tail_0_prints_only_new_lines(home: Home, target: str) -> None:
    before = log(home, target)
    with following(home, target, "--tail", "0") as process:
        assert process.stdout is not None
        first = json.loads(process.stdout.readline())
    assert first["time"] > before[first["source"]][-1][0]


_RUNS = ("up", "deploy", "rollback", "action", "maintain", "rotate", "restore", "destroy", "demo", "logs")
"""These print one object a line."""

_HISTORY = (
    *("environments", "status lab", "endpoints lab", "logs lab/web", "stats lab/box", "history lab", "journal"),
    *("kubeconfig lab/alpha", "why lab/alpha/node/kube-1", "changes", "incident lab/alpha", "incident lab/alpha -o -"),
    *("compare lab/alpha/default lab/alpha/default", "schema", "catalogue", "catalogue show redis", "versions"),
    f"versions update {ROOT}/core/machines/artifacts/versions.yaml",
    *("k9s .", "job-runs lab/web", "rollback lab/web --list"),
    *("catalogue add lab redis", "drafts lab", "plan lab", "apply lab.yaml", "up --yes lab.yaml", "deploy lab"),
    *("action lab/box restart-containers", "maintain lab", "rotate lab encryption-key", "read-only lab off"),
    *("simulator start", "simulator status", "simulator kinds", "simulator inject slow-machine lab/kube-9"),
    *("simulator faults", "simulator clear --all", "simulator load lab/alpha --nodes 1 --pods 1"),
    *(
        "simulator load lab/alpha --stop",
        "backup lab saved",
        "backups saved",
    ),
    "restore saved --yes --accept-loss alpha",
    *("export lab exported", "abandon lab", "trash", "trash restore {id}", "abandon lab", "import exported"),
    *(
        "bundle lab bundled",
        "image built",
        "orphans",
        "destroy lab --yes",
        "trash empty --yes",
        "demo",
        "simulator stop",
    ),
)
_ELSEWHERE = {"recover", "init", "compose"}
"""`recover` needs a lost quorum, and prints through the same code as `restore`; the others have their own files."""


@pytest.mark.timeout(600)
def test_every_command_prints_nothing_but_json(home: Home, monkeypatch: pytest.MonkeyPatch) -> None:
    _replace_downloads_and_clouds(monkeypatch)
    Path("lab.yaml").write_text(DOCUMENT)
    Path("aliases.yaml").write_text("aliases: {pp: v1/pods}")
    answers: dict[str, Any] = {}
    for line in _HISTORY:
        ended = gondolier(home, f"{line.format(**next(iter(answers.get('trash', [])), {}))} --json")
        assert ended.exit_code == 0, f"{line}: {ended.output}"
        texts = ended.stdout.splitlines() if line.split()[0] in _RUNS and "--list" not in line else [ended.stdout]
        words = max((words for words in COMMANDS if f"{line} ".startswith(f"{words} ")), key=len)
        answers[words] = [json.loads(text) for text in texts][-1]
    assert answers.keys() == COMMANDS.keys() - WITHOUT_JSON.keys() - _ELSEWHERE - TEAM_COMMANDS
    page = section("docs/reference/cli.md", "JSON")
    results = {words: answer for words, answer in answers.items() if "message" in answer}
    assert [(words, key) for words, answer in results.items() for key in answer if f"`{key}" not in page] == []


def _replace_downloads_and_clouds(monkeypatch: pytest.MonkeyPatch) -> None:
    answers: tuple[tuple[type, str, object], ...] = (
        (ArtifactFiles, "bundle", "written"),
        (ArtifactFiles, "image", ImageBuild(Path("built"), ("kubelet",), "sh built/build.sh")),
        (Orphans, "find", []),
    )
    for owner, name, answer in answers:

        async def method(*arguments: object, answer: object = answer) -> object:
            return answer

        monkeypatch.setattr(owner, name, method)
