"""`gondolier compose` with the real Compose, and deployments of what it prints."""

from __future__ import annotations

import json
import stat
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
import yaml
from click.testing import CliRunner, Result

from core.api.home.init import InitRequest, Inquiry
from core.backend.init.compose import Composition
from core.backend.init.compose_files import project_of
from core.backend.init.interview import Interview
from core.cli.main import main
from tests.simulator.home import Home, home_at
from tests.unit.compose.converting import require_compose, write

COMPOSE = """\
x-common: &common {restart: always}
services:
  shop_db:
    <<: *common
    image: postgres:17
    environment: {POSTGRES_PASSWORD: "${PASSWORD}"}
    ports: ["5432:5432"]
    volumes: ["rows:/var/lib/postgresql/data"]
  migrate:
    image: nginx:1.30
    command: ["true"]
    env_file: web.env
    depends_on: [shop_db]
  web:
    <<: *common
    image: nginx:1.30
    env_file: web.env
    environment: [PRICE=5$$, "EMPTY=${UNSET}"]
    ports: ["18480:80", "127.0.0.1:9113:9113"]
    volumes: ["./site.conf:/etc/nginx/conf.d/site.conf:ro", "/srv/films:/films:ro", "./uploads:/uploads"]
    depends_on: {migrate: {condition: service_completed_successfully}}
  worker:
    image: nginx:1.30
    environment: {WEB: "http://web:81"}
    volumes: ["./uploads:/uploads:ro", "themes:/app/themes"]
  debugger: {image: busybox, profiles: [debug]}
volumes: {rows: , themes: }
"""
FILES: dict[str, str | bytes] = {
    "compose.yaml": COMPOSE,
    "compose.override.yaml": "services: {web: {environment: {DEBUG: 1}}}",
    ".env": "PASSWORD=c0rrect-h0rse\n",
    "web.env": "DATABASE=postgres://postgres:${PASSWORD}@shop_db/postgres\n",
    "site.conf": "server {}\n",
}


@pytest.fixture(autouse=True)
def home(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Home]:
    require_compose()
    write(tmp_path / "My_Shop", FILES)
    monkeypatch.chdir(tmp_path / "My_Shop")
    with home_at(tmp_path / "home") as home:
        yield home


def compose(home: Home, line: str, status: int = 0, **environ: str) -> Result:
    ended = CliRunner(env=home.environ | environ).invoke(main, f"compose {line}", catch_exceptions=False)
    assert ended.exit_code == status, ended.output
    return ended


def applications(text: str) -> dict[str, Any]:
    parts = yaml.safe_load(text)["components"]
    return {application["name"]: application for part in parts for application in part.get("applications", ())}


def test_compose_reads_the_file_and_the_password_leaves_it(home: Home) -> None:
    answer = json.loads(compose(home, "compose.yaml --json").stdout)
    assert answer.keys() == {"document", "findings"}
    assert yaml.safe_load(answer["document"])["environment"] == "my-shop"
    env, said = applications(answer["document"])["web"]["env"], str(answer["findings"])
    assert (env["PRICE"], env["EMPTY"], env["DATABASE"]) == (
        "5$",
        "",
        "postgres://postgres:$(SECRET_1)@shop-db/postgres",
    )
    assert all(words in said for words in ("empty: UNSET", "profiles debug", "with compose.override.yaml"))
    file = Path(env["SECRET_1"]["file"]).expanduser()
    assert (file.read_text(), stat.S_IMODE(file.stat().st_mode)) == ("c0rrect-h0rse", 0o600)
    assert "c0rrect" not in str(answer)

    again = applications(compose(home, "compose.yaml compose.override.yaml", PASSWORD="another-one").stdout)["web"][
        "env"
    ]
    assert (again["DEBUG"], Path(again["SECRET_1"]["file"]).expanduser().read_text()) == ("1", "another-one")
    assert file.read_text() == "c0rrect-h0rse", "the first document still needs it"


@pytest.mark.parametrize(
    ("content", "cause"),
    [
        ("services: {web: {image: a, prots: []}}", "prots"),
        ("services: {web: {image: '${TAG:?name a tag}'}}", "name a tag"),
        ("services: {web: {image: 'A B', environment: {PASSWORD: secret}}}", "its `image` cannot be used"),
        ("environment: lab\n", "must accept it"),
    ],
)
def test_a_bad_file_is_refused_and_nothing_is_written(home: Home, content: str, cause: str) -> None:
    Path("compose.yaml").write_text(content)
    ended = compose(home, "compose.yaml", 4)
    assert (cause in ended.stderr, ended.stdout, list(home.path.rglob("secrets"))) == (True, "", [])


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
def test_a_file_from_windows_gives_the_same_document(home: Home, encoding: str) -> None:
    plain = compose(home, "compose.yaml").stdout
    Path("compose.yaml").write_text(COMPOSE, encoding=encoding, newline="\r\n")
    assert compose(home, "compose.yaml").stdout == plain


