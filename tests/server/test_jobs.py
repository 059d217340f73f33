"""Jobs and commands through a server, by role."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from core.api.jobs import JobRequest
from core.support.errors import Refusal
from tests.server.serving import Server, backend_of, serving
from tests.simulator.applications.job_cases import PLACES, at_terminal, job, migration, piped, runs, shop

everywhere = pytest.mark.parametrize("place", PLACES)


@pytest.fixture(scope="module")
def server(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Server]:
    with serving(tmp_path_factory.mktemp("server"), shop("1", migration(), job("mail", "echo sent"))) as running:
        yield running


@everywhere
def test_a_viewer_reads_the_history_and_starts_nothing(server: Server, place: str) -> None:
    vera = server.user(f"vera-{place[4:]}", "view")
    [run] = runs(vera, place, "migrate")
    assert [run] == runs(server.home, place, "migrate")
    assert vera.run("job-runs", place, "--log", run["name"]) == "applying 1\n"
    assert "role operate" in vera.run("run", place, "--job", "mail", status=4)


@everywhere
async def test_an_operator_runs_only_declared_jobs(server: Server, place: str) -> None:
    otto = server.user(f"otto-{place[4:]}", "operate")
    assert otto.run("run", place, "--job", "mail") == "sent\n"
    assert "role change" in otto.run("run", place, "env", status=4)
    async with backend_of(otto) as backend:
        with pytest.raises(Refusal, match="either a job or a command"):
            await backend.applications.run("lab", place[4:], JobRequest("mail", ("env",))).__aenter__()
    assert runs(otto, place, "run") == []


@everywhere
def test_a_command_has_input_a_terminal_and_an_entry_in_the_journal(server: Server, place: str) -> None:
    ada = server.user(name := f"ada-{place[4:]}", "change")
    ended = piped(ada.environ, "to the end\n", "run", place, "cat")
    assert (ended.returncode, ended.stdout) == (0, "to the end\n"), ended.stderr
    status, shown = at_terminal(ada.environ, "cat /etc/shop/motd\rexit 5\r", "run", place, "sh")
    assert (status, "welcome to 1" in shown) == (5, True), shown
    ada.run("run", place, "--", "true", "--password", "hunter2-hunter2")
    journal = ada.run("journal", "lab")
    assert (f"{place}/site: cat" in journal, name in journal, "hunter2" in journal) == (True, True, False)


@everywhere
def test_errors_keep_their_text_and_exit_code(server: Server, place: str) -> None:
    eve = server.user(f"eve-{place[4:]}", "change")
    assert "did you mean `mail`?" in eve.run("run", place, "--job", "mails", status=5)
    assert "timed out" in eve.run("run", place, "--timeout", "1s", "sleep", "1d", status=1)


def test_a_permission_for_one_component_and_a_guardrail_hold(server: Server) -> None:
    robot = server.user("robot", "change", ["lab/web"], ["run"])
    assert robot.run("run", "lab/web", "echo", "here") == "here\n"
    assert "not allowed" in robot.run("run", "lab/box", "true", status=4)
    hedy = server.user("hedy", "change")
    Path(hedy.environ["GONDOLIER_CONFIG"]).write_text('[[guardrails]]\nactions = ["shell"]\ndeny = true\n')
    assert "guardrails[1] of the settings refuses" in hedy.run("run", "lab/web", "true", status=4)
