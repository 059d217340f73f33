"""The server, a task's process or both are killed while a command follows the run, at seeded moments."""

from __future__ import annotations

import json
import random
from contextlib import suppress

import psutil
import pytest

from tests.seed import SEED
from tests.server.serving import LAB, Api, Server, until
from tests.simulator.forking import PATIENCE

_LINES = 12
"""Fewer than a scaling reports."""

pytestmark = pytest.mark.timeout(600)


def kill(server: Server, victims: str) -> None:
    if "server" in victims:
        server.stop(kill=True)
    for process in server.task_processes() if "task" in victims else ():
        with suppress(psutil.NoSuchProcess):
            process.kill()
    if "server" in victims:
        server.start()


def scale_and_kill(server: Server, admin: Api, victims: str, lines: int) -> None:
    """With no lines, the kill comes as soon as the task is queued."""
    workers, tasks = admin("GET", LAB)["components"][0]["workers"], len(admin("GET", f"{LAB}/tasks"))
    action, wanted = ("scale-workers-up", 2) if workers == 1 else ("scale-workers-down", 1)
    with server.user("ada", "operate").start("action", "lab/alpha", action, "--json") as command:
        assert command.stdout is not None
        until(lambda: len(admin("GET", f"{LAB}/tasks")) > tasks)
        before = [command.stdout.readline() for _ in range(lines)]
        kill(server, victims)
        *shown, end = map(json.loads, filter(None, (*before, *command.stdout)))
        assert (command.wait(PATIENCE), end["state"]) == (0, "succeeded"), end
    task, *earlier = admin("GET", f"{LAB}/tasks")
    *reported, _ = admin.report(task)
    assert [line["text"] for line in shown] == [line.data["text"] for line in reported] and len(earlier) == tasks
    alpha = admin("GET", f"{LAB}/status")["components"][0]
    assert (alpha["workers"], len(alpha["nodes"])) == (wanted, wanted + 2)
    assert admin("POST", f"{LAB}/plans", {})["steps"] == []


def test_a_run_survives_the_server_and_its_own_process(server: Server, admin: Api) -> None:
    scale_and_kill(server, admin, "server and task", 3)


@pytest.mark.long
@pytest.mark.parametrize("attempt", range(4))
@pytest.mark.parametrize("victims", ["server", "task", "server and task"])
def test_at_any_moment(server: Server, admin: Api, victims: str, attempt: int) -> None:
    scale_and_kill(server, admin, victims, attempt and random.Random(f"{SEED} {victims} {attempt}").randint(1, _LINES))
