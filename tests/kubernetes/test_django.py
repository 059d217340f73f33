"""Django with PostgreSQL, in pods and on a Docker host, goes through good and bad versions under steady requests.

The tests are one story for each of the two: each finds the machine as the one before left it.
"""

from __future__ import annotations

import json
import time
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from itertools import pairwise
from typing import Any
from urllib.request import urlopen

import pytest

from tests.kubernetes.applications import pod
from tests.kubernetes.lab import Lab, Wire, public_url, registry_running
from tests.kubernetes.probes import eventually
from tests.kubernetes.steady_requests import Requests
from tests.mirror import store
from tests.simulator.applications.job_cases import at_terminal, piped

pytestmark = [pytest.mark.long, pytest.mark.timeout(1200)]

WIRE = Wire("django-registry", "djangoreg0", "djangoreg1", "10.78.81.1", "10.78.81.2")
NAME, SUBNET = "django", "10.181.0.0/24"
IMAGES = ("pause", "coredns", "local-path", "busybox", "django", "postgres-trixie")
FIRST, SECOND = "django:4.2", "django:4.2-next"

MIGRATION = """\
from django.db import migrations
class Migration(migrations.Migration):
    dependencies = {dependencies}
    operations = [migrations.RunSQL({sql!r})]
"""
GOOD = "CREATE TABLE done (step int)"
FAILING = "ALTER TABLE auth_user DROP COLUMN no_such_column"
LATE_CRASH: dict[str, Any] = {"command": ["sh", "-c", "gunicorn shop.wsgi & sleep 10; echo out of luck; exit 1"]}


def slow(step: int) -> str:
    """A migration that leaves a row each time that it runs, and fails if it ever runs beside itself."""
    alone = "DO $$ BEGIN ASSERT pg_try_advisory_lock(81), 'twice at once'; END $$"
    return f"{alone}; INSERT INTO done VALUES ({step}); SELECT pg_sleep(15)"


@dataclass(frozen=True)
class Site:
    """The environment on its only machine; `place` is that of the application."""

    lab: Lab
    place: str

    @property
    def is_cluster(self) -> bool:
        return self.place == f"{NAME}/shop"

    def write(self, version: str, *migrations: str, image: str = SECOND, **fields: Any) -> str:
        """Write the document of a version with these migrations, beside Django's own, and return its path."""
        where = {"component": "db"} if self.is_cluster else {}
        env = {
            "VERSION": version,
            "DATABASE": {"kind": "connection", "application": "db", "port": 5432, "part": "host:port"} | where,
            "PASSWORD": {"kind": "shared", "application": "db", "variable": "POSTGRES_PASSWORD"} | where,
        }
        jobs = [
            {"name": "migrate", "command": ["django-admin", "migrate"], "before_version": True, "timeout": 120},
            {"name": "sessions", "command": ["django-admin", "clearsessions"], "schedule": "* * * * *"},
        ]
        shop = {"name": "shop", "image": image, "env": env, "files": _files(migrations), "jobs": jobs}
        shop |= {"ports": [{"port": 8000, "scope": "public"}], "probe": {"kind": "http", "port": 8000, "period": 2}}
        provider = {"kind": "nspawn", "subnet": SUBNET}
        document = {"environment": NAME, "provider": provider, "components": self._components(shop | fields)}
        (file := self.lab.home / "site.yaml").write_text(json.dumps(document))
        return str(file)

    def _components(self, shop: dict[str, Any]) -> list[dict[str, Any]]:
        database: dict[str, Any] = {"name": "db", "image": "postgres:17-trixie"}
        database["env"] = {"POSTGRES_PASSWORD": {"kind": "generated"}}
        database |= {"ports": [{"port": 5432}], "probe": {"kind": "tcp", "port": 5432, "period": 2}}
        database["volumes"] = {"/var/lib/postgresql": {"kind": "claim", "claim": "db", "size": "1Gi"}}
        registry = {"registry": {"mirror": self.lab.registry}}
        if not self.is_cluster:
            return [{"kind": "DockerStandaloneHost", "name": "box", "applications": [database, shop]} | registry]
        cluster = {"kind": "KubernetesCluster", "name": "alpha", "version": store.kubernetes(), "network": "flannel"}
        alone = {"workers": {"count": 0}, "gateways": {"count": 0}, "addons": {"metrics": False}}
        return [cluster | alone | registry, pod("db", database), pod("shop", shop, replicas=2)]

    def up(self, file: str, code: int = 0) -> str:
        print(report := self.lab.run("up", file, "--yes", code=code))
        return report

    @property
    def url(self) -> str:
        return public_url(self.lab.json("endpoints", NAME))

    def page(self) -> dict[str, Any]:
        """The version, its users and the rows of `done`, as a visitor gets them."""
        with urlopen(self.url, timeout=10) as answer:
            return dict(json.load(answer))

    def runs(self, job: str) -> list[dict[str, Any]]:
        return [run for run in self.lab.json("job-runs", self.place) if run["job"] == job]

    def health(self) -> str:
        return str(self.lab.json("status", NAME)["health"])

    @contextmanager
    def visited(self, *, crashes: int = 0) -> Iterator[None]:
        """No request fails, but one that a replica has accepted when it `crashes`: no proxy may repeat it."""
        (requests := Requests(self.url)).start()
        try:
            yield
            time.sleep(2)
        finally:
            requests.finish()
        assert requests.numbers and len(requests.failures) <= crashes
        assert not (crashes and any("refused" in text or "timed out" in text for text in requests.failures))


