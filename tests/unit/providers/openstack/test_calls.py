"""Errors of the cloud are translated, queries are retried, changes are not, and listings are shared."""

from __future__ import annotations

import asyncio
import threading
import time
from collections.abc import Awaitable, Callable, Mapping
from types import SimpleNamespace
from typing import Any

import pytest
from keystoneauth1 import exceptions as auth
from openstack import exceptions as sdk

from core.engine.report_context import reporting_to
from core.providers.openstack.client.calls import Calls
from core.providers.openstack.client.errors import Busy, Conflict, Forbidden, NotFound, ServiceMissing, translate_error
from core.providers.openstack.compute.userdata import encoded
from core.support.errors import Refusal, Transient, Trouble, Unreachable
from tests.unit.providers.openstack.fakes import Report


def answer(status: int, text: str = "said", headers: Mapping[str, str] | None = None) -> sdk.HttpException:
    response: Any = SimpleNamespace(status_code=status, headers=headers or {}, request=None, url="", reason="")
    error = sdk.HttpException("Error", response=response)
    error.details = text
    return error


@pytest.mark.parametrize(
    ("error", "kind", "words"),
    [
        (answer(401), Refusal, "cloud c: it no longer accepts the login: said – check the cloud's entry"),
        (answer(403, "Quota exceeded for instances: Requested 1"), Refusal, "request a higher quota"),
        (answer(403), Forbidden, "not allowed: said – ask for the role"),
        (answer(404), NotFound, "said"),
        (answer(409, "Quota exceeded for resources: ['port']"), Refusal, "request a higher quota"),
        (answer(409), Conflict, "said"),
        (answer(403, "Project p is over a limit for [Resource servers is …]"), Refusal, "request a higher quota"),
        (
            answer(413, "Maximum number of volumes allowed (9) exceeded for quota 'volumes'."),
            Refusal,
            "request a higher quota",
        ),
        (answer(413, headers={"Retry-After": "9"}), Busy, "it answers 413: said – wait"),
        (answer(413), Refusal, "it answers 413: said"),
        (answer(429), Busy, "it answers 429: said – wait"),
        (answer(503), Busy, "it answers 503"),
        (answer(500), Busy, "it answers 500"),
        (answer(400), Refusal, "it answers 400: said"),
        (sdk.ConfigException("Region r is not a valid region name"), Refusal, "correct clouds.yaml, or `region`"),
        (
            sdk.ServiceDisabledException("not in the catalogue"),
            ServiceMissing,
            "service not available: not in the catalogue",
        ),
        (auth.Unauthorized("no"), Refusal, "it does not accept the login: no"),
        (auth.NotFound("Failed to validate token"), Refusal, "it does not accept the login: Failed to validate token"),
        (auth.ServiceUnavailable("later"), Busy, "keystone answers 503: later"),
        (auth.ConnectFailure("refused: HTTPPool(…)"), Unreachable, "no answer: refused – check whether its API can"),
        (auth.SSLError("self-signed"), Refusal, "untrusted certificate: self-signed – set `cacert`"),
        (
            auth.DiscoveryFailure("Could not find versioned identity endpoints"),
            Unreachable,
            "no connection to Keystone",
        ),
        (auth.MissingRequiredOptions([]), Refusal, "the login is incomplete"),
    ],
    ids=lambda value: value.__name__ if isinstance(value, type) else str(value)[:40],
)
def test_each_error_says_what_happened_and_what_to_do(error: Exception, kind: type[Trouble], words: str) -> None:
    translated = translate_error(error, "c")
    assert type(translated) is kind
    assert words in str(translated)


def test_user_data_is_removed_from_novas_error_messages() -> None:
    quoted = encoded("#cloud-config\n" + "-----BEGIN OPENSSH PRIVATE KEY-----\n" * 20)
    text = f"Invalid input for field/attribute server. Value: {{'name': 'a b', 'user_data': '{quoted}'}}. 'a b' is bad"
    for error in (answer(400, text), sdk.SDKException(text)):
        message = str(translate_error(error, "c"))
        assert "'user_data': '…'}. 'a b' is bad" in message
        assert quoted[:40] not in message


def test_errors_from_elsewhere_are_not_translated() -> None:
    mistake = KeyError("ours")
    assert translate_error(mistake, "c") is mistake


