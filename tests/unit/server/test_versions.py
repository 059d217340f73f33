"""A client with a server of another release, or of another time."""

from __future__ import annotations

import json
import re
import time
from pathlib import Path

import msgspec
import pytest

from core.api.access import Token
from core.api.home.runs import Preview, RunRecord
from core.api.logs import LogRecord
from core.api.operations import JournalEntry
from core.api.status import EnvironmentStatus
from core.api.team.tasks import StoredPlan, Task
from core.engine.events import Event
from core.remote.login.renewal import login_of
from core.remote.login.stored import Server
from core.support.versions import describe_difference, own_version
from tests.server.commands import gondolier
from tests.simulator.home import Home
from tests.unit.server.stand_in import Answer, StandIn, as_json, failure

PROBLEM = {"file": "site.yaml", "line": 2, "field": "new", "found": "an unknown field", "allowed": "others"}
OLDER = f"the server has Gondolier 0.3.0 and this computer {own_version()}, so upgrade the server"


@pytest.mark.parametrize(
    ("answer", "code", "text"),
    [
        (failure(404, "not-found", "Not Found"), 4, f"does not have this call – {OLDER}"),
        (failure(405, "invalid-request", "Method Not Allowed"), 4, f"does not have this call – {OLDER}"),
        (
            failure(404, "not-found", "there is no route GET /", Gondolier_Version=own_version()),
            4,
            "not have this call",
        ),
        (failure(404, "not-found", "there is no environment site"), 5, "there is no environment site"),
        (failure(422, "invalid-request", "body.new: unknown"), 4, f"body.new: unknown – {OLDER}"),
        (as_json(422, {"kind": "invalid-document", "message": "", "problems": [PROBLEM]}), 3, "with Gondolier 0.3.0"),
        (as_json(200, {"message": 7}, Gondolier_Version="99.0.0"), 1, "so upgrade this computer"),
        (as_json(200, {"message": "saved", "warnings": [], "later": 1}, Gondolier_Version="99.0.0"), 0, "saved"),
        (Answer(504, "<h1>Gateway Time-out</h1>"), 1, "a proxy before the server has given up waiting"),
    ],
)
def test_an_answer_of_another_release(laptop: Home, stand_in: StandIn, answer: Answer, code: int, text: str) -> None:
    stand_in.answer = lambda request: answer
    Path("site.yaml").write_text("environment: site\nprovider: {kind: simulated}\ncomponents: []\n")
    assert text in gondolier(laptop, "apply site.yaml", code)


def test_login_warns_of_another_minor_version(laptop: Home, stand_in: StandIn) -> None:
    identity = {"name": "ada", "kind": "person", "administrator": True, "permissions": [], "expires": 0}
    stand_in.answer = lambda request: as_json(200, identity if request.endswith("/identity") else {"provider": None})
    assert f"warning: {OLDER}" in gondolier(laptop, "login")
    assert describe_difference(f"{own_version().rpartition('.')[0]}.99") == ""
    assert describe_difference("0.100.0").endswith("this computer")


@pytest.mark.parametrize("skew", [-7200, 0, 7200])
def test_a_login_is_renewed_after_half_of_its_time_whatever_the_clocks_say(
    skew: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(time, "time", lambda: 100_000 + skew)
    issued = {"secret": "s", "issued": 100_000, "token": {"identity": {"expires": 103_600}}}
    login = login_of(Server("https://ops"), issued, "refresh")
    assert (login.renew - time.time(), login.expires - time.time()) == (1800, 3600)


def test_answers_have_no_value_that_the_last_release_would_reject() -> None:
    """It ignores a new field, but fails at a new value of a `Literal`, or a new kind of event."""
    answers = (StoredPlan, Task, Token, EnvironmentStatus, JournalEntry, LogRecord, Preview, RunRecord, Event)
    choices = re.findall(r'"enum": (\[.*?\])', json.dumps(msgspec.json.schema_components(answers)[1]))
    assert {" ".join(json.loads(values)) for values in choices} <= {
        "False True Unknown",
        "back deleted line lost restarted",
        "cancelled done failed skipped unchanged",
        "cancelled failed interrupted queued refused running succeeded",
        "cancelled failed interrupted running succeeded",
        "cancelled failed succeeded",
        "change operate own view",
        "claim cluster host object port unknown volume",  # The last release's client can start no run.
        "control-plane docker-host gateway worker",
        "degraded down unknown well",  # Of a field that the last release does not know.
        "CostsMeasured",  # In the stream under a name of its own, which the last release skips.
        "error info warning",
        "job person token",
        *("ApplyStarted", "EventsMissed", "RequestRefused", "RunCancelled", "RunFinished"),
        *("RunPaused", "RunResumed", "RunStarted", "StageStarted", "StepFinished"),
        *("StepReported", "StepRetried", "StepStarted"),
    }
