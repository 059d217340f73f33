"""The last release's client with this server, and this client with its server; its code comes from Git."""

from __future__ import annotations

import json
from collections.abc import Callable
from pathlib import Path

import pytest

from core.support.versions import describe_difference
from tests.last_release import unpack_last_release, version_in
from tests.server.commands import PASSPHRASE
from tests.server.conftest import DOCUMENT
from tests.server.serving import Server
from tests.simulator.home import Home

pytestmark = [pytest.mark.long, pytest.mark.timeout(1200)]

LINES = [
    *("login", "apply lab.yaml", "drafts lab", "plan lab", "deploy lab", "environments", "environments --json"),
    *("status lab", "endpoints lab", "history lab", "history lab 1", "journal lab", "logs lab/web", "versions"),
    *("why lab/alpha/node/kube-1", "changes lab", "kubeconfig lab/alpha", "action lab/web scale-pod-up"),
    *("plan lab -f next.yaml", "deploy lab --plan next.yaml", "plans lab", "plans lab 1", "tasks lab", "tasks lab 1"),
    *("send lab", "tokens create other --role view -e lab", "tokens", "tokens revoke other", "maintain lab"),
    *("backup lab saved", "read-only lab on", "read-only lab off", "plan lab -f empty.yaml"),
]
REMOVAL = ["destroy lab --yes", "trash", "trash empty --yes"]


@pytest.fixture(scope="module")
def released(tmp_path_factory: pytest.TempPathFactory) -> dict[str, str]:
    """The variables with which a new interpreter runs the last release."""
    return unpack_last_release(tmp_path_factory.mktemp("released"))


def commands_of(home: Home) -> Callable[..., str]:
    def run(line: str, status: int = 0) -> str:
        output, _ = (process := home.start(*line.split())).communicate()
        assert process.returncode == status, f"{line}:\n{output}"
        return output

    return run


@pytest.mark.parametrize("old_side", ["client", "server"])
def test_a_teams_commands_work(
    old_side: str, released: dict[str, str], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    Path("lab.yaml").write_text(DOCUMENT)
    Path("next.yaml").write_text(DOCUMENT.replace("nginx:1.29", "nginx:1.30"))
    Path("empty.yaml").write_text(f"{DOCUMENT.partition('components:')[0]}components: []\n")
    server, laptop = Server(tmp_path), Home(tmp_path / "laptop")
    (laptop if old_side == "client" else server.home).environ |= released
    on_server, run = commands_of(server.home), commands_of(laptop)
    try:
        server.start()
        first = json.loads(on_server("server token ada --json"))
        laptop.environ |= {"GONDOLIER_TOKEN": first["secret"], "GONDOLIER_PASSPHRASE": PASSPHRASE}
        # Until the version is raised, there is none.
        advice = describe_difference(version_in(Path(released["PYTHONPATH"]))) if old_side == "server" else ""
        assert ("upgrade the server" in run(first["login"].removeprefix("gondolier "))) == bool(advice)
        if old_side == "client":
            # In a script, it would accept every loss.
            for line in LINES[: LINES.index("deploy lab")]:
                run(line)
            assert "accept_any_loss" in run("deploy lab", 4) and json.loads(run("history lab --json")) == []
        else:
            for line in (*LINES, *REMOVAL):
                run(line)
    finally:
        server.stop()
        on_server("simulator stop --force")
