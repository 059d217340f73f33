"""What a login says when a provider or the settings do not fit, and what a client's secret can be used for."""

from __future__ import annotations

import socket
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path

import pytest

from core.api.team.errors import NotAllowed
from core.remote.login.logins import Logins
from core.remote.login.stored import require_login
from core.support.errors import Refusal, Trouble, Unreachable
from tests.server.identity_providers import PROVIDERS, log_in, settings_for, stand_in
from tests.server.provider import CLIENT
from tests.server.serving import Api, Server, make_due
from tests.server.stand_ins import SECRET, StandIn
from tests.simulator.home import Home

__all__ = ["stand_in"]

Use = Callable[..., None]


@pytest.fixture
def use(empty: Server, stand_in: StandIn, tmp_path: Path) -> Use:
    """Use a provider with the manual's settings, but with any port, one replaced text, and these habits."""

    def configure(name: str, old: str = "", new: str = "", **habits: object) -> None:
        stand_in.become(replace(PROVIDERS[name], redirect=".*", **habits))
        empty.configure(settings_for(name, stand_in, tmp_path).replace(":8250/", "/").replace(old, new))

    return configure


@pytest.mark.parametrize(
    ("name", "old", "new", "message"),
    [
        ("Auth0", '/"\nclient_id', '"\nclient_id', r"calls itself (https://\S+)/, but the server's settings have \1 "),
        ("Google", "client_secret_file", "#", r"client_secret is missing. \(HTTP 400\) – .* `client_secret_file`"),
        ("GitLab", "groups_claim", "#", "no claim `groups`, but `groups_direct` – .* `server.oidc.groups_claim`"),
        ("Entra ID", "fetch_groups", "#", "too many for the provider – .* `server.oidc.fetch_groups`"),
        ("Entra ID", ', "GroupMember.Read.All"', "", "does not tell your groups: HTTP 403 – .* `server.oidc.scopes`"),
        ("Dex", "\nca =", "\n#", "certificate is not trusted.* `server.oidc.ca`"),
    ],
)
def test_a_wrong_setting_is_named(
    empty: Server, use: Use, tmp_path: Path, *, name: str, old: str, new: str, message: str
) -> None:
    use(name, old, new)
    with pytest.raises(Refusal, match=message):
        log_in(empty, tmp_path)


@pytest.mark.parametrize(
    ("status", "kind", "advice"),
    [(404, Refusal, "`server.oidc.issuer`"), (403, Refusal, "block"), (503, Unreachable, "")],
)
def test_a_providers_status_is_named(
    empty: Server, stand_in: StandIn, use: Use, tmp_path: Path, *, status: int, kind: type[Trouble], advice: str
) -> None:
    use("Dex")
    stand_in.outage = status, "a page"
    with pytest.raises(kind, match=f"openid-configuration: .* HTTP {status} .*{advice}"):
        log_in(empty, tmp_path)
    token = stand_in.issuer.token(iss=stand_in.url, aud=CLIENT, sub="1")
    assert f"HTTP {status}" in Api(empty, "")("POST", "/login", {"id_token": token}, status=503)["message"]


def test_the_server_names_an_issuer_that_differs_by_a_slash(empty: Server, stand_in: StandIn, use: Use) -> None:
    use("Dex")
    token = stand_in.issuer.token(iss=f"{stand_in.url}/")
    message = Api(empty, "")("POST", "/login", {"id_token": token}, status=401)["message"]
    assert f"does not trust {stand_in.url}/, the issuer of this ID token, but {stand_in.url}:" in message


def test_a_port_that_is_taken(empty: Server, use: Use, tmp_path: Path) -> None:
    with socket.create_server(("127.0.0.1", 0)) as other:
        use("Okta", "localhost/", f"localhost:{other.getsockname()[1]}/")
        with pytest.raises(Refusal, match=r"callback: cannot wait for the browser: .* --device"):
            log_in(empty, tmp_path)


def test_a_login_without_a_refresh_token_says_so(empty: Server, use: Use, tmp_path: Path) -> None:
    use("Dex", ', "offline_access"', "")
    _, warning = log_in(empty, tmp_path)
    assert "no refresh token" in warning and "add `offline_access`" in warning


