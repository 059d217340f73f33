"""How the API words the mistakes of a request, and what a running server does about one in its settings."""

from __future__ import annotations

import base64
import json

import pytest

from tests.server.serving import LAB, Api, Server, metric
from tests.simulator.home import document

JSON = "application/json"
TOKEN = {"name": "a", "seconds": 60, "administrator": True}


@pytest.mark.parametrize(
    ("body", "kind", "status", "message"),
    [
        (b'{"name": "a"}', "application/x-www-form-urlencoded", 422, "x-www-form-urlencoded` – send JSON with"),
        (b"name: a", None, 422, "no `Content-Type` – send JSON with `Content-Type: application/json`"),
        (b"name: a", JSON, 422, "line 1, column 1 – send an object in braces"),
        (b'{\n"name": "a",\n}', JSON, 422, "remove the comma after the last item"),
        (b"{\n\"name\": 'hunter2'}", JSON, 422, "line 2, column 9 – write texts in double quotes"),
        ('{\n"name": "é"}'.encode("latin-1"), JSON, 400, "not valid UTF-8 in line 2 (byte 12) – send it in"),
        (b"[" * 100_000, JSON, 400, "nested too deeply"),
        (b"[]", JSON, 422, "body: found a list; allowed: a mapping"),
        (b"", JSON, 422, "body: found nothing"),
    ],
    ids=range(9),
)
def test_a_body_that_cannot_be_read(empty: Server, body: bytes, kind: str | None, status: int, message: str) -> None:
    answer = empty.admin.request("POST", "/tokens", {"Content-Type": kind} if kind else {}, data=body)
    assert (answer.status_code, answer.json()["kind"]) == (status, "invalid-request")
    assert message in answer.json()["message"] and "hunter2" not in answer.text


@pytest.mark.parametrize(
    ("path", "body", "place", "advice"),
    [
        ("/tokens", TOKEN | {"seconds": "hunter2"}, "body.seconds: found a text", "a whole number, without quotes"),
        ("/tokens", TOKEN | {"seconds": 0}, "body.seconds: found a number", "at least 1"),
        ("/tokens", TOKEN | {"name": "hunter2!"}, "body.name: found a text", "at most 48 letters"),
        ("/tokens", TOKEN | {"secnds": "hunter2"}, "body.secnds: found the unknown field", "did you mean `seconds`?"),
        ("/tokens", TOKEN | {"\ud800": 1}, "body", "allowed:"),
        ("/tokens", {"name": "a"}, "body.seconds: found nothing", "required"),
        ("/tokens", TOKEN | {"permissions": "hunter2"}, "body.permissions: found a text", "in brackets"),
        (
            "/tokens",
            TOKEN | {"permissions": [{"environments": ["a"], "role": "veiw"}]},
            "body.permissions[0].role: found a text",
            "did you mean `view`?",
        ),
        (f"{LAB}/plans", {"action": "delpoy"}, "body.action: found a text", "did you mean `deploy`?"),
        (f"{LAB}/plans", {"document": {"text": "", "fil": ""}}, "body.document.fil", "did you mean `file`?"),
        (f"{LAB}/plans", {"document": {"text": "", "secrets": {"env:A": "hunter2!"}}}, "body.document.s", "base64"),
        (f"{LAB}/plans", {"document": {"text": "", "secrets": {"k" * 2000: ""}}}, "body.document.s", "…` as a name"),
        ("/environments/Lab/plans", {}, "path.environment: found a text", "lower-case letters"),
    ],
)
def test_a_wrong_field(empty: Server, path: str, body: object, place: str, advice: str) -> None:
    failure = empty.admin("POST", path, body, status=422)
    assert failure["kind"] == "invalid-request" and "hunter2" not in json.dumps(failure)
    assert failure["message"].startswith(place) and advice in failure["message"]


def test_a_wrong_parameter_route_or_method(empty: Server) -> None:
    message = empty.admin("GET", "/journal?most=many", status=422)["message"]
    assert message == "query.most: found a text; allowed: a whole number"
    failure = empty.admin("GET", "/tokns", status=404)
    assert (failure["kind"], failure["what"]) == ("not-found", "there is no route GET /api/v1/tokns")
    assert "no route PUT" in empty.admin("PUT", "/tokens", status=405)["message"]


def test_base64_may_have_line_breaks(empty: Server) -> None:
    body = {"text": document(), "secrets": {"env:A": base64.encodebytes(b"x" * 100).decode()}}
    empty.admin("POST", f"{LAB}/problems", body)


def test_a_misspelt_table_is_logged_and_measured(empty: Server) -> None:
    def is_valid(text: str) -> float:
        empty.configure(text)
        return metric(empty.admin, "settings_valid")

    oidc = 'oidc = {issuer = "https://127.0.0.1:1", client_id = "former"}'
    assert (is_valid(f"[server]\n{oidc}"), is_valid(f"[sever]\n{oidc}")) == (1, 0)
    assert Api(empty, "")("GET", "/login")["provider"]["client_id"] == "former"
    assert "config.toml:1: sever: found the unknown field" in empty.log.read_text()
    assert is_valid("") == 1
