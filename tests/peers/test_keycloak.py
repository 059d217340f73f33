"""People log in at a real Keycloak; the tests fill in its forms as a browser would."""

from __future__ import annotations

import html
import json
import re
import shutil
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from urllib.parse import urljoin

import pytest
import requests

from core.cluster.spec.pki import Leaf, Pki
from tests.peers.programs import keycloak, running
from tests.ports import free_port
from tests.server.serving import Server, make_due, until
from tests.simulator.forking import PATIENCE
from tests.simulator.home import Home

pytestmark = [pytest.mark.long, pytest.mark.timeout(900)]

PERSON = {"username": "ada", "password": "a passphrase"}
SECRET, REDIRECT = "the client's+secret", f"http://localhost:{free_port()}/callback"
REALM = {
    "realm": "ops",
    "enabled": True,
    "groups": [{"name": "developers"}],
    "roles": {"realm": [{"name": "deployers"}]},
    "users": [
        {
            **{"username": "ada", "email": "ada@example.org", "firstName": "Ada", "lastName": "Test"},
            **{"enabled": True, "groups": ["developers"], "realmRoles": ["deployers"]},
            "credentials": [{"type": "password", "value": PERSON["password"]}],
        }
    ],
    "clients": [
        {
            "clientId": "gondolier",
            "publicClient": True,
            "redirectUris": ["http://127.0.0.1:*"],
            "attributes": {"pkce.code.challenge.method": "S256", "oauth2.device.authorization.grant.enabled": "true"},
            "protocolMappers": [
                {
                    "name": "groups",
                    "protocol": "openid-connect",
                    "protocolMapper": "oidc-group-membership-mapper",
                    "config": {"claim.name": "groups", "full.path": "false", "id.token.claim": "true"},
                }
            ],
        },
        {
            "clientId": "confidential",
            "secret": SECRET,
            "redirectUris": [REDIRECT],
            "attributes": {"pkce.code.challenge.method": "S256", "oauth2.device.authorization.grant.enabled": "true"},
            "protocolMappers": [
                {
                    "name": "roles",
                    "protocol": "openid-connect",
                    "protocolMapper": "oidc-usermodel-realm-role-mapper",
                    "config": {
                        "claim.name": "realm_access.roles",
                        "multivalued": "true",
                        "userinfo.token.claim": "true",
                    },
                }
            ],
        },
    ],
}

CLIENTS = {
    "gondolier": ("developers", ""),
    "confidential": (
        "deployers",
        f'client_secret_file = "SECRET"\nredirect_uri = "{REDIRECT}"\n'
        'groups_claim = "realm_access.roles"\nfetch_groups = true',
    ),
}
"""The group that each brings, and its further settings."""


@dataclass(frozen=True)
class Keycloak:
    issuer: str
    ca: Path

    def browse(self, url: str, **fields: str) -> str:
        """Submit one form after another; returns the page that has none."""
        with requests.Session() as browser:
            # Keycloak has its page for the user's code and its endpoint for devices at one path.
            browser.headers["Accept"] = "text/html"
            page = browser.get(url, verify=str(self.ca), timeout=PATIENCE)
            for _ in range(5):
                if not (form := re.search(r'<form[^>]* action="([^"]+)"', page.text)):
                    return page.text
                hidden = dict(re.findall(r'<input type="hidden" name="(\w+)" value="([^"]*)"', page.text))
                target = urljoin(page.url, html.unescape(form[1]))
                page = browser.post(target, hidden | PERSON | fields, verify=str(self.ca), timeout=PATIENCE)
        raise AssertionError(page.text)


@pytest.fixture(scope="module")
def provider(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Keycloak]:
    folder, port = tmp_path_factory.mktemp("keycloak"), free_port()
    root = shutil.copytree(keycloak().parents[1], folder / "keycloak")
    (root / "data/import").mkdir(parents=True)
    (root / "data/import/ops-realm.json").write_text(json.dumps(REALM))
    command = [root / "bin/kc.sh", "start-dev", "--import-realm", "--http-host=127.0.0.1", f"--https-port={port}"]
    with running(
        [*command, f"--http-port={free_port()}", *certificate_options(folder)], log := folder / "log"
    ) as process:
        until(lambda: "Listening on" in log.read_text() or process.poll() is not None, 600)
        assert process.poll() is None, log.read_text()
        yield Keycloak(f"https://127.0.0.1:{port}/realms/ops", folder / "ca.crt")


@pytest.fixture(params=CLIENTS, autouse=True)
def configured(request: pytest.FixtureRequest, empty: Server, provider: Keycloak, tmp_path: Path) -> None:
    group, settings = CLIENTS[request.param]
    (secret := tmp_path / "client-secret").write_text(SECRET)
    empty.configure(
        f'[server]\nroles = [{{group = "{group}", environments = ["site"], role = "operate"}}]\n'
        f'[server.oidc]\nissuer = "{provider.issuer}"\nclient_id = "{request.param}"\nca = "{provider.ca}"\n'
        + settings.replace("SECRET", str(secret))
    )


def certificate_options(folder: Path) -> list[str]:
    pki = Pki(folder)
    pki.make_authority("ca", "ca")
    pki.issue(Leaf("tls", "ca", "keycloak", uses=("server",), names=("127.0.0.1",)))
    return [f"--https-certificate-file={folder}/tls.crt", f"--https-certificate-key-file={folder}/tls.key"]


@pytest.mark.parametrize("options", [[], ["--device"]], ids=["browser", "device"])
def test_a_login_and_its_renewal(empty: Server, provider: Keycloak, tmp_path: Path, options: list[str]) -> None:
    home = Home(tmp_path)
    home.environ["BROWSER"] = "true"
    with home.start(*empty.home.json("server", "token", "unused")["login"].split()[1:], *options) as command:
        assert command.stdout is not None
        line = next(line for line in command.stdout if "https://" in line)
        url = re.findall(r"https://\S+", line)[0]
        page = provider.browse(url, **({"device_user_code": line.split()[-1], "accept": "Yes"} if options else {}))
        if not re.search("Device Login Successful|return to the terminal", page):
            command.kill()
            pytest.fail(page)
        assert "as ada" in (output := command.stdout.read()) and "operate in site" in output, output
    before = json.loads((tmp_path / "login.json").read_text())
    make_due(tmp_path, ended=True)
    assert home.json("login")["name"] == "ada"
    assert json.loads((tmp_path / "login.json").read_text())["refresh_token"] != before["refresh_token"]
