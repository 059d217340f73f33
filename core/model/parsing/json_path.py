"""JSONPath in the dialect of kubectl's custom columns: `.status.conditions[?(@.type=="Ready")].status`.

It differs from RFC 9535 in its names, which may contain any character and escape a dot with a backslash, and in that
braces and the leading dot are optional (kubectl: pkg/cmd/get/customcolumn.go, `RelaxedJSONPathExpression`).
"""

from __future__ import annotations

import json
import re
from collections.abc import Callable
from functools import cache
from typing import Any

Finder = Callable[[Any], list[Any]]
"""Returns the values that a path selects in decoded JSON."""

_TOKEN = re.compile(
    r"""(?P<literal>"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|(?<=[=<>\s])-?\d+\.\d+)"""
    r"""|(?P<dots>\.\.?)(?P<name>(?:\\.|[^\\.\[\](){}\s=!<>,*'"$@|&])+)"""
)


@cache
def compile_path(path: str) -> Finder:
    """Compile a path.

    Raises:
        ValueError: it is not valid; the message says why.
    """
    import jsonpath

    try:
        return jsonpath.compile(_standard(path), strict=True).findall
    except jsonpath.JSONPathError as error:
        raise ValueError(f"{path} is not a JSONPath such as .spec.containers[*].image: {error.message}") from None


def _standard(path: str) -> str:
    """The same path in the syntax of RFC 9535."""
    text = path.strip()
    text = (text[1:-1].strip() if text.startswith("{") and text.endswith("}") else text).removeprefix("$")
    return "$" + _TOKEN.sub(_bracketed, text if text.startswith((".", "[")) else f".{text}")


def _bracketed(token: re.Match[str]) -> str:
    if token["literal"]:
        return token["literal"]
    name = json.dumps(re.sub(r"\\(.)", r"\1", token["name"]))
    return f"..[{name}]" if token["dots"] == ".." else f"[{name}]"
