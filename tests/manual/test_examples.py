"""Every file in examples/ is a valid document, and the guide shows what the commands print for it."""

from __future__ import annotations

import json
import re
import socket
from collections.abc import Iterator
from pathlib import Path

import pytest
import yaml
from click.testing import CliRunner

from core.api.home.init import InitRequest
from core.backend.init.document import ProposedEnvironment, document_text
from core.cli.environments.init import init
from core.cli.main import main
from tests.manual.pages import PAGES, ROOT, blocks, links

EXAMPLES = {path.name: path.read_text(encoding="utf-8") for path in sorted(ROOT.glob("examples/*.yaml"))}
WITH_MACHINES = [name for name, text in EXAMPLES.items() if yaml.safe_load(text)["provider"]["kind"] != "kubeconfig"]
FIRST_CLUSTER = EXAMPLES["first-cluster.yaml"]
GUIDE = "docs/start/first-cluster.md"


def gondolier(*arguments: str, stdin: str = "", exit_code: int = 0) -> str:
    """Run a command and return its output."""
    outcome = CliRunner().invoke(main, arguments, input=stdin)
    assert outcome.exit_code == exit_code, outcome.output
    return outcome.output


@pytest.fixture(scope="module", autouse=True)
def home(tmp_path_factory: pytest.TempPathFactory) -> Iterator[None]:
    """One home without settings for all tests, so that they share a simulator."""
    directory = tmp_path_factory.mktemp("home")
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("GONDOLIER_HOME", str(directory))
        patch.setenv("GONDOLIER_CONFIG", str(directory / "config.toml"))
        patch.setenv("GONDOLIER_CACHE", str(directory / "cache"))
        yield
        gondolier("simulator", "stop", "--force")


@pytest.mark.parametrize("name", EXAMPLES)
def test_apply_accepts_it_without_a_warning_or_a_connection(name: str, monkeypatch: pytest.MonkeyPatch) -> None:
    for owner, function in ((socket, "getaddrinfo"), (socket.socket, "connect")):
        monkeypatch.setattr(owner, function, lambda *arguments, **_: pytest.fail(f"apply connects: {arguments}"))
    (line,) = gondolier("apply", str(ROOT / "examples" / name)).splitlines()
    assert "draft saved" in line


@pytest.mark.parametrize("name", WITH_MACHINES)
def test_its_components_can_be_planned_on_simulated_machines(name: str) -> None:
    # Simulated clusters have no ingress controller.
    document = yaml.safe_load(re.sub(r", host: [\w.]+", "", EXAMPLES[name])) | {"provider": {"kind": "simulated"}}
    gondolier("apply", "-", stdin=json.dumps(document))
    steps = json.loads(gondolier("plan", document["environment"], "--json"))
    assert {component["name"] for component in document["components"]} <= {step["component"] for step in steps}
    assert [step["trouble"] for step in steps if step["trouble"]] == []


def test_the_list_of_examples_names_each_with_its_environment_and_provider() -> None:
    assert {file.name for file, _ in links("examples/README.md") if file.suffix == ".yaml"} == EXAMPLES.keys()
    for name, text in EXAMPLES.items():
        document = yaml.safe_load(text)
        assert (
            f"({name}) | `{document['environment']}` | {document['provider']['kind']} |" in PAGES["examples/README.md"]
        )


def test_the_readme_shows_what_init_writes() -> None:
    example = EXAMPLES["own-machines.yaml"]
    request = InitRequest("site", domain="shop.example.org", acme_email="ada@example.org")
    written = document_text(request, ProposedEnvironment(yaml.safe_load(example)["provider"], 1))
    assert blocks("README.md", "yaml")[0] == example == written


def test_the_page_of_init_has_its_options() -> None:
    options = {option.opts[-1] for option in init.params} - {"destinations", "--json", "--output"}
    assert {option for option in options if f"`{option}" not in PAGES["docs/reference/init.md"]} == set()


def test_the_guide_shows_the_real_errors(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    mistyped = FIRST_CLUSTER.replace("nspawn", "nspwan").replace('"1.36"', "1.36").replace("count: 2", "count: 7")
    (tmp_path / "bad.yaml").write_text(mistyped, encoding="utf-8")
    monkeypatch.chdir(tmp_path)
    assert gondolier("apply", "bad.yaml", exit_code=3) in blocks(GUIDE, "text")


def test_the_guide_shows_lines_of_the_real_plan() -> None:
    gondolier("apply", "-", stdin=FIRST_CLUSTER.replace("nspawn", "simulated"))
    planned = gondolier("plan", "lab").splitlines()
    assert [line for line in blocks(GUIDE, "text")[1].splitlines() if line not in planned] == []
