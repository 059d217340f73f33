"""No message advises deleting something that may hold data."""

from __future__ import annotations

import ast
import re
from collections.abc import Iterator

from tests.unit.source_files import sources

_ADVICE = re.compile(
    r"(?:^|[,;:–] |\b(?:or|then|and) )(?:delete|destroy|remove|uninstall|wipe) (?:it|them|the|this|all|one|those)\b"
)

WITHOUT_DATA = {
    "delete this file: the built-in table is used without it",
    "remove all ports but one",
    "remove it, or choose a cloud with a user's login",
    "remove it (`docker network rm ",
    "remove the applications' containers and `docker network rm ",
    "remove the comma after the last item",
    "remove the pod's finalizers",
    "remove the cause and deploy again",
    "remove the limit",
}
"""The advice that was checked, and is about something without data."""


def advice_in(source: str) -> Iterator[str]:
    """The texts of everything that is named `fix`."""
    for node in ast.walk(ast.parse(source)):
        match node:
            case ast.keyword(arg="fix", value=value) | ast.Assign(targets=[ast.Name(id="fix")], value=value):
                texts = (part.value for part in ast.walk(value) if isinstance(part, ast.Constant))
                yield from (text for text in texts if isinstance(text, str))


def test_advice_to_delete_is_only_about_what_has_no_data() -> None:
    texts = (file.read_text(encoding="utf-8") for file in sources())
    suspects = (text for text in texts if "fix" in text and _ADVICE.search(text.replace('"', ", ")))
    matches = (_ADVICE.search(advice) for text in suspects for advice in advice_in(text))
    deleting = {match.string[match.start() :].lstrip(",;:– ").removeprefix("or ") for match in matches if match}
    assert deleting - WITHOUT_DATA == set()
