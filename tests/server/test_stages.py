"""A server's runs on a real terminal; the tests build on each other."""

from __future__ import annotations

import json

from tests.server.serving import Api, Server
from tests.simulator.home import Home
from tests.simulator.terminal import left_on_screen, on_terminal


def shown_by(home: Home, *arguments: str) -> str:
    return left_on_screen(on_terminal(home, *arguments, answers={}, size=(80, 24)))


def test_a_task_shows_its_stages_while_it_runs_and_afterwards(server: Server) -> None:
    home = server.user("ada", "operate")
    live = shown_by(home, "action", "lab/alpha", "scale-workers-up")
    task = str(max(task["id"] for task in home.json("tasks", "lab")))
    for left in (live, shown_by(home, "tasks", "lab", task)):
        assert left.startswith("scale-workers-up lab  succeeded"), left
        assert ("● nodes" in left, "finished in" in left, "scale-workers-up finished" in left) == (True, False, False)
        assert "\n● web/site: 0 of " in left, left
        assert "http://" in left.splitlines()[-1]
    assert shown_by(home, "tasks", "lab", task, "-v").count("finished in") == home.run("tasks", "lab", task).count(
        "finished in"
    )


def test_the_costs_of_a_task_are_in_its_json_and_in_the_history(server: Server) -> None:
    home = server.user("bea", "operate")
    (cost,) = json.loads(home.run("action", "lab/web", "recreate-pod", "--json").splitlines()[-1])["costs"]
    assert (cost["name"], cost["answers"], cost["requests"] > 0) == ("web/site", True, True)
    assert home.json("history", "lab", str(home.json("history", "lab")[0]["number"]))["costs"] == [cost]


def test_live_costs_come_under_a_name_that_earlier_clients_skip(admin: Api) -> None:
    task = admin("POST", "/environments/lab/components/alpha/actions/reboot")
    next(iter(admin.report(task)))
    events = list(admin.events("/environments/lab/live-run"))
    admin.ended(task)
    measured = [event for event in events if event.data and event.data["event"] == "CostsMeasured"]
    assert {(event.name, event.id) for event in measured} == {("costs", "")}


def test_a_token_that_may_not_view_gets_the_lines(server: Server) -> None:
    left = shown_by(server.user("robot", "operate", ["lab"], ["scale-pod-up"]), "action", "lab/web", "scale-pod-up")
    assert left.startswith("scale-pod-up started by"), left
    assert "warning" not in left


def test_a_destruction_ends_without_addresses(server: Server) -> None:
    left = shown_by(server.user("grace", "own"), "destroy", "lab", "--yes")
    assert "trash" in left.splitlines()[-1], left
