"""A database from the catalogue is internal, unless its scope says otherwise."""

from __future__ import annotations

from pathlib import Path

from tests.simulator.home import home_at

BOX = "environment: lab\nprovider: {kind: simulated}\ncomponents: [{kind: DockerStandaloneHost, name: box}]\n"
ADD = ("catalogue", "add", "lab", "--host", "box")


def test_only_a_choice_publishes_a_database(tmp_path: Path) -> None:
    with home_at(tmp_path) as home:
        home.apply(BOX)
        home.run(*ADD, "postgresql")
        home.run(*ADD, "redis", "--set", "scope=public")
        assert {opening["what"] for step in home.json("plan", "lab") for opening in step["opens"]} == {"box/redis"}
        home.run("deploy", "lab")
        home.apply(BOX.replace("name: box", "name: box, applications: [{name: redis, catalogue: redis}]"))
        assert "> closes box/redis at 6379/TCP to everybody" in home.run("plan", "lab")
