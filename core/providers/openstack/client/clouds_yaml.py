"""Reads clouds.yaml and secure.yaml in any usual encoding, with the fields of a login exactly as they are written.

openstacksdk would read them in the locale's encoding, take a password `0123` for 83, and skip a file that it cannot
parse. Then it would not find the cloud, or take one of the same name from the next file (`_load_yaml_json_file` in its
openstack/config/loader.py).
"""

from __future__ import annotations

import json
from collections.abc import Iterable
from pathlib import Path
from typing import Any

import yaml

from core.model.parsing.encoding import EncodingError, decode_text
from core.model.parsing.yaml_reader import UnreadableYaml, read
from core.support.errors import Refusal

_STRING_FIELDS = ("auth", "region_name")
"""Fields of a cloud whose values are always text, whatever type YAML would give them."""


_YAML_ERRORS = (yaml.YAMLError, ValueError, RecursionError, LookupError, AttributeError)
"""Exceptions of PyYAML; the last three are for deeply nested brackets and for tags that do not match their values."""


def first_file(paths: Iterable[str], cloud: str) -> tuple[str, Any] | tuple[None, None]:
    """The first of these files that exists, with its content.

    Raises:
        Refusal: the file cannot be read, or has no fields for this cloud.
    """
    for file in paths:
        path = Path(file)
        try:
            if path.is_file():
                return file, _parsed(path, cloud)
        except PermissionError:
            # As in openstacksdk, the next file is tried, which may be the user's own.
            continue
        except OSError as error:
            raise Refusal(
                f"it cannot be read: {error.strerror}", where=file, fix="check that it is a file you may read"
            ) from error
        except Refusal as refusal:
            refusal.where = file
            raise
    return None, None


def _parsed(path: Path, cloud: str) -> Any:
    try:
        text = decode_text(path.read_bytes())
        if path.suffix == ".json":
            return json.loads(text)
        content, verbatim = yaml.safe_load(text), yaml.load(text, _VerbatimLoader)
    except EncodingError as error:
        raise Refusal(f"line {error.line} has {error.found}", fix=error.fix) from None
    except json.JSONDecodeError as error:
        raise Refusal(f"line {error.lineno} is not JSON: {error.msg}", fix="correct it there") from None
    except _YAML_ERRORS as error:
        raise _syntax_error(text, error) from None
    if content is not None and not isinstance(content, dict):
        fix = "take the clouds.yaml that the dashboard offers; after an openrc file in a shell the cloud is `envvars`"
        raise Refusal("it has no field `clouds`", fix=fix)
    _refuse_duplicates(text, cloud)
    return _as_written(content, verbatim, cloud)


def _refuse_duplicates(text: str, cloud: str) -> None:
    """Refuse duplicate fields, of which YAML would silently take the last."""
    try:
        mistakes = read(text).mistakes
    except UnreadableYaml:
        # The file is empty or larger than a document may be; neither is an error here.
        return
    for mistake in mistakes:
        if mistake.path[:2] == ("clouds", cloud):
            raise Refusal(f"line {mistake.line} has {mistake.found}", fix=f"write {mistake.allowed}")


class _VerbatimLoader(yaml.SafeLoader):
    """Loads every value as text, exactly as it is written."""

    yaml_implicit_resolvers = {  # noqa: RUF012 – declared by PyYAML as each instance's
        first: [(tag, pattern) for tag, pattern in resolvers if tag.endswith((":merge", ":null"))]
        for first, resolvers in yaml.SafeLoader.yaml_implicit_resolvers.items()
    }


def _syntax_error(text: str, error: Exception) -> Refusal:
    """The syntax error in a file, in the words used for documents, which quote nothing as the file has passwords."""
    try:
        read(text)
    except UnreadableYaml as unreadable:
        mistake, began = unreadable.mistake, getattr(error, "context_mark", None)
        # The parser notices an unclosed quote only many lines later.
        line = began.line + 1 if began and "quotes" in mistake.found else mistake.line
        # Text in brackets comes from the parser and may quote a character of a password.
        if "(" not in mistake.found:
            return Refusal(f"line {line} has {mistake.found}", fix=f"write {mistake.allowed}")
    mark = getattr(error, "problem_mark", None)
    line = f"line {mark.line + 1}" if mark else "it"
    return Refusal(f"{line} has a value that YAML cannot read", fix="put it in quotes")


def _as_written(content: Any, verbatim: Any, cloud: str) -> Any:
    """The content of a file, with the fields of this cloud's login exactly as they are written."""
    entry, texts = content, verbatim
    for name in ("clouds", cloud):
        if not isinstance(entry, dict) or name not in entry:
            return content
        entry, texts = _fields(entry, name), _fields(texts, name)
    if "auth" in entry:
        _fields(entry, "auth")
    entry |= {name: texts[name] for name in _STRING_FIELDS if name in entry}
    return content


def _fields(parent: dict[str, Any], name: str) -> dict[str, Any]:
    if not isinstance(parent[name], dict):
        raise Refusal(f"`{name}` has no fields", fix="write them below it, indented by two spaces")
    fields: dict[str, Any] = parent[name]
    return fields
