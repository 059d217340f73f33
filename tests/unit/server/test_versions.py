"""A client with a server of another release, or of another time."""

from __future__ import annotations

import time
from pathlib import Path

import pytest

from core.remote.login.renewal import login_of
from core.remote.login.stored import Server
from core.support.versions import own_version
from tests.server.commands import gondolier
from tests.simulator.home import Home
from tests.unit.server.stand_in import Answer, StandIn, as_json, failure

OLDER = f"the server has Gondolier 0.3.0 and this computer {own_version()} – upgrade the server"
PATCHED = f"{own_version().rpartition('.')[0]}.99"
SAVED = {"message": "saved", "warnings": []}


@pytest.mark.parametrize(
    ("answer", "code", "text"),
    [
        (failure(404, "not-found", "there is no route GET /", Gondolier_Version="0.3.0"), 4, OLDER),
        (as_json(200, SAVED, Gondolier_Version="0.100.0"), 4, "upgrade this computer"),
        (as_json(200, SAVED, Gondolier_Version=PATCHED), 0, "saved"),
        (failure(404, "not-found", "there is no environment site"), 5, "there is no environment site"),
        (Answer(504, "<h1>Gateway Time-out</h1>"), 1, "a proxy before the server has given up waiting"),
    ],
)
def test_an_answer_of_another_release(laptop: Home, stand_in: StandIn, answer: Answer, code: int, text: str) -> None:
    stand_in.answer = lambda request: answer
    Path("site.yaml").write_text("environment: site\nprovider: {kind: simulated}\ncomponents: []\n")
    assert text in gondolier(laptop, "apply site.yaml", code)


def test_login_refuses_another_minor_version(laptop: Home, stand_in: StandIn) -> None:
    identity = {"name": "ada", "kind": "person", "administrator": True, "permissions": [], "expires": 0}
    stand_in.answer = lambda request: as_json(200, identity if request.endswith("/identity") else {"version": "0.3.0"})
    assert OLDER in gondolier(laptop, "login", 4)


@pytest.mark.parametrize("skew", [-7200, 0, 7200])
def test_a_login_is_renewed_after_half_of_its_time_whatever_the_clocks_say(
    skew: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(time, "time", lambda: 100_000 + skew)
    issued = {"secret": "s", "issued": 100_000, "token": {"identity": {"expires": 103_600}}}
    login = login_of(Server("https://ops"), issued, "refresh")
    assert (login.renew - time.time(), login.expires - time.time()) == (1800, 3600)
