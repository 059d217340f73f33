"""What commands and guards say while the server is slow or away."""

from __future__ import annotations

import json
import socket
from collections.abc import Iterator
from dataclasses import asdict
from pathlib import Path

import click
import pytest

from core.api.status import ComponentStatus, EnvironmentStatus
from core.cli.main import main
from core.remote.backend import TeamBackend
from core.remote.login.stored import Server
from core.store.store import Store
from core.support.errors import Unreachable
from tests.server.commands import gondolier
from tests.simulator.home import Home
from tests.unit.server.stand_in import Answer, StandIn, as_json, logged_in

DOCUMENT = "environment: site\nprovider: {kind: simulated}\ncomponents: []\n"

LINES = [
    *("environments", "environments --json", "changes", "journal", "versions", "trash", "tokens", "login"),
    *(f"{name} site" for name in ("drafts", "plan", "deploy", "status", "endpoints", "history", "journal", "changes")),
    *(f"{name} site" for name in ("maintain", "send", "plans", "tasks")),
    *(f"{name} site/alpha" for name in ("logs", "stats", "kubeconfig", "job-runs", "rollback --yes")),
    "run site/web true",
    *(f"{name} site file" for name in ("backup", "export", "bundle")),
    *("up site.yaml --yes", "apply site.yaml", "catalogue add site redis", "action site/alpha scale-workers-up"),
    *("read-only site on", "destroy site --yes", "abandon site --yes", "rotate site authorities", "move site home"),
    *("kubectl site/alpha version", "exec site/alpha true", "why site/alpha/node/kube-1", "tasks site 1"),
    *("compare site/alpha/a site/alpha/b", "incident site/alpha/default", "approve site 1 --yes"),
    *("restore server:site/snapshot --yes", "recover site/alpha --yes", "trash restore old", "trash empty --yes"),
    *("tokens create ada --role administrator", "tokens revoke ada", "init --cloud none -f -"),
]

WITHOUT_SERVER = {
    *("demo", "k9s", "completion", "schema", "help", "web", "catalogue", "catalogue show", "versions update"),
    *("backups", "compose", "import", "image", "logout", "server", "simulator"),
    # It needs a cloud before it asks the server.
    "orphans",
}


def command_names(group: click.Group, prefix: str = "") -> Iterator[str]:
    context = click.Context(group)
    for name in group.list_commands(context):
        yield f"{prefix}{name}"
        if isinstance(command := group.get_command(context, name), click.Group) and name not in ("server", "simulator"):
            yield from command_names(command, f"{name} ")


def test_every_command_is_tried() -> None:
    untried = {name for name in command_names(main) if not any(f"{line} ".startswith(f"{name} ") for line in LINES)}
    assert untried <= WITHOUT_SERVER


@pytest.mark.parametrize("page", [None, Answer(404, "<h1>Not Found</h1>")])
def test_every_command_fails_and_names_the_server(laptop: Home, stand_in: StandIn, page: Answer | None) -> None:
    stand_in.answer = lambda request: page
    Path("site.yaml").write_text(DOCUMENT)
    for line in LINES:
        output = gondolier(laptop, line, 1)
        assert output == "" if "--json" in line else f"failed: {stand_in.address.url}: " in output, line


def test_the_homes_own_environments_are_listed_before_the_failure_and_need_no_server(
    laptop: Home, stand_in: StandIn
) -> None:
    requests: list[str] = []
    stand_in.answer = requests.append
    Path("site.yaml").write_text(DOCUMENT)
    gondolier(laptop, "apply --local site.yaml")
    assert "there is no deployed cluster site/alpha" in gondolier(laptop, "why site/alpha/node/kube-1", 5)
    gondolier(laptop, "simulator stop")
    assert requests == []
    assert [status["environment"] for status in json.loads(gondolier(laptop, "environments --json", 1))] == ["site"]
    assert "site" in gondolier(laptop, "environments", 1)


def test_a_command_waits_longer_than_the_console(
    laptop: Home, stand_in: StandIn, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("core.remote.routing.lists._WAIT_SECONDS", 0)
    components = (ComponentStatus("alpha", "KubernetesCluster"),)
    site = asdict(EnvironmentStatus("site", "ready", "simulated", True, components, deployed=True))
    stand_in.answer = lambda request: as_json(200, [site] if request.endswith("/environments") else site)
    assert [status["environment"] for status in json.loads(gondolier(laptop, "environments --json"))] == ["site"]
    assert "did you mean `alpha`?" in gondolier(laptop, "why site/alpah/node/kube-1", 5)


async def test_an_action_is_checked_with_the_servers_present_guardrails_or_not_at_all(
    laptop: Home, stand_in: StandIn, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("core.remote.routing.lists._WAIT_SECONDS", 0)
    guardrails = {"rules": [{"actions": ["delete"], "deny": True}], "problem": "a mistake"}
    overview = {"environments": ["site"], "read_only": ["site"], "guardrails": guardrails}
    stand_in.answer = lambda request: as_json(200, overview)
    with Store(laptop.path) as store:
        store.environments.create("own")
        guards = (console := TeamBackend(store, for_console=True)).guards
        rails = await guards.guardrails_in(["site"])
        assert ([rule.clusters for rule in rails.rules], rails.problem) == ([("site",)], "a mistake")
        assert await guards.read_only_among(["site", "own"]) == {"site"}

        stand_in.answer = lambda request: None
        for check in (guards.guardrails_in, guards.read_only_among):
            with pytest.raises(Unreachable):
                await check(["site"])
            await check(["own"])
        assert (await guards.guardrails()).rules == rails.rules
        await console.close()


def test_a_request_that_was_never_sent_has_queued_nothing(laptop: Home, tmp_path: Path) -> None:
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        home = logged_in(tmp_path / "other", Server(f"https://127.0.0.1:{closed.getsockname()[1]}"))
        assert "queued" not in gondolier(home, "maintain site", 1)
