"""WordPress and MariaDB from a Compose file on one machine: a post survives their upgrades and roll-backs.

The tests are one story: each finds the machine as the one before left it.
"""

from __future__ import annotations

import json
import re
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from http.client import HTTPException
from pathlib import Path

import pytest

from tests.kubernetes.authority import Authority, authority_running
from tests.kubernetes.inventory_machines import machines
from tests.kubernetes.lab import Lab, Wire, registry_running
from tests.kubernetes.probes import curl
from tests.kubernetes.wordpress import Blog
from tests.mirror import images, store
from tests.unit.compose.converting import require_compose

pytestmark = [pytest.mark.long, pytest.mark.timeout(1800)]

WIRE = Wire("blog-registry", "blogreg0", "blogreg1", "10.78.74.1", "10.78.74.2")
OWNER, SUBNET, MEMORY, HOST = "blogger", "10.174.0.0/24", "3G", "blog.example.test"
PASSWORD, OLD, NEW = "c0rrect-h0rse", "trixie", "trixie-security"

COMPOSE = """\
services:
  db:
    image: mariadb:trixie
    restart: always
    environment:
      MARIADB_ROOT_PASSWORD: root-${DB_PASSWORD}
      MARIADB_DATABASE: wordpress
      MARIADB_USER: wordpress
      MARIADB_PASSWORD: ${DB_PASSWORD}
    healthcheck:
      test: [CMD, mariadb, -h, 127.0.0.1, -uwordpress, "-p${DB_PASSWORD}", -e, SELECT 1]
      interval: 5s
    volumes: ["db_data:/var/lib/mysql"]
  wordpress:
    image: wordpress:trixie
    restart: always
    depends_on: {db: {condition: service_healthy}}
    ports: ["8080:80"]
    environment:
      WORDPRESS_DB_HOST: db
      WORDPRESS_DB_NAME: wordpress
      WORDPRESS_DB_USER: wordpress
      WORDPRESS_DB_PASSWORD: ${DB_PASSWORD}
    volumes: ["./uploads:/var/lib/wordpress/wp-content/uploads"]
volumes:
  db_data:
"""


@dataclass(frozen=True)
class Site:
    """Environment `site` on its only machine."""

    lab: Lab
    address: str
    authority: Authority

    @property
    def file(self) -> Path:
        return self.lab.home / "site.yaml"

    @property
    def blog(self) -> Blog:
        (root := self.lab.home / "root.crt").write_text(self.authority.root)
        return Blog(f"https://{HOST}", ("--cacert", str(root), "--resolve", f"{HOST}:443:{self.address}"))

    def init(self, key_file: str) -> str:
        (compose := self.lab.home / "compose.yaml").write_text(COMPOSE)
        (self.lab.home / ".env").write_text(f"DB_PASSWORD={PASSWORD}\n")
        login = f"root@{self.address}", "--key-file", key_file, "--accept-new-host-keys"
        fields = {"version": store.kubernetes(), "registry.mirror": self.lab.registry, **self.authority.fields}
        settings = (f"--set={name}={json.dumps(value)}" for name, value in fields.items())
        web = f"--compose={compose}", f"--domain={HOST}", "--acme=a@example.test"
        return self.lab.run("init", *login, *web, "-f", str(self.file), *settings)

    def up(self, code: int = 0, **tags: str) -> str:
        """Deploy the file, after giving these images other tags in it."""
        for image, tag in tags.items():
            self.file.write_text(re.sub(rf"\b{image}:[\w-]+", f"{image}:{tag}", self.file.read_text()))
        print(report := self.lab.run("up", str(self.file), "--yes", code=code))
        return report

    def tags(self) -> dict[str, str]:
        """Those of the images that run, by pod."""
        (file := self.lab.home / "kubeconfig").write_text(self.lab.run("kubeconfig", "site/alpha"))
        pods = json.loads(self.lab.kubectl(file, "get", "pods", "-o", "json"))["items"]
        running = (pod for pod in pods if not pod["metadata"].get("deletionTimestamp"))
        return {
            pod["metadata"]["labels"]["id"]: pod["spec"]["containers"][0]["image"].partition("@")[0].rpartition(":")[2]
            for pod in running
        }


