"""Extracts severity and fields (JSON or logfmt) from log lines; only used for displayed lines."""

from __future__ import annotations

import json
import re
from collections.abc import Mapping
from typing import Any, Literal

import msgspec

Severity = Literal["trace", "debug", "info", "warning", "error", "fatal", ""]

_WORDS: Mapping[str, Severity] = {
    "trace": "trace",
    "debug": "debug",
    "dbg": "debug",
    "info": "info",
    "information": "info",
    "notice": "info",
    "warn": "warning",
    "warning": "warning",
    "err": "error",
    "error": "error",
    "fatal": "fatal",
    "panic": "fatal",
    "crit": "fatal",
    "critical": "fatal",
    "alert": "fatal",
    "emerg": "fatal",
    "traceback": "error",
}
# klog, the format of the Kubernetes components: I0102 15:04:05.000000
_KLOG = re.compile(r"^([IWEF])\d{4} \d\d:\d\d:\d\d")
_KLOG_LETTERS: Mapping[str, Severity] = {"I": "info", "W": "warning", "E": "error", "F": "fatal"}
_FIELD = re.compile(r"""["']?\b(?:level|lvl|severity|loglevel)\b["']?\s*[:=]\s*["']?([A-Za-z]+)""", re.IGNORECASE)
_FIRST = re.compile(r"(trace|debug|info|notice|warn|warning|error|fatal|panic|critical|traceback)\b", re.IGNORECASE)
# After the first word, only words in capitals or brackets count: "no error" is not an error.
_HEAD = re.compile(r"(?:^|[\s\[(|])(TRACE|DEBUG|INFO|NOTICE|WARN|WARNING|ERROR|FATAL|PANIC|CRITICAL)(?=[\s\]):|]|$)")
_BRACKETS = re.compile(r"\[(trace|debug|info|notice|warn|warning|error|crit|alert|emerg)\]")
_LOOKED_AT = 200
_LEVELS: tuple[tuple[int, Severity], ...] = (
    (60, "fatal"),
    (50, "error"),
    (40, "warning"),
    (30, "info"),
    (20, "debug"),
    (0, "trace"),
)
"""The numeric levels of pino and bunyan."""
# Words without a value are consumed as well: looking again from each of their letters takes a time that grows with the
# square of the line.
_PAIR = re.compile(r'([A-Za-z_][\w.\-]*+)(?:=("(?>(?:[^"\\]+|\\.)*)"|\S*))?')
_FEWEST_PAIRS = 2
_document = msgspec.json.Decoder(dict[str, Any])
_NAMES = ("level", "lvl", "severity", "loglevel", "log.level")


def severity(text: str) -> Severity:
    """The severity of a line, "" if unknown; only the first 200 characters are searched, except in JSON."""
    if text.startswith("{") and (document := json_fields(text)) is not None:
        return severity_of(document)
    beginning = text[:_LOOKED_AT]
    if klog := _KLOG.match(beginning):
        return _KLOG_LETTERS[klog[1]]
    match = (
        _FIELD.search(beginning) or _BRACKETS.search(beginning) or _HEAD.search(beginning) or _FIRST.match(beginning)
    )
    return _WORDS.get(match[1].lower(), "") if match else ""


def severity_of(parsed: Mapping[str, Any]) -> Severity:
    """The severity in the fields of a line, "" if there is none."""
    for name in _NAMES:
        value = value_at(parsed, name)
        if isinstance(value, str):
            return _WORDS.get(value.lower(), "")
        if isinstance(value, int) and not isinstance(value, bool):
            return next((word for least, word in _LEVELS if value >= least), "")
    return ""


def json_fields(text: str) -> dict[str, Any] | None:
    """The fields of a line that is a JSON object, otherwise None."""
    if not text.lstrip().startswith("{"):
        return None
    try:
        return _document.decode(text)
    except (msgspec.DecodeError, UnicodeEncodeError, RecursionError):
        return None


def fields(text: str) -> dict[str, Any]:
    """The fields of a line in JSON, or in logfmt with at least two fields; otherwise none."""
    parsed = json_fields(text)
    if parsed is not None:
        return parsed
    pairs = [(pair[1], pair[2]) for pair in _PAIR.finditer(text) if pair[2] is not None]
    if len(pairs) < _FEWEST_PAIRS:
        return {}
    return {name: _unquoted(value) for name, value in pairs}


def value_at(parsed: Mapping[str, Any], path: str) -> Any:
    """The field with this name or at this dotted path, None if there is none."""
    if path in parsed:
        return parsed[path]
    value: Any = parsed
    for name in path.split("."):
        if not isinstance(value, Mapping) or name not in value:
            return None
        value = value[name]
    return value


def _unquoted(value: str) -> str:
    if not value.startswith('"'):
        return value
    try:
        return str(json.loads(value))
    except ValueError:
        return value.strip('"')
