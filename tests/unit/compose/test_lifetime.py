"""A script is never restarted, a server is never awaited, and what gives no sign is not guessed."""

from __future__ import annotations

import shlex
from pathlib import Path

import pytest

from core.model.images.facts import ImageFacts
from tests.unit.compose.converting import Converted, Spec, converted, needs, port, write

IMAGES = {"example/app:1": ImageFacts(ports=("8000",), entrypoint=("/start",), command=("python", "app.py"))}


def verdict(result: Converted) -> str:
    is_job = any("jobs" in application for application in result.conversion.applications)
    return "undecided" if result.conversion.undecided else "once" if is_job else "stays"


def script(text: str) -> str:
    return f"sh -ec {shlex.quote(text)}"


@pytest.mark.parametrize(
    ("expected", "command"),
    [
        ("once", "pg_restore --clean -h db /dump"),
        ("once", "python manage.py loaddata shop"),
        ("once", "node dist/server/migrate.js"),
        ("once", script("echo 'starting; the server' >> /log 2>&1")),
        ("once", script("until pg_isready; do sleep 1; done\nPGUSER=a psql <<SQL\nstart transaction;\nSQL\n")),
        ("once", script("while true; do curl web && break; done; rails db:seed")),
        ("once", script("for f in /a/*; do cp $f /b; done")),
        ("once", script("./prepare && cp -r /a /b")),
        ("undecided", script("./run | tee /log || echo failed")),
        ("undecided", script("./run; sleep 5")),
        ("stays", ""),
        ("stays", "celery -A shop worker --queue=init"),
        ("stays", "python worker.py"),
        ("stays", "--verbose"),
        ("stays", "sleep infinity"),
        ("stays", script("python manage.py migrate && gunicorn shop | tee /log")),
        ("stays", script("while true; do pg_dump > /a; sleep 60; done")),
        ("stays", script("rails db:seed && tail -f /dev/null")),
        ("undecided", "python run.py"),
        ("undecided", "/run.sh"),
        ("undecided", script("./migrate && ./run")),
        ("undecided", script("echo 'open")),
    ],
)
def test_without_restart_the_command_tells(expected: str, command: str) -> None:
    spec = {"command": shlex.split(command)}
    assert verdict(converted({"thing": spec}, images=IMAGES)) == expected
    assert verdict(converted({"thing": spec | {"restart": "always"}}, images=IMAGES)) == "stays"
    decided = "once" if expected == "undecided" else expected
    assert verdict(converted({"thing": spec | {"restart": "no"}}, images=IMAGES)) == decided


@pytest.mark.parametrize(
    ("key", "spec", "expected"),
    [
        ("thing", {"ports": [port(80, "80")]}, "stays"),
        ("thing", {"healthcheck": {"test": ["CMD", "true"]}}, "stays"),
        ("thing", {"deploy": {"restart_policy": {"condition": "any"}}}, "stays"),
        ("thing", {"restart": "on-failure"}, "undecided"),
        ("thing", {"image": "redis:7", "command": ["redis-server"]}, "stays"),
        ("mail-worker", {}, "stays"),
        ("named", {}, "stays"),
        ("api-setup", {}, "once"),
        ("setup", {"command": ["npm", "start"]}, "undecided"),
    ],
)
def test_else_its_name_or_use_does(key: str, spec: Spec, expected: str) -> None:
    client = {"image": "client", "environment": {"URL": "http://named:80"}}
    assert verdict(converted({key: {"command": ["python", "run.py"]} | spec, "client": client})) == expected


@pytest.mark.parametrize(
    ("lines", "expected"),
    [
        ('CMD ["python", "seed.py"]', "once"),
        ("CMD python run.py", "undecided"),
        ("EXPOSE 80\nCMD python run.py", "stays"),
    ],
)
def test_a_build_has_the_command_of_its_dockerfile(tmp_path: Path, lines: str, expected: str) -> None:
    write(tmp_path, {"Dockerfile": f"FROM python\n{lines}"})
    assert verdict(converted({"thing": {"build": {"context": str(tmp_path)}}}, tmp_path)) == expected


@pytest.mark.parametrize("docker", [False, True])
@pytest.mark.parametrize("order", [needs("db"), {}])
def test_a_client_in_the_databases_image_is_a_job_of_its_own(order: Spec, docker: bool) -> None:
    command = ["pg_restore", "--clean", "/dump"]
    services: dict[str, Spec] = {
        "db": {"image": "postgres:17"},
        "rows": {"image": "postgres:17", "command": command, "depends_on": order},
    }
    result = converted(services, docker=docker)
    assert result["rows"]["jobs"] == [{"name": "rows", "command": command, "before_version": True}]
    assert (result["rows"]["command"][0], "ports" in result["rows"], "jobs" in result["db"]) == ("sh", False, False)


def test_a_job_keeps_the_entry_point_of_its_image() -> None:
    (job,) = converted({"migrate": {"command": ["-path", "/a", "up"]}}, images=IMAGES)["migrate"]["jobs"]
    assert (job["entrypoint"], job["command"]) == (["/start"], ["-path", "/a", "up"])
