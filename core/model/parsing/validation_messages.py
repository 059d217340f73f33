"""Converts validation errors to messages with what was found and what is allowed."""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING

from core.model.base import CUSTOM_ERROR, Path, invisible_character, suggestion
from core.model.parsing.confusables import describe_character, find_confusable
from core.model.parsing.schema_lookup import known_kinds, look_up
from core.model.parsing.yaml_reader import Position, Tree
from core.support.redact import may_be_secret

if TYPE_CHECKING:
    from pydantic import BaseModel, ValidationError
    from pydantic_core import ErrorDetails

_SECRETS = frozenset({"credentials", "logins", "registry_logins", "passphrase", "secret", "sudo_password"})
"""Fields that refer to a secret; an invalid value may be the secret itself."""

_HIDDEN = _SECRETS | {"content", "env", "login", "values", "webhook", "passphrase_file", "client_secret_file"}
"""Fields that may contain a secret, intentionally or by mistake."""

_MAX_LENGTH = 60
_FOLLOW_UP_ERRORS = ("default_factory_not_called",)
"""Errors caused by another invalid field, which is reported separately."""

_PATTERN = "string_pattern_mismatch"
"""The error for a text that does not match a pattern; all patterns only allow ASCII letters."""

_KIND_ERRORS = ("union_tag_invalid", "union_tag_not_found")


@dataclass(frozen=True, slots=True)
class Explained:
    """An error at a path of the document."""

    path: Path
    found: str
    allowed: str


def causes(error: ValidationError) -> list[ErrorDetails]:
    """The errors that are not caused by other errors."""
    details = error.errors(include_url=False, include_input=False)
    return [item for item in details if item["type"] not in _FOLLOW_UP_ERRORS]


def explain(error: ErrorDetails, tree: Tree, model: type[BaseModel]) -> Explained:
    """Explain an error, with its path in the document (pydantic's contains additional tags for unions).

    A character that only looks like YAML syntax is reported instead, because it is the cause.
    """
    explained = _explain(error, tree, model)
    position = tree.positions.get(explained.path)
    source_text = f"{explained.path[-1] if explained.path else ''}{position.raw if position else ''}"
    confusable = (
        None if source_text.isascii() else find_confusable(tree.source(tree.line(explained.path)), within=source_text)
    )
    return Explained(explained.path, *confusable) if confusable else explained


def _explain(error: ErrorDetails, tree: Tree, model: type[BaseModel]) -> Explained:
    kind = error["type"]
    path = document_path(error["loc"], tree, missing=kind == "missing")
    if kind in _KIND_ERRORS:
        return _unknown_kind(path, tree, model)
    if kind == "extra_forbidden":
        return _unknown_field(path, tree, model)
    if error["loc"][-1:] == ("[key]",):
        name = shorten(str(path[-1]).partition("=")[0])
        return Explained(path[:-1], f"`{name}` as a name", _allowed_key(error, path, tree, model))
    position = tree.positions.get(path)
    actual = (
        "nothing"
        if kind == "missing" or position is None
        else describe_value(path, position, ascii_only=kind == _PATTERN)
    )
    return Explained(path, actual, _allowed(error, path, tree, model))


def document_path(loc: tuple[int | str, ...], tree: Tree, *, missing: bool = False) -> Path:
    """Convert a pydantic location to a path in the document; for a `missing` field the last part is kept."""
    path: Path = ()
    tagged = set[Path]()
    for index, part in enumerate(loc):
        # The tag of a union comes first, and may also be the name of a field, as in `{kind: claim, claim: data}`.
        kind = tree.positions.get((*path, "kind"))
        if kind and kind.raw == part and path not in tagged:
            tagged.add(path)
        elif (*path, part) in tree.positions or (missing and index == len(loc) - 1):
            path = (*path, part)
    return path


def describe_value(path: Path, position: Position, *, ascii_only: bool = False) -> str:
    """Describe a value; for one that may be a secret, only its type is shown.

    With `ascii_only`, the first non-ASCII letter is named, because it may look like an ASCII one.
    """
    if position.value_type in ("mapping", "list"):
        return f"a {position.value_type}"
    if position.value_type == "nothing":
        return "nothing"
    if _may_be_secret(path, position.raw):
        return f"a {position.value_type} (not shown)"
    actual = f'"{shorten(position.raw)}"' if position.value_type == "text" else shorten(position.raw)
    character = invisible_character(position.raw) or next(
        (letter for letter in position.raw if ascii_only and not letter.isascii()), ""
    )
    return f"{actual} with {describe_character(character)}" if character else actual


def _may_be_secret(path: Path, raw: str) -> bool:
    """Whether a value may be a secret: because of its field, or because it looks like one."""
    login = "@" in raw and not {"registry", "http_proxy", "repository"}.isdisjoint(path)
    return login or may_be_secret(raw) or not _HIDDEN.isdisjoint(path)


def secret_part(path: Path) -> Path | None:
    """The beginning of the path up to a field that refers to a secret, or None."""
    return next((path[: index + 1] for index, part in enumerate(path) if part in _SECRETS), None)


def shorten(text: str) -> str:
    """Shorten a text, and replace invisible characters."""
    safe = "".join("�" if invisible_character(letter) else letter for letter in text[: _MAX_LENGTH + 1])
    return safe if len(text) <= _MAX_LENGTH else f"{safe[:_MAX_LENGTH]}…"


def _allowed(error: ErrorDetails, path: Path, tree: Tree, model: type[BaseModel]) -> str:
    if error["type"] == CUSTOM_ERROR:
        return str(error["ctx"]["allowed"])
    schema, position = look_up(model, tree.data, path), tree.positions.get(path)
    allowed, is_unquoted = schema.allowed, position and position.value_type in ("number", "truth value")
    if error["type"] == "string_type" and position and is_unquoted and schema.matches(position.raw):
        example = "" if _may_be_secret(path, position.raw) else f': "{shorten(position.raw)}"'
        return f"{allowed} – in quotes{example}"
    return allowed


def _allowed_key(error: ErrorDetails, path: Path, tree: Tree, model: type[BaseModel]) -> str:
    if error["type"] == CUSTOM_ERROR:
        return str(error["ctx"]["allowed"])
    return look_up(model, tree.data, path[:-1]).key_allowed


def _unknown_field(path: Path, tree: Tree, model: type[BaseModel]) -> Explained:
    """Explain an unknown field. Its name is hidden inside a reference to a secret, because it may be the secret."""
    owner = look_up(model, tree.data, path).owner
    valid_names = list(owner.model_fields) if owner else []
    allowed = f"one of {', '.join(valid_names)}"
    if secret_part(path) is not None:
        return Explained(path[:-1], "an unknown field (not shown)", allowed)
    name = str(path[-1])
    return Explained(path, f"the unknown field `{shorten(name)}`", f"{allowed}{suggestion(name, valid_names)}")


def _unknown_kind(path: Path, tree: Tree, model: type[BaseModel]) -> Explained:
    valid_names = known_kinds(model, tree.data, path)
    path = (*path, "kind")
    position = tree.positions.get(path)
    hint = suggestion(position.raw, valid_names) if position else ""
    actual = describe_value(path, position, ascii_only=True) if position else "nothing"
    return Explained(path, actual, f"one of {', '.join(valid_names)}{hint}")
