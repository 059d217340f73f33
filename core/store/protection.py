"""The protection of an environment, which lasts until a document with `protected: false` is deployed."""

from __future__ import annotations

from core.store.store import Store

_KEY = "protected"


def is_protected(store: Store, environment: str) -> bool:
    """Whether the newest deployed document that has the field says `protected: true`."""
    record = store.environments.get(environment)
    return record is not None and record.protected


def save_protection(store: Store, environment: str, declared: bool | None) -> None:
    """Store the `protected` field of a document that is about to be deployed; None changes nothing."""
    if declared:
        store.values.set(environment, "", _KEY, True)
    elif declared is not None:
        store.values.delete(environment, "", _KEY)
