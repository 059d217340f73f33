"""Describes the mistakes of a request like those of a document, but never quotes a value, which may be a secret."""

from __future__ import annotations

import json
from collections.abc import Mapping
from functools import cache
from typing import Any

from fastapi.exceptions import RequestValidationError, WebSocketRequestValidationError
from fastapi.requests import HTTPConnection
from pydantic import BaseModel, create_model
from starlette.exceptions import HTTPException

from core.api.team.errors import InvalidRequest
from core.model.base import Path, dotted_path, suggestion
from core.model.parsing.validation_messages import explain, shorten
from core.model.parsing.yaml_reader import Position, Tree, type_of
from core.model.schema.declaration import NAME_RULE

_MOST = 20

_ALLOWED = {
    "string_type": "a text in quotes",
    "string_unicode": "a text in valid Unicode",
    "string_too_short": "a text with a length of at least {min_length}",
    "string_too_long": "a text of at most {max_length} characters",
    "too_long": "at most {max_length} items",
    "greater_than_equal": "a number of at least {ge}",
    "less_than_equal": "a number of at most {le}",
    "literal_error": "{expected}",
    "value_error": "{error}",
    "int_type": "a whole number, without quotes",
    "bool_type": "true or false, without quotes",
    "bool_parsing": "true or false",
    **dict.fromkeys(("int_parsing", "int_parsing_size", "int_from_float"), "a whole number"),
    **dict.fromkeys(("float_type", "float_parsing", "finite_number"), "a number"),
    **dict.fromkeys(("tuple_type", "list_type"), 'a list in brackets, such as ["a", "b"]'),
    **dict.fromkeys(("dict_type", "model_type", "model_attributes_type"), 'a mapping in braces, {{"NAME": …}}'),
    "missing": "a value, because this is required; `/docs` describes it",
}
"""The text for the allowed values, by the type of pydantic's error.

The descriptions of the API's fields say what they mean, not what is allowed.
"""

_PARAMETERS = {
    "environment": NAME_RULE,
    "machine": "a machine's name in lower-case letters, digits, dots and dashes",
    "unit": "the name of a systemd unit, such as `kubelet`",
    "terminal": "a terminal's type, such as `xterm`",
    "last-event-id": "the `id` of an event of this stream",
}
"""The text for the allowed values of each parameter that has a pattern."""

_JSON_FIXES = {
    "Expecting property name": "write each name in double quotes",
    "Expecting ',' delimiter": "put a comma between items, and close each bracket and brace",
    "Expecting ':' delimiter": "put a colon after each name",
    "Expecting value": "write texts in double quotes, and `true`, `false` and `null` in lower case",
    "Unterminated string": "end the text with a double quote",
    "Invalid control character": r"write a line break in a text as `\n`, and a tab as `\t`",
    "Invalid \\": r"write a backslash as `\\`",
    "Extra data": "send one object",
}
"""Advice for invalid JSON, by the beginning of the message from Python's `json`."""


def invalid_request(
    connection: HTTPConnection, error: RequestValidationError | WebSocketRequestValidationError
) -> InvalidRequest:
    body, details = getattr(error, "body", None), error.errors()[:_MOST]
    if isinstance(error.__cause__, json.JSONDecodeError):
        return _invalid_json(error.__cause__)
    if isinstance(body, bytes):
        kind = connection.headers.get("content-type")
        actual = f"`Content-Type: {shorten(kind)}`" if kind else "no `Content-Type`"
        fix = "send JSON with `Content-Type: application/json`, as `curl --json` does"
        return InvalidRequest(f"the body was not read, because the request has {actual}", fix=fix)
    field = getattr(connection.scope.get("route"), "body_field", None)
    model = _request_model(field.field_info.annotation if field else None)
    mistakes = dict.fromkeys(_mistake(detail, body, model) for detail in details)
    return InvalidRequest("\n".join(mistakes).encode(errors="replace").decode())


def describe_refusal(connection: HTTPConnection, error: HTTPException) -> InvalidRequest:
    """The error for a request that FastAPI refuses before it calls a route."""
    if isinstance(cause := error.__cause__, UnicodeDecodeError):
        line = cause.object.count(b"\n", 0, cause.start) + 1
        what = f"the body is not valid {cause.encoding.upper()} in line {line} (byte {cause.start + 1})"
        return InvalidRequest(what, fix="send it in the encoding UTF-8")
    if isinstance(cause, RecursionError | ValueError):
        return InvalidRequest("the body is nested too deeply, or has a number with thousands of digits")
    if error.status_code in (404, 405):
        route = f"{connection.scope.get('method', 'GET')} {shorten(connection.url.path)}"
        return InvalidRequest(f"there is no route {route}", fix="`/docs` lists the routes with their methods")
    return InvalidRequest(error.detail)


def _invalid_json(error: json.JSONDecodeError) -> InvalidRequest:
    around = error.doc[: error.pos].rstrip()[-1:] + error.doc[error.pos :].lstrip()[:1]
    fix = next((fix for start, fix in _JSON_FIXES.items() if error.msg.startswith(start)), error.msg)
    if around in (",}", ",]") or "trailing comma" in error.msg:
        fix = "remove the comma after the last item"
    elif not error.doc.lstrip().startswith(("{", "[")):
        fix = "send an object in braces; a document in YAML goes into its field `text`"
    return InvalidRequest(f"the body is not valid JSON in line {error.lineno}, column {error.colno}", fix=fix)


@cache
def _request_model(body: Any) -> type[BaseModel]:
    """A model that wraps the body, so that the locations of FastAPI's errors are paths in it."""
    return create_model("Request", body=(body, ...))


def _mistake(detail: Any, body: object, model: type[BaseModel]) -> str:
    place, kind = detail["loc"], detail["type"]
    tree = _tree({"body": body} if place[0] == "body" else {place[0]: {place[1]: detail.get("input")}}, place)
    explained = explain(detail, tree, model)
    actual, position = explained.found, tree.positions.get(explained.path)
    is_of_value = kind not in ("extra_forbidden", "missing") and place[-1] != "[key]"
    if is_of_value and position and position.value_type != "nothing":
        actual = f"a {position.value_type}"
    path = tuple(shorten(part) if isinstance(part, str) else part for part in explained.path)
    return f"{dotted_path(path)}: found {actual}; allowed: {_allowed(detail, explained.allowed)}"


def _allowed(detail: Mapping[str, Any], described: str) -> str:
    kind, context = detail["type"], detail.get("ctx", {})
    if kind == "string_pattern_mismatch" and detail["loc"][0] != "body":
        return _PARAMETERS.get(detail["loc"][1], f"a text that matches `{context['pattern']}`")
    allowed = _ALLOWED[kind].format_map(context) if kind in _ALLOWED else described
    if kind == "literal_error" and isinstance(detail["input"], str):
        return allowed + suggestion(shorten(detail["input"]), allowed.split("'")[1::2])
    return allowed


def _tree(data: Any, place: Path) -> Tree:
    """A tree of the data with the types of the values on the path to one place, but none of their texts."""
    tree, path = Tree("", data, {(): Position(1, "mapping")}), Path()
    for part in place:
        if part in (data if isinstance(data, dict) else range(len(data)) if isinstance(data, list) else ()):
            data, path = data[part], (*path, part)
            tree.positions[path] = Position(1, type_of(data))
    return tree