class Waits(list[float]):
    async def __call__(self, seconds: float) -> None:
        self.append(seconds)


class Session(SimpleNamespace):
    """A login that succeeds if it `answers`, and counts its uses."""

    timeout: Any = 60.0
    asked = 0

    def get_token(self) -> str:
        self.asked += 1
        self.answers()
        return "token"


def _calls(
    waits: Callable[[float], Awaitable[None]], retry_timeout: float = 60.0, session: Session | None = None
) -> Calls:
    """Calls whose connections share one session."""
    connection = SimpleNamespace(close=lambda: None, session=session or Session(answers=lambda: None))
    return Calls(SimpleNamespace(cloud="c", connect=lambda: connection), waits, retry_timeout)


class Flaky:
    """Fails a number of times, then succeeds."""

    def __init__(self, *errors: Exception) -> None:
        self.errors = list(errors)

    def __call__(self, cloud: object) -> str:
        if self.errors:
            raise self.errors.pop(0)
        return "answer"


async def test_a_query_is_retried_after_the_clouds_retry_after() -> None:
    waits = Waits()
    calls = _calls(waits)
    assert await calls.query(Flaky(answer(429, headers={"Retry-After": "7"}), answer(503), answer(503))) == "answer"
    assert (len(waits), waits[0]) == (3, 7.0)
    assert all(0.25 <= wait <= 8.0 for wait in waits[1:])
    await calls.close()


async def test_retries_end_at_the_timeout() -> None:
    waits = Waits()
    calls = _calls(waits, retry_timeout=3.0)
    with pytest.raises(Busy, match="it answers 503"):
        await calls.query(Flaky(*[answer(503)] * 50))
    assert sum(waits) <= 3.0
    await calls.close()


async def test_request_time_counts_towards_the_retry_timeout() -> None:
    attempts: list[int] = []

    def hang(cloud: object) -> None:
        attempts.append(1)
        time.sleep(0.2)
        raise auth.ConnectFailure("no answer")

    calls = _calls(Waits(), retry_timeout=0.7)
    with pytest.raises(Unreachable):
        await calls.query(hang)
    assert len(attempts) <= 2
    await calls.close()


async def test_an_unanswered_login_fails_all_waiting_calls() -> None:
    def fail() -> None:
        time.sleep(0.1)
        raise auth.ConnectFailure("no answer")

    session = Session(answers=fail)
    calls = _calls(Waits(), retry_timeout=0.3, session=session)
    errors = await asyncio.gather(*(calls.query(Flaky()) for _ in range(9)), return_exceptions=True)
    assert {type(error) for error in errors} == {Unreachable}
    assert session.asked <= 3
    await calls.close()


async def test_a_hanging_login_times_out_and_does_not_block_closing() -> None:
    """Neither closing nor the end of the program waits for a request without a response."""
    answered = threading.Event()
    calls = _calls(Waits(), retry_timeout=0.2, session=Session(answers=answered.wait))
    with pytest.raises(Unreachable, match="no answer to the login within 0 s"):
        await calls.query(Flaky())
    await calls.close()
    assert all(thread.daemon for thread in threading.enumerate() if thread.name.startswith("openstack"))
    answered.set()


async def test_the_connect_timeout_is_shorter_than_the_read_timeout() -> None:
    session = Session(answers=lambda: None)
    calls = _calls(Waits(), session=session)
    await calls.execute(Flaky())
    assert session.timeout == (5.0, 60.0)
    await calls.close()


async def test_slow_calls_are_reported_once(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("core.providers.openstack.client.slow_calls.NOTICE_DELAY", 0.5)
    lines = Report()

    async def until_told(_: float) -> None:
        while not lines:
            await asyncio.sleep(0.01)

    calls = _calls(until_told)
    with reporting_to(lines):
        await asyncio.gather(*(calls.query(Flaky(answer(503), answer(503))) for _ in range(3)))
        await calls.query(Flaky())
    assert lines == ["cloud c: it answers 503: said; retrying for at most 60 s"]
    await calls.close()


async def test_a_write_is_not_retried() -> None:
    waits = Waits()
    calls = _calls(waits)
    with pytest.raises(Transient):
        await calls.execute(Flaky(answer(503)))
    assert waits == []
    await calls.close()
