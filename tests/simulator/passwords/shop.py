"""A database with a client that has its password inside a URL, declared alike in pods and on a Docker host."""

from __future__ import annotations

from dataclasses import dataclass, field, replace
from functools import partial
from pathlib import Path
from typing import Any
from urllib.parse import quote, unquote, urlsplit

from core.simulator.kubernetes.kubelet.databases import ACCOUNTS, accepts
from tests.simulator.applications.documents import CLUSTER, Part, application, document, host, pod, port
from tests.simulator.lab import Lab
from tests.simulator.volumes.one_volume import run, shell, with_lab

ONE_MACHINE = CLUSTER | {"network": "flannel", "workers": {"count": 0}, "gateways": {"count": 0}}
ONE_MACHINE |= {"addons": {"metrics": False}}
FIRST, SECOND, THIRD = "first-Zq81x", "it's a \\ $ecret/ü@2", "third-Kk40p"
PLACES = (("db", "web"), ("box/db", "box/web"))


@dataclass(frozen=True)
class Engine:
    image: str
    port: int
    directory: str
    variable: str
    user: str
    env: Part = field(default_factory=dict)


POSTGRES = Engine("postgres:17", 5432, "/var/lib/postgresql/data", "POSTGRES_PASSWORD", "postgres")
MARIADB = Engine("mariadb:11.4", 3306, "/var/lib/mysql", "MARIADB_ROOT_PASSWORD", "root")
MYSQL = Engine(
    "mysql:8.4",
    3306,
    "/var/lib/mysql",
    "MYSQL_PASSWORD",
    "shop",
    {"MYSQL_USER": "shop", "MYSQL_RANDOM_ROOT_PASSWORD": "1"},
)
MONGO = Engine("mongo:8", 27017, "/data", "MONGO_INITDB_ROOT_PASSWORD", "root")


@dataclass(frozen=True)
class Shop:
    """`db` and `web` are fields that replace those of the two applications."""

    home: Path
    engine: Engine
    environment: str = "lab"
    claim: str = "rows"
    db: Part = field(default_factory=dict)
    web: Part = field(default_factory=dict)

    def but(self, **fields: Any) -> Shop:
        return replace(self, **fields)

    def secret(self, name: str) -> Path:
        return self.home / f"{self.environment}.{name}"

    def set_password(self, password: str, *, in_url: bool = True) -> None:
        self.secret("password").write_text(f"{password}\n")
        if in_url:
            self.secret("url").write_text(f"sql://{self.engine.user}:{quote(password, safe='')}@db/shop\n")

    def text(self) -> str:
        engine, url = self.engine, {"file": str(self.secret("url"))}
        env = engine.env | {engine.variable: {"kind": "secret", "file": str(self.secret("password"))}}
        volumes = {engine.directory: {"kind": "claim", "claim": self.claim, "size": "1Gi"}}
        db = application("db", port(engine.port, "internal"), image=engine.image, env=env, volumes=volumes, watch=0)
        files = {"/etc/url": {"secret": url}, "/etc/motto": "open"}
        web = application("web", port(80, "internal"), env={"URL": url | {"kind": "secret"}}, files=files, watch=0)
        db, web = db | self.db, web | self.web
        parts = (ONE_MACHINE, pod(web["name"], web), pod(db["name"], db), host(web, db))
        return document(*parts, environment=self.environment)

    def up(self, *accepted: str, code: int = 0) -> str:
        self.secret("yaml").write_text(self.text())
        options = (word for name in accepted for word in ("--accept-loss", name))
        return run(self.home, "up", "--yes", self.secret("yaml"), *options, code=code)

    def see(self, place: str, script: str) -> list[str]:
        return with_lab(self.home, partial(shell, place=place, script=script), self.environment)

    def logins(self) -> list[str]:
        """For each place, the password with which its running client logs in, or else why it cannot."""
        return [self._login(*places) for places in PLACES]

    def _login(self, db: str, web: str) -> str:
        variable, file, motto = self.see(web, "printenv URL; cat /etc/url /etc/motto")
        assert (variable, motto) == (file, "open")
        name = db.replace("db", self.db.get("name", "db"))
        accounts = " ".join(self.see(name, f"cat {self.engine.directory}/{ACCOUNTS}"))
        password = unquote(urlsplit(variable).password or "")
        return password if accepts(accounts, self.engine.user, password) else f"{password} is denied"

    def plan(self) -> list[dict[str, Any]]:
        return with_lab(self.home, Lab.plan, self.environment)

    def losses(self) -> list[str]:
        self.secret("yaml").write_text(self.text())
        run(self.home, "apply", self.secret("yaml"))
        return sorted(loss["name"] for step in self.plan() for loss in step["losses"])


def deployed(home: Path, engine: Engine, password: str = FIRST, environment: str = "lab") -> Shop:
    shop = Shop(home, engine, environment)
    shop.set_password(password)
    shop.up()
    return shop
