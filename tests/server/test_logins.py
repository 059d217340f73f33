"""Logins of people, jobs and tokens, and the server's certificate."""

from __future__ import annotations

import base64
import json
import re
import shlex
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from urllib.parse import parse_qsl, urlsplit

import pytest
import requests

from core.api.team.interface import LoginRequest
from core.cluster.spec.pki import Leaf, Pki
from core.remote.login.logins import Logins
from core.remote.login.stored import require_login
from core.server.tls import own_fingerprint
from core.support.errors import Refusal
from tests.apiserver.issuer import issuing
from tests.server.provider import CLIENT, Provider
from tests.server.serving import Api, Server, make_due, serving, until
from tests.simulator.home import Home

ADA = {"sub": "1", "preferred_username": "ada", "groups": ["dev"]}
JOB = {"aud": "gondolier.example.org", "sub": "repo:shop", "repository_id": 7, "ref": "refs/heads/main"}

SETTINGS = """
[server]
administrators = ["platform"]
oidc = {{issuer = "{url}", client_id = "gondolier", ca = "{ca}"}}
roles = [{{group = "dev", environments = ["lab"], role = "{role}"}}]

[[server.jobs]]
name = "main"
issuer = "{url}"
ca = "{ca}"
audience = "gondolier.example.org"
claims = {{repository_id = "7", ref = "refs/heads/main"}}
environments = ["lab"]
role = "change"
"""


@pytest.fixture(scope="module")
def provider(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Provider]:
    with issuing(tmp_path_factory.mktemp("issuer")) as issuer:
        yield Provider(issuer)


@pytest.fixture(autouse=True)
def configured(empty: Server, provider: Provider, monkeypatch: pytest.MonkeyPatch) -> None:
    configure(empty, provider, "change")
    provider.person = dict(ADA)
    monkeypatch.setattr("webbrowser.open", lambda url: browse(provider, url))


def configure(server: Server, provider: Provider, role: str) -> None:
    server.configure(SETTINGS.format(url=provider.issuer.url, ca=provider.issuer.ca, role=role))


def browse(provider: Provider, url: str) -> None:
    """Another page asks first, with a code of its own."""
    query = dict(parse_qsl(urlsplit(url).query))
    assert requests.get(query["redirect_uri"], {"code": "foreign", "state": "other"}, timeout=30).status_code == 404
    requests.get(query["redirect_uri"], {"code": provider.authorize(query), "state": query["state"]}, timeout=30)


def log_in(server: Server, home: Path, **fields: object) -> Logins:
    logins = Logins(home)
    request = replace(LoginRequest(server.url, fingerprint=own_fingerprint(server.certificate.parent)), **fields)
    logins.log_in(request, lambda line: None, lambda fingerprint: False)
    return logins


def test_the_first_administrator_logs_in_as_the_server_says(tmp_path: Path) -> None:
    with serving(tmp_path) as server:
        assert "gondolier server token NAME" in server.log.read_text()
        assert "another server is running" in server.home.run("server", "run", "--listen", "127.0.0.1:0", status=4)
        command, secret = (line.strip() for line in server.home.run("server", "token", "ada").splitlines()[2::2])
        laptop = Home(tmp_path / "laptop")
        assert "--token-file" in laptop.run(*shlex.split(command)[1:], status=4)

        laptop.environ["GONDOLIER_TOKEN"] = secret
        assert "not trusted" in laptop.run("login", server.url, status=4)
        assert "another fingerprint" in laptop.run("login", server.url, "--fingerprint", f"sha256:{'0' * 64}", status=4)
        assert "as api:ada" in laptop.run(*shlex.split(command)[1:])
        assert (laptop.path / "login.json").stat().st_mode & 0o777 == 0o600
        assert [
            path for path in server.home.path.rglob("*") if path.is_file() and secret.encode() in path.read_bytes()
        ] == []

        server.stop()
        server.certificate.unlink()
        server.start()
        assert "certificate is not trusted" in laptop.run("tokens", status=4)
        assert "logged out" in laptop.run("logout") and "not logged in" in laptop.run("tokens", status=4)


@pytest.mark.parametrize("device", [False, True])
def test_a_person_gets_the_roles_of_their_groups(empty: Server, tmp_path: Path, device: bool) -> None:
    logins = log_in(empty, tmp_path, device=device)
    _, identity = logins.identity()
    assert (identity.name, identity.administrator, identity.permissions[0].role) == ("ada", False, "change")

    secret = require_login(tmp_path).token
    logins.log_out()
    Api(empty, secret)("GET", "/identity", status=401)


def test_a_renewal_reads_the_groups_again_and_keeps_the_token(
    empty: Server, provider: Provider, tmp_path: Path
) -> None:
    logins, secret = log_in(empty, tmp_path), require_login(tmp_path).token
    provider.person["groups"] = ["platform"]
    assert not logins.identity()[1].administrator
    make_due(tmp_path, ended=True)
    assert logins.identity()[1].administrator and require_login(tmp_path).token == secret

    provider.person = {}
    make_due(tmp_path)
    assert logins.identity()[1].name == "ada"
    make_due(tmp_path, ended=True)
    with pytest.raises(Refusal, match="cannot be renewed"):
        logins.identity()


def test_a_revoked_login_is_not_renewed(empty: Server, tmp_path: Path) -> None:
    logins = log_in(empty, tmp_path)
    empty.admin("DELETE", "/tokens/ada")
    make_due(tmp_path, ended=True)
    with pytest.raises(Refusal, match="revoked"):
        logins.identity()