@contextmanager
def visitors(site: Site) -> Iterator[list[str]]:
    """Ask for the front page five times a second; yields the failures. Every page that comes must have the post."""
    done, pages, failures = threading.Event(), list[bool](), list[str]()

    def visit() -> None:
        while not done.wait(0.2):
            try:
                pages.append("Before the upgrade" in site.authority.fetch(HOST, site.address))
            except (OSError, HTTPException) as error:
                failures.append(repr(error))

    (visitor := threading.Thread(target=visit)).start()
    try:
        yield failures
    finally:
        done.set()
        visitor.join()
    print(f"{len(pages)} pages, {len(failures)} failures: {sorted(set(failures))}")
    assert set(pages) == {True}


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Site]:
    require_compose()
    folder = tmp_path_factory.mktemp(OWNER)
    with (
        registry_running(WIRE, (*images.USUAL, *images.BLOG)) as registry,
        authority_running(Authority(folder / "pebble", wire=WIRE)) as authority,
        machines(OWNER, folder, SUBNET, ("only",), MEMORY) as entries,
    ):
        (lab := Lab(tmp_path_factory.mktemp("home"), registry)).configure()
        site = Site(lab, str(entries["only"]["address"]), authority)
        authority.point(HOST, site.address)
        assert "left out" not in site.init(str(entries["only"]["key_file"]))
        yield site


def test_the_compose_file_ends_in_https_with_a_private_database(site: Site) -> None:
    report = site.up()
    assert f"https://{HOST}" in report
    assert PASSWORD not in report + site.file.read_text()
    site.blog.install()
    site.blog.post("Before the upgrade")
    assert "Before the upgrade" in site.blog.titles()
    assert "public" not in {row["scope"] for row in site.lab.json("endpoints", "site") if row["component"] == "db"}
    assert not curl("--max-time", "3", f"http://{site.address}:8080/"), "the domain takes the number's place"
    assert site.lab.plan("site") == []


def test_the_post_survives_an_upgrade_of_both(site: Site) -> None:
    before = site.blog.version()
    with visitors(site):
        site.up(wordpress=NEW, mariadb=NEW)
    print(f"WordPress {before} is now {site.blog.version()}")
    assert site.tags() == {"db": NEW, "wordpress": NEW}
    site.blog.post("After the upgrade")
    assert {"Before the upgrade", "After the upgrade"} <= site.blog.titles()


def test_a_mistyped_tag_of_the_database_costs_no_request(site: Site) -> None:
    with visitors(site) as failures:
        assert "mariadb:trixy" in site.up(code=1, mariadb="trixy")
        site.up(mariadb=NEW)
    assert failures == []


def test_wordpress_goes_back_and_keeps_every_post(site: Site) -> None:
    with visitors(site):
        print(site.lab.run("rollback", "site/wordpress", "--yes", "--keep-data"))
    assert site.tags() == {"db": NEW, "wordpress": OLD}
    assert {"Before the upgrade", "After the upgrade"} <= site.blog.titles()


def test_the_database_goes_back_with_its_data_only_as_a_named_loss(site: Site) -> None:
    assert "writes since" in site.lab.run("rollback", "site/db", "--yes", code=4)
    assert "After the upgrade" in site.blog.titles()
    with visitors(site):
        print(site.lab.run("rollback", "site/db", "--yes", "--accept-loss", "alpha/default/db-data"))
    assert site.tags() == {"db": OLD, "wordpress": OLD}
    assert site.blog.titles() & {"Before the upgrade", "After the upgrade"} == {"Before the upgrade"}