@pytest.mark.parametrize(
    ("content", "cause"),
    [
        ("PASSWORD=c0rrect-h0rse\n".encode("utf-16"), "save that file as UTF-8"),
        (b'PASSWORD="c0rrect-h0rse\n', "unterminated quoted value"),
        (b"PASSWORD=\nc0rrect-h0rse!\n", "line 2: unexpected character"),
    ],
)
def test_unreadable_variables_are_not_shown(home: Home, content: bytes, cause: str) -> None:
    Path(".env").write_bytes(content)
    said = compose(home, "compose.yaml", 4).stderr
    assert (".env" in said, cause in said, "c0rrect" in said.replace("\\x00", "")) == (True, True, False)


def test_the_only_published_port_gets_the_domain(home: Home) -> None:
    ports = applications(compose(home, "compose.yaml --domain Shop.Example.org").stdout)["web"]["ports"]
    assert [port for port in ports if "scope" in port] == [{"port": 80, "scope": "public", "host": "shop.example.org"}]


@pytest.mark.parametrize(
    ("files", "chosen", "variables"),
    [
        ("compose.yaml", "", {"DEBUG"}),
        ("compose.yaml live.yaml", "", {"LIVE"}),
        ("compose.yaml", "COMPOSE_FILE=compose.yaml", set()),
        ("compose.yaml", "COMPOSE_FILE='./compose.yaml:live.yaml'", {"LIVE"}),
    ],
)
def test_overrides_count_as_under_compose(home: Home, files: str, chosen: str, variables: set[str]) -> None:
    write(Path(), {"live.yaml": "services: {web: {environment: {LIVE: 1}}}", ".env": f"PASSWORD=c0rrect\n{chosen}\n"})
    assert applications(compose(home, files).stdout)["web"]["env"].keys() & {"DEBUG", "LIVE"} == variables


def test_a_service_without_a_sign_of_its_lifetime_is_refused(home: Home) -> None:
    Path("other.yaml").write_text("services: {loader: {image: 'postgres:17', command: [python, run.py]}}")
    assert "loader: nothing tells whether it runs once" in compose(home, "other.yaml", 4).stderr


@pytest.mark.parametrize(("answer", "is_job"), [("runs once", True), ("keeps running", False)])
async def test_or_is_asked_about(answer: str, is_job: bool) -> None:
    async def ask(inquiry: Inquiry) -> str:
        assert (inquiry.title, answer in inquiry.choices) == ("loader", True)
        return answer

    spec = {"command": ["python", "run.py"], "image": "shop", "deploy": {"restart_policy": {"condition": "on-failure"}}}
    project = project_of(json.dumps({"services": {"loader": spec}}), Path.cwd())
    composition = Composition(Interview(InitRequest("shop"), lambda _: None, ask), project, ())
    conversion, _ = await composition.convert("shop", "")
    assert ("jobs" in conversion.applications[0]) == is_job


def test_a_proxy_with_its_own_https_keeps_it(home: Home) -> None:
    front = "front: {image: 'caddy:2', ports: ['80:80', '443:443']}"
    Path("other.yaml").write_text(f"services: {{{front}, blog: {{image: 'ghost:6'}}}}")
    kept = compose(home, "other.yaml --domain blog.example.org")
    ports = applications(kept.stdout)["front"]["ports"]
    assert [(port["published"], port.get("host")) for port in ports] == [(80, None), (443, None)]
    assert "with its own certificate" in " ".join(kept.stderr.split())
    (port,) = applications(compose(home, "other.yaml --domain blog.example.org --web blog").stdout)["blog"]["ports"]
    assert port == {"port": 2368, "scope": "public", "host": "blog.example.org"}


def test_without_compose_it_says_what_to_install(home: Home) -> None:
    assert "install Docker Compose 2" in compose(home, "compose.yaml", 4, PATH="/nowhere").stderr


@pytest.mark.parametrize("options", ["", "--docker"])
def test_the_document_deploys_as_it_is_printed(home: Home, options: str) -> None:
    Path("trial.yaml").write_text(compose(home, f"compose.yaml {options}").stdout)
    report = home.run("up", "trial.yaml", "--yes")
    public = [endpoint for endpoint in home.json("endpoints", "my-shop") if endpoint["scope"] == "public"]
    assert {(endpoint["application"], endpoint["port"]) for endpoint in public} == {("web", 18480)}
    assert "c0rrect" not in report
    assert home.json("plan", "my-shop") == []