def test_a_changed_role_ends_streams_and_a_mistake_in_the_settings_changes_nothing(
    empty: Server, provider: Provider, tmp_path: Path
) -> None:
    log_in(empty, tmp_path)
    ada = Api(empty, require_login(tmp_path).token)
    configure(empty, provider, "chnage")
    statuses = ada.events("/statuses")
    assert ada("GET", "/identity")["permissions"][0]["role"] == "change"
    assert "server.roles[0].role" in empty.log.read_text()

    configure(empty, provider, "view")
    assert [event.data["message"] for event in statuses] == ["your role has changed"]


def test_a_token_ends_with_its_streams(empty: Server) -> None:
    short = Api(empty, empty.admin("POST", "/tokens", {"name": "short", "seconds": 3, "administrator": True})["secret"])
    with short.request("GET", "/statuses") as answer:
        assert "the token has expired" in answer.text
    short("GET", "/identity", status=401)


def test_nobody_gets_anothers_name(empty: Server, provider: Provider, tmp_path: Path) -> None:
    log_in(empty, tmp_path)
    names = []
    for subject, name in (("2", "ada"), ("3", "api:root\r\n"), ("1", "renamed")):
        provider.person |= {"sub": subject, "preferred_username": name}
        names.append(log_in(empty, tmp_path).identity()[1].name)
    assert re.fullmatch(r"ada-\w{8} api-root- ada", " ".join(names))


def test_a_number_that_is_a_name_and_an_id_revokes_nobody(empty: Server, provider: Provider, tmp_path: Path) -> None:
    issued = empty.admin("POST", "/tokens", {"name": "bystander", "seconds": 600, "administrator": True})
    number, bystander = str(issued["token"]["id"]), Api(empty, issued["secret"])
    provider.person |= {"sub": "staff", "preferred_username": number}
    log_in(empty, tmp_path)
    assert f"write name:{number} or id:{number}" in empty.admin("DELETE", f"/tokens/{number}", status=409)["message"]

    empty.admin("DELETE", f"/tokens/name:{number}")
    Api(empty, require_login(tmp_path).token)("GET", "/identity", status=401)
    empty.admin("DELETE", f"/tokens/{number}", status=409)
    bystander("GET", "/identity")
    assert "api:bystander" in empty.admin("DELETE", f"/tokens/id:{number}")["message"]


def test_a_person_without_a_role_is_told_so(empty: Server, provider: Provider, tmp_path: Path) -> None:
    provider.person["groups"] = ["sales"]
    with pytest.raises(Refusal, match=r"none of your groups has a role on this server \(sales\)"):
        log_in(empty, tmp_path)


def test_a_job_logs_in_with_its_own_identity(empty: Server, provider: Provider, tmp_path: Path) -> None:
    _, identity = log_in(empty, tmp_path, token=provider.issuer.token(**JOB)).identity()
    assert (identity.name, identity.kind, identity.permissions[0].environments) == ("job:main", "job", ("lab",))


@pytest.mark.parametrize(
    "claims",
    [
        {"aud": "other"},
        {"repository_id": 8},
        {"ref": "refs/pull/1/merge"},
        {"exp": 1},
        {"nbf": 2**40},
        {"iss": "https://other.invalid"},
        {"aud": CLIENT, "azp": "other"},
    ],
)
def test_any_other_id_token_is_refused(empty: Server, provider: Provider, claims: dict[str, object]) -> None:
    Api(empty, "")("POST", "/login", {"id_token": provider.issuer.token(**JOB | claims)}, status=401)


def test_a_forged_id_token_is_refused(empty: Server, provider: Provider) -> None:
    def part(content: object) -> str:
        return base64.urlsafe_b64encode(json.dumps(content).encode()).decode().rstrip("=")

    header, claims, signature = provider.issuer.token(**JOB).split(".")
    other = provider.issuer.token(**JOB | {"sub": "x"}).split(".")[1]
    for token in (
        f"{header}.{other}.{signature}",
        f"{part({'alg': 'none'})}.{claims}.",
        f"{part([])}.{part([])}.x",
        "x",
    ):
        Api(empty, "")("POST", "/login", {"id_token": token}, status=401)


def test_your_own_certificate_is_loaded_again_when_it_is_renewed(tmp_path: Path) -> None:
    pki, leaf = Pki(tmp_path / "pki"), Leaf("server", "ca", "server", uses=("server",), names=("127.0.0.1",))
    pki.make_authority("ca", "first")
    pki.issue(leaf)
    server = Server(tmp_path)
    server.certificate = pki.directory / "ca.crt"
    server.configure(f'[server]\ncertificate = "{pki.directory}/server.crt"\nkey = "{pki.directory}/server.key"\n')

    def served() -> str:
        import ssl

        return ssl.get_server_certificate(("127.0.0.1", urlsplit(server.url).port or 0))

    try:
        server.start()
        logins = Logins(tmp_path / "laptop")
        logins.log_in(LoginRequest(server.url, server.admin.secret, authority=server.certificate), print, bool)
        first, renewed = served(), pki.sign(leaf)
        (pki.directory / "server.crt").write_bytes(renewed.certificate)
        until(lambda: "the former certificate is still used" in server.log.read_text())
        assert served() == first

        (pki.directory / "server.key").write_bytes(renewed.key)
        until(lambda: served() == renewed.certificate.decode())
        assert logins.identity()[1].administrator
    finally:
        server.close()
