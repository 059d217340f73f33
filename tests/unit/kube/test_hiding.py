"""What hides secrets in incident reports: in every way in which a value can be written."""

from __future__ import annotations

import base64
import json
from typing import Any
from urllib.parse import quote

import pytest
from hypothesis import given
from hypothesis import strategies as st

from core.kube.incidents.hiding import Hider
from core.kube.objects import to_yaml
from core.support.redact import HIDDEN, redact

SECRETS = st.lists(st.text(st.characters(codec="utf-8", exclude_categories=["Cs", "Cc", "Z"]), min_size=6), min_size=1)


def _pod(env: list[Any], args: list[str]) -> dict[str, Any]:
    container = {"name": "main", "env": env, "args": args}
    return {
        "kind": "Pod",
        "metadata": {"name": "web", "annotations": {"note": "x"}},
        "spec": {"containers": [container]},
    }


@given(SECRETS)
def test_no_known_secret_stays_in_any_form(secrets: list[str]) -> None:
    hider = Hider(secrets)
    env = [{"name": f"V{number}", "value": f"a {secret} b"} for number, secret in enumerate(secrets)]
    text = to_yaml(hider.manifest(_pod(env, secrets)))
    lines = [form for secret in secrets for form in (secret, json.dumps({"x": secret}), quote(secret, safe=""))]
    text += hider.text("\n".join([*lines, *(base64.b64encode(secret.encode()).decode() for secret in secrets)]))
    for secret in secrets:
        assert secret not in text.replace(HIDDEN, "\0")


def test_variables_and_arguments_that_are_called_secret_are_hidden() -> None:
    env = [{"name": "DB_PASSWORD", "value": "hunter2"}, {"name": "PORT", "value": "8080"}]
    (container,) = Hider(()).manifest(_pod(env, ["--token", "abcdef", "--port", "8080"]))["spec"]["containers"]
    assert [one["value"] for one in container["env"]] == [HIDDEN, "8080"]
    assert container["args"] == ["--token", HIDDEN, "--port", "8080"]


@pytest.mark.parametrize(
    "text",
    [
        "redis://:hunter2@cache:6379",
        "Authorization: Bearer hunter2hunter2",
        "AWS_SECRET_ACCESS_KEY=hunter2",
        '{"secretKey": "hunter2"}',
        "starting with --db-password hunter2",
        "sent eyJhbGciOiJI.hunter2hunter2.c2ln",
    ],
)
def test_what_looks_like_a_secret_is_hidden_in_logs(text: str) -> None:
    assert "hunter2" not in redact(text)


@pytest.mark.parametrize("piece", ["a", "a-", "://a", "--token", "password "])
def test_the_time_does_not_grow_with_the_square_of_a_lines_length(piece: str) -> None:
    """It would take minutes: the time limit of tests would end it."""
    line = piece * (100_000 // len(piece))
    assert "hunter2" not in redact(f"{line} password=hunter2")