def test_a_renewal_without_groups_says_so_until_they_are_back(
    empty: Server, stand_in: StandIn, use: Use, tmp_path: Path
) -> None:
    use("Dex")
    log_in(empty, tmp_path)
    habits, session = stand_in.habits, Api(empty, require_login(tmp_path).token)
    stand_in.habits = replace(habits, claims={**habits.claims, "groups": {}})
    make_due(tmp_path)
    with pytest.raises(NotAllowed, match="the renewed ID token has no claim `groups`"):
        Logins(tmp_path).identity()
    assert "the renewed ID token has no claim `groups`" in Home(tmp_path).run("status", "lab", status=4)
    session("GET", "/identity", status=401)
    assert "had groups, but the provider has named none" in empty.log.read_text()

    stand_in.habits = habits
    assert Logins(tmp_path).identity()[1].permissions and session("GET", "/identity")


def test_a_login_outlives_a_further_scope(empty: Server, use: Use, tmp_path: Path) -> None:
    use("Dex")
    log_in(empty, tmp_path)
    empty.configure(empty.settings.read_text().replace('"openid"', '"openid", "profile"'))
    make_due(tmp_path, ended=True)
    assert Logins(tmp_path).identity()[1].permissions


def test_thousands_of_groups_fit(empty: Server, stand_in: StandIn, use: Use) -> None:
    use("Keycloak")
    groups = [f"{number:036}" for number in range(3000)]
    token = stand_in.issuer.token(iss=stand_in.url, aud=CLIENT, sub="1", groups=[*groups, "operators"])
    assert Api(empty, "")("POST", "/login", {"id_token": token})["token"]["identity"]["permissions"]


def test_anothers_access_token_brings_no_groups(empty: Server, stand_in: StandIn, use: Use, tmp_path: Path) -> None:
    use("Okta")
    log_in(empty, tmp_path)
    body = {"id_token": stand_in.issuer.token(iss=stand_in.url, aud=CLIENT, sub="2")}
    Api(empty, "")("POST", "/login", body | {"access_token": stand_in.access_token("1")}, status=401)
    Api(empty, "")("POST", "/login", body, status=403)


def test_the_secret_stays_on_the_server_and_serves_only_logins(
    empty: Server, stand_in: StandIn, use: Use, tmp_path: Path
) -> None:
    use("Google", secret_by="basic")
    log_in(empty, tmp_path)
    stranger, refresh_token = Api(empty, ""), require_login(tmp_path).refresh_token
    renewal = {"grant_type": "refresh_token", "refresh_token": refresh_token, "scope": "everything"}
    answer = stranger("POST", "/login/relay", renewal)
    assert answer["fields"].keys() == {"id_token", "refresh_token"} and stand_in.forms[-1]["scope"] == "openid email"
    assert SECRET not in f"{stranger('GET', '/login')}{(tmp_path / 'login.json').read_text()}{empty.log.read_text()}"

    code = {"grant_type": "authorization_code", "code": "c"}
    for form in (
        {"grant_type": "client_credentials"},
        code | {"redirect_uri": "http://127.0.0.1:8250/"},
        code | {"code_verifier": "v", "redirect_uri": "https://shop.example.org/"},
    ):
        stranger("POST", "/login/relay", form, status=422)
    use("Dex")
    stranger("POST", "/login/relay", renewal, status=409)


@pytest.mark.parametrize(("form", "message"), [('"{}"', "is in quotes"), ("Bearer {}", "has `Bearer` before it")])
def test_extra_text_in_a_tokens_file_is_named(empty: Server, tmp_path: Path, form: str, message: str) -> None:
    (file := tmp_path / "token").write_text(text := form.format(empty.admin.secret))
    command = ("login", empty.url, "--ca", str(empty.certificate), "--token-file", str(file))
    output = Home(tmp_path / "home").run(*command, status=4)
    assert message in output and empty.admin.secret not in output
    assert message in Api(empty, text)("GET", "/identity", status=401)["message"]
