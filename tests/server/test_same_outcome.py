"""Every command that changes something has the same outcome in a script, at a terminal and through a server."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from dataclasses import dataclass
from functools import partial
from pathlib import Path

import pytest

from core.store.store import Store
from tests.consent import printed_options
from tests.server.commands import PASSPHRASE, TEAM_COMMANDS, answer, gondolier
from tests.server.serving import serving
from tests.simulator.applications.documents import CLUSTER, document, host, pod
from tests.simulator.home import Home
from tests.simulator.lab import deployed
from tests.simulator.terminal import on_terminal
from tests.simulator.volumes.one_volume import shell, with_claim, with_lab
from tests.unit.cli.walking import COMMANDS

ALPHA = CLUSTER | {"gateways": {"count": 0}, "network": "flannel"}
DB, STORE = pod("db", with_claim("main", "ledger")), with_claim("store", "stock")
DOCUMENTS = {
    "whole.yaml": document(ALPHA, DB, host(STORE)),
    "cut.yaml": document(ALPHA, DB),
    "newer.yaml": document(ALPHA, DB, host(STORE | {"image": "nginx:1.30"})),
}


@dataclass(frozen=True)
class Command:
    """Its exit code, the losses that its refusal names, and the number of runs that it records."""

    line: str
    status: int = 0
    losses: tuple[str, ...] = ()
    runs: int = 0


HISTORY = (
    Command("catalogue add lab postgresql --cluster alpha"),
    Command("apply cut.yaml"),
    Command("deploy lab", 4, ("box",)),
    Command("up --yes cut.yaml", 4, ("box",)),
    Command("up --yes newer.yaml", runs=1),
    Command("rollback lab/box/store --yes", 4, ("box/stock",)),
    Command("rollback lab/box/store --yes --accept-loss box/stock", runs=1),
    Command("action lab/box restart-containers", runs=1),
    Command("maintain lab"),
    Command("rotate lab encryption-key", runs=1),
    Command("backup lab saved"),
    Command("export lab exported"),
    Command("restore saved --yes", 4, ("alpha", "box/stock")),
    Command("restore saved --yes --volume stock", 4, ("box/stock",)),
    Command("restore saved --yes --volume stock --accept-loss box/stock", runs=1),
    Command("recover lab/alpha --yes", 4),
    Command("read-only lab on"),
    Command("deploy lab", 4),
    Command("read-only lab off"),
    Command("up --yes cut.yaml --accept-loss box", runs=1),
    Command("destroy lab", 4),
    Command("abandon lab --yes", runs=-7),
    Command("trash empty", 4),
    Command("trash restore {trashed}", runs=7),
    Command("import exported", 4),
    Command("destroy lab --yes", runs=-7),
    Command("trash empty --yes"),
)

UNWALKED = {
    "they only read": """schema help completion drafts catalogue plan environments status history journal endpoints logs
        stats job-runs kubeconfig why changes compare incident versions backups trash""",
    "they only write files of this computer": "init compose k9s bundle image demo",
    "they run the user's own command": "run kubectl exec",
    "it needs a cloud, and deletes only with --delete": "orphans",
}

Run = Callable[[str, int], str]


@dataclass(frozen=True)
class Front:
    """The way to `run` a command in the `user`'s home, and the home that has the environment."""

    run: Run
    user: Home
    owner: Home

    def runs(self) -> int:
        with Store(self.owner.path) as store:
            return len(store.deployments.list("lab"))


def at_terminal(home: Home, line: str, status: int) -> str:
    """Whatever is asked gets a wrong answer."""
    return on_terminal(home, *line.split(), answers={"": "no\n"}, status=status)


@pytest.fixture(params=["script", "terminal", "server", "terminal and server"])
def front(request: pytest.FixtureRequest, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Front]:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("GONDOLIER_PASSPHRASE", PASSPHRASE)
    for name, text in DOCUMENTS.items():
        Path(name).write_text(text)
    run = at_terminal if "terminal" in request.param else gondolier
    if "server" in request.param:
        with serving(tmp_path, DOCUMENTS["whole.yaml"]) as server:
            user = server.user("ada")
            yield Front(partial(run, user), user, server.home)
    else:
        with deployed((home := Home(tmp_path / "home")).path, DOCUMENTS["whole.yaml"]):
            yield Front(partial(run, home), home, home)


@pytest.mark.timeout(900)
def test_only_the_words_of_a_command_decide(front: Front) -> None:
    with_lab(front.owner.path, partial(shell, place="box/store", script="echo rows > /data/f"))
    for command in HISTORY:
        before, trashed = front.runs(), answer(front.user, "trash")[0]["id"] if "{" in command.line else ""
        output = front.run(command.line.format(trashed=trashed), command.status)
        outcome = tuple(printed_options(output)[1::2]), front.runs() - before
        assert outcome == (command.losses, command.runs), f"{command.line}:\n{output}"
        if command.line.startswith("catalogue"):
            assert not any(step["opens"] for step in answer(front.user, "plan lab"))
    (backup,) = answer(front.user, "backups saved")
    assert backup["volumes"] == 2


def test_every_command_is_walked_or_changes_nothing() -> None:
    walked = {
        max((words for words in COMMANDS if f"{each.line} ".startswith(f"{words} ")), key=len) for each in HISTORY
    }
    others = {"catalogue show", "versions update", "server run", *(words for words in COMMANDS if "simulator" in words)}
    assert walked == COMMANDS.keys() - TEAM_COMMANDS - others - {*" ".join(UNWALKED.values()).split()}