def _files(migrations: tuple[str, ...]) -> dict[str, str]:
    return {
        f"/srv/shop/migrations/step{number}.py": MIGRATION.format(
            dependencies=[("shop", f"step{number - 1}") if number else ("auth", "0001_initial")], sql=sql
        )
        for number, sql in enumerate(migrations)
    }


@pytest.fixture(scope="module", params=["shop", "box/shop"], ids=["pods", "docker"])
def site(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Site]:
    with registry_running(WIRE, IMAGES) as registry:
        (lab := Lab(tmp_path_factory.mktemp("home"), registry)).configure()
        try:
            yield Site(lab, f"{NAME}/{request.param}")
        finally:
            lab.run("destroy", NAME, "--yes", code=None)


def test_the_first_version_finds_its_tables(site: Site) -> None:
    assert "Applying sessions.0001_initial... OK" in site.up(site.write("1", image=FIRST))
    assert site.page() == {"version": "1", "users": [], "done": []}
    assert site.lab.plan(NAME) == []


def test_commands_have_the_variables_input_and_a_terminal(site: Site) -> None:
    words = ("run", site.place, "--", "django-admin")
    site.lab.run(*words, "createsuperuser", "--noinput", "--username=ada", "--email=ada@example.org")
    assert site.page()["users"] == ["ada"]
    ended = piped(site.lab.environment, "print(6 * 7); raise SystemExit(3)", *words, "shell", "-c", "exec(input())")
    assert (ended.returncode, ended.stdout) == (3, "42\n"), ended.stderr
    status, shown = at_terminal(site.lab.environment, "tty; echo v$VERSION; exit 5\r", "run", site.place, "sh")
    assert (status, "/dev/pts/" in shown, "v1" in shown) == (5, True, True), shown
    assert "no-such-program" in site.lab.run("run", site.place, "no-such-program", code=1)
    assert "timed out" in site.lab.run("run", site.place, "--timeout=5s", "sleep", "600", code=1)


def test_a_good_version(site: Site) -> None:
    with site.visited():
        assert "Applying shop.step0... OK" in site.up(site.write("2", GOOD))
    assert site.page() == {"version": "2", "users": ["ada"], "done": []}


def test_a_failing_migration(site: Site) -> None:
    with site.visited():
        assert '"no_such_column" of relation "auth_user" does not exist' in site.up(site.write("3", GOOD, FAILING), 1)
        assert (site.page()["version"], site.health()) == ("2", "degraded")
        site.up(site.write("2", GOOD))
    assert [run["state"] for run in site.runs("migrate")] == ["succeeded", "succeeded", "failed"]
    eventually(lambda: site.health() == "well", "it is well again", 120)


def test_a_late_crash(site: Site) -> None:
    with site.visited(crashes=2 if site.is_cluster else 0):
        assert "out of luck" in site.up(site.write("4", GOOD, **LATE_CRASH), 1)
    assert site.page()["version"] == "2"


def test_a_missing_image(site: Site) -> None:
    with site.visited():
        assert "django:42" in site.up(site.write("5", GOOD, image="django:42"), 1)
    assert site.page()["version"] == "2"


def test_a_deployment_that_is_killed_during_its_migration(site: Site) -> None:
    file, before = site.write("6", GOOD, slow(1)), {run["name"] for run in site.runs("migrate")}
    with site.visited():
        site.lab.kill_when(("up", file, "--yes"), "job migrate of shop started")
        site.up(file)
    assert [run["state"] for run in site.runs("migrate") if run["name"] not in before] == ["succeeded"]
    assert site.page() == {"version": "6", "users": ["ada"], "done": [1]}


def test_another_version_after_a_killed_deployment(site: Site) -> None:
    with site.visited():
        site.lab.kill_when(("up", site.write("7", GOOD, slow(1), slow(2)), "--yes"), "job migrate of shop started")
        site.up(site.write("8", GOOD, slow(1), slow(2), slow(3)))
    assert site.page() == {"version": "8", "users": ["ada"], "done": [1, 2, 3]}


def test_a_deployment_that_is_killed_while_it_watches(site: Site) -> None:
    """On a Docker host, also while a second container answers for the application's own."""
    file = site.write("9", GOOD, slow(1), slow(2), slow(3))
    moments = ["and is watched for", *(() if site.is_cluster else ("has the clients", "container shop stopped"))]
    with site.visited():
        for moment in moments:
            site.lab.kill_when(("up", file, "--yes"), moment)
        site.up(file)
    assert site.page()["version"] == "9"
    assert site.lab.plan(NAME) == []


def test_the_scheduled_job_has_run_by_itself_and_never_twice_at_once(site: Site) -> None:
    runs = [run for run in site.runs("sessions") if run["ended"]]
    assert 2 <= len(runs) <= 6
    assert {(run["cause"], run["state"]) for run in runs} == {("schedule", "succeeded")}
    assert all(earlier["ended"] <= later["started"] for earlier, later in pairwise(runs))
    eventually(lambda: site.health() == "well", "it is well", 120)
