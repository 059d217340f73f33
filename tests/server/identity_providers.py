"""The habits of each identity provider, the manual's settings for it, and a login at its stand-in.

The sources of the habits and settings:

- Entra ID: Microsoft's docs: "Redirect URI (reply URL) best practices and limitations", "ID token claims reference",
  "UserInfo endpoint", "OAuth 2.0 device authorization grant", and Graph's "directoryObject: getMemberGroups". Graph's
  host is the `msgraph_host` of the discovery document, which was seen only in copies of that.
- Google: the beginnings of "OAuth 2.0 for Mobile & Desktop Apps" and of its page on devices with limited input. The
  claims are from the reference of its Node.js library. That it demands the secret
  (googleapis/google-api-dotnet-client#1827), always sends desktop clients a refresh token, and answers with
  `verification_url` (int128/kubelogin#846) is from others' reports and quotations.
- Okta: Okta's guides: "Customize tokens returned from Okta with a Groups claim", "Refresh access tokens" and "Device
  Authorization Grant". That the port must be exact is from others' reports (NVIDIA/OpenShell#1900).
- Auth0: Auth0's docs: "Application Settings", "Create Custom Claims" and "ID Token Structure". The exact port, the
  issuer's final `/` and `event.authorization.roles` are from others' reports and examples.
- GitLab: "GitLab as OpenID Connect identity provider", GitLab's `doorkeeper_openid_connect.rb`, and the source of that
  library.
- Dex: the source of Dex 2.45.1: `server/oauth2.go` and `server/deviceflowhandlers.go`.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from pathlib import Path

import pytest

from core.api.team.interface import LoginRequest
from core.remote.login.logins import Logins
from core.server.tls import own_fingerprint
from tests.apiserver.issuer import issuing
from tests.manual.pages import PAGES
from tests.server.provider import CLIENT
from tests.server.serving import Server
from tests.server.stand_ins import SECRET, Habits, StandIn

PAGE = PAGES["docs/reference/identity-providers.md"]

ROLE = '\n[[server.roles]]\ngroup = "operators"\nenvironments = ["lab"]\nrole = "operate"\n'

_FIXED = r"http://localhost:8250/callback"
_PROFILE = {"openid": {"sub": "1"}, "profile": {"preferred_username": "ada"}}
_EMAIL = {"email": "Ada@example.org", "email_verified": True}

PROVIDERS = {
    "Entra ID": Habits(
        _PROFILE | {"openid": {"sub": "1", "oid": "2", "_claim_names": {"groups": "src1"}}},
        redirect=r"http://localhost(:\d+)?/?",
        other_scopes=("User.Read", "GroupMember.Read.All"),
        graph_groups=(*map(str, range(200)), "operators"),
    ),
    "Google": Habits(
        {"openid": {"sub": "2"}, "email": _EMAIL},
        refresh_scope="openid",
        secret_by="post",
        page_field="verification_url",
    ),
    "Okta": Habits(_PROFILE, _FIXED, userinfo={"groups": {"groups": ["operators"]}}, renews_only_named_scopes=True),
    "Auth0": Habits(
        {"openid": {"sub": "auth0|1", "https://example.org/roles": ["operators"]}, "profile": {"nickname": "ada"}},
        redirect=_FIXED,
        issuer_ending="/",
    ),
    "GitLab": Habits(
        {"openid": {"sub": "1", "preferred_username": "ada", "groups_direct": ["operators"]}},
        redirect=r"http://127\.0\.0\.1:8250/callback",
        refresh_scope="openid",
        page_field="",
    ),
    "Dex": Habits({"openid": {"sub": "CgEx"}, "email": _EMAIL, "groups": {"groups": ["operators"]}}),
    "Keycloak": Habits(_PROFILE | {"openid": {"sub": "1", "groups": ["operators"]}}, refresh_scope="openid"),
}


@pytest.fixture(scope="module")
def stand_in(tmp_path_factory: pytest.TempPathFactory) -> Iterator[StandIn]:
    with issuing(tmp_path_factory.mktemp("issuer")) as issuer, pytest.MonkeyPatch.context() as patch:
        stand_in = StandIn(issuer)
        patch.setattr("webbrowser.open", stand_in.browse)
        yield stand_in


def settings_for(name: str, stand_in: StandIn, directory: Path) -> str:
    """Those of the manual, with the stand-in's address and client."""
    (secret := directory / "client-secret").write_text(SECRET)
    text = PAGE.split(f"\n## {name}\n")[1].split("```toml\n")[1].split("```")[0]
    for setting, value in {"issuer": stand_in.url, "client_id": CLIENT, "client_secret_file": secret}.items():
        text = re.sub(rf"(?m)^{setting} = .*", f'{setting} = "{value}"', text)
    return f'{text}ca = "{stand_in.issuer.ca}"\n{ROLE}'


def log_in(server: Server, home: Path, *, device: bool = False) -> list[str]:
    """The lines that it has told."""
    lines: list[str] = []
    request = LoginRequest(server.url, fingerprint=own_fingerprint(server.certificate.parent), device=device)
    Logins(home).log_in(request, lines.append, bool)
    return lines
