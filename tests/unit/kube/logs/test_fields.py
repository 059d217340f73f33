"""The severity and the fields of log lines."""

from __future__ import annotations

import json
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from core.api.live.log_fields import fields, json_fields, severity, value_at


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("I0102 15:04:05.000000       1 main.go:5] begun", "info"),
        ("E0102 15:04:05.000000       1 main.go:5] failed", "error"),
        ('{"level":"warn","msg":"x"}', "warning"),
        ('{"severity":"ERROR"}', "error"),
        ('{"log.level":"debug"}', "debug"),
        ('{"log":{"level":"fatal"}}', "fatal"),
        ('{"level":50,"msg":"pino"}', "error"),
        ('{"msg":"no level", "error": null}', ""),
        ("time=2026-01-01T00:00:00Z level=info msg=x", "info"),
        ("2026-01-01 00:00:00 WARNING something", "warning"),
        ("2026/01/01 00:00:00 [error] 7#7: *1 open() failed", "error"),
        ("[ERROR] it broke", "error"),
        ("no error was found", ""),
        ("GET /error 200", ""),
        ("", ""),
    ],
)
def test_the_severity_of_a_line(text: str, expected: str) -> None:
    assert severity(text) == expected


@given(st.text())
def test_every_line_can_be_parsed(text: str) -> None:
    assert severity(text) in ("", "trace", "debug", "info", "warning", "error", "fatal")
    assert all(isinstance(name, str) for name in fields(text))


@given(st.dictionaries(st.text(), st.integers() | st.text() | st.none(), max_size=5))
def test_fields_of_json_lines(line_fields: dict[str, Any]) -> None:
    text = json.dumps(line_fields)
    assert json_fields(text) == line_fields


def test_fields_of_logfmt_and_plain_lines() -> None:
    assert fields('level=info msg="two words" n=1') == {"level": "info", "msg": "two words", "n": "1"}
    assert fields("a=1 is no logfmt") == {}


def test_a_field_is_found_by_path_or_name() -> None:
    line_fields = {"a": {"b": 1}, "a.c": 2}
    assert (
        value_at(line_fields, "a.b"),
        value_at(line_fields, "a.c"),
        value_at(line_fields, "a.d"),
        value_at(line_fields, "x"),
    ) == (
        1,
        2,
        None,
        None,
    )
