"""Reads the files and variables that a document names, to send them to the server."""

from __future__ import annotations

from collections.abc import Iterable
from contextlib import suppress

from core.model.document import DocumentError, parse
from core.model.needs import secret_names
from core.store.home import expand_path
from core.store.surroundings import surroundings
from core.support.errors import Refusal

_MAX_BYTES = 1_000_000


def names_in(*texts: str | None) -> list[str]:
    """The secrets that documents name; one with mistakes names none."""
    names: list[str] = []
    for text in filter(None, texts):
        with suppress(DocumentError):
            names += secret_names(parse(text))
    return list(dict.fromkeys(names))


def readable_secrets(names: Iterable[str]) -> dict[str, bytes]:
    """The content of those that this computer has; the server says if it lacks one of the others."""
    contents = {}
    for name in names:
        with suppress(Refusal):
            contents[name] = read_secret_content(name)
    return contents


def read_secret_content(name: str) -> bytes:
    """The content of "file:PATH" or "env:VARIABLE". Raises `Refusal` if there is none."""
    kind, _, place = name.partition(":")
    if kind not in ("file", "env") or not place:
        raise Refusal(f"{name} is not the name of a secret", fix="write file:PATH or env:VARIABLE, as in the document")
    content = _file(place) if kind == "file" else surroundings().variable(place)
    if not content or len(content) > _MAX_BYTES:
        raise Refusal(f"{place} is {'larger than 1 MB' if content else 'empty or not set'}")
    return content


def _file(path: str) -> bytes:
    try:
        with expand_path(path).open("rb") as file:
            return file.read(_MAX_BYTES + 1)
    except OSError as error:
        raise Refusal(f"{path} cannot be read: {error.strerror}") from None
