"""Selects the caller's draft of an environment."""

from __future__ import annotations

from core.store.drafts import Draft
from core.store.store import Store


def draft_of(store: Store, environment: str) -> Draft | None:
    """The caller's draft; if there is none and nothing has been deployed yet, the newest draft of any user."""
    own_draft = store.drafts.of(environment, store.caller)
    record = store.environments.get(environment)
    if own_draft is not None or record is None or record.document is not None:
        return own_draft
    return next(iter(store.drafts.list(environment)), None)
