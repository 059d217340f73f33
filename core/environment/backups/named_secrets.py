"""The files and variables that a document names, in exports and backups.

Each is a member among the keys. A home that lacks the original gets that copy, and uses it until the original is back.
"""

from __future__ import annotations

from collections.abc import Iterator

from core.model.needs import Need, needs
from core.store.documents import parse_stored, with_attachments
from core.store.store import Store
from core.store.surroundings import copy_name, kept_copy, original, surroundings
from core.support.errors import Trouble

_PLACES = {"cloud": "the login to the cloud {}", "context": "the kubeconfig's context {}", "path": "{}"}


def named_secrets(store: Store, environment: str) -> dict[str, bytes]:
    """The content of those that this computer has, by their path below the environment's keys."""
    contents = {need.secret: original(need.secret) for need in _needs(store, environment) if _is_carried(need)}
    return {copy_name(secret): content for secret, content in contents.items() if content is not None}


def lacking(store: Store, environment: str) -> list[str]:
    """What a restore on another computer needs beside the file, each with the reason."""
    return list(dict.fromkeys(text for need in _needs(store, environment) for text in _lack(store, environment, need)))


def _lack(store: Store, environment: str, need: Need) -> Iterator[str]:
    name = f"the variable {need.name}" if need.kind == "env" else need.name
    if need.kind in _PLACES:
        yield _PLACES[need.kind].format(name)
    elif need.secret and not surroundings().is_own:
        yield f"{name}, which the server does not hand out"
    elif need.secret and not _is_carried(need):
        yield f"{name}, which logs in to machines; new machines may have another"
    elif need.secret and original(need.secret) is None and not kept_copy(store.home, environment, need.secret).exists():
        yield f"{name}, which cannot be read here"


def _is_carried(need: Need) -> bool:
    """A login is a person's, and often opens other machines too."""
    return bool(need.secret) and need.field[0] != "provider"


def _needs(store: Store, environment: str) -> list[Need]:
    """Those of the deployed document; one that this version cannot read is exported all the same."""
    if (document := store.environments.require(environment).document) is None:
        return []
    try:
        return needs(with_attachments(store, parse_stored(document, environment)))
    except Trouble:
        return []
