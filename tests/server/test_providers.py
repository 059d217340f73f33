"""The manual's settings for each identity provider lead to a login, a role and a renewal at its stand-in."""

from __future__ import annotations

import re
from dataclasses import replace
from pathlib import Path

import pytest

from core.remote.login.logins import Logins
from core.remote.login.stored import require_login
from core.support.errors import Refusal
from tests.manual.pages import table_rows
from tests.ports import free_port
from tests.server.identity_providers import PAGE, PROVIDERS, log_in, settings_for, stand_in
from tests.server.serving import Server, make_due
from tests.server.stand_ins import StandIn

__all__ = ["stand_in"]


def test_the_manual_has_a_row_for_each() -> None:
    assert [re.findall(r"\[(.+)\]", row[0])[0] for row in table_rows(PAGE, "Provider")] == list(PROVIDERS)


@pytest.mark.parametrize("device", [False, True], ids=["browser", "device"])
@pytest.mark.parametrize("name", PROVIDERS)
def test_a_login_and_its_renewal(empty: Server, stand_in: StandIn, tmp_path: Path, name: str, device: bool) -> None:
    habits, port = PROVIDERS[name], f":{free_port()}/callback"
    stand_in.become(replace(habits, redirect=habits.redirect.replace(":8250/callback", port)))
    empty.configure(settings_for(name, stand_in, tmp_path).replace(":8250/callback", port))
    if device and not habits.page_field:
        with pytest.raises(Refusal, match="no device flow – leave out --device"):
            log_in(empty, tmp_path, device=True)
        return
    (line,) = log_in(empty, tmp_path, device=device)
    assert stand_in.issuer.url in line
    first = require_login(tmp_path)

    make_due(tmp_path, ended=True)
    _, identity = Logins(tmp_path).identity()
    assert identity.name.lower().startswith("ada") and require_login(tmp_path).refresh_token != first.refresh_token
    assert identity.administrator if name == "Google" else identity.permissions[0].role == "operate"
