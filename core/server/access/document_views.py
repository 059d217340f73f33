"""Hides the secrets in stored documents from callers who may not deploy. All functions are blocking."""

from __future__ import annotations

from dataclasses import replace
from functools import lru_cache

from core.api.home.documents import DocumentState, SavedDraft
from core.api.team.errors import NotAllowed
from core.model.document import dump
from core.model.hiding import WITHHELD, without_secrets
from core.server.access.callers import Caller
from core.store.documents import parse_stored
from core.support.errors import Trouble

_HEADING = "# The secrets of this document are shown to those who may deploy it.\n"
_UNREADABLE = f"# {WITHHELD} This version cannot find the secrets in this document: only who may deploy sees it.\n"


def shown_document(reader: Caller, environment: str, text: str | None) -> str | None:
    """A document's text, with its secrets hidden unless the reader may deploy."""
    return text if not text or reader.may("deploy", environment) else _hidden(text, environment)


def shown_drafts(reader: Caller, environment: str, drafts: list[SavedDraft]) -> list[SavedDraft]:
    return [
        replace(
            draft,
            text=shown_document(reader, environment, draft.text) or "",
            ancestor=shown_document(reader, environment, draft.ancestor),
        )
        for draft in drafts
    ]


def shown_state(reader: Caller, state: DocumentState) -> DocumentState:
    """The state with the secrets in all its documents hidden, unless the reader may deploy.

    That includes the reader's own draft, because a restore from the trash turns a deployed document into a draft.
    """
    name = state.environment
    deployed, draft, base = (
        shown_document(reader, name, text) for text in (state.deployed, state.draft, state.base_text)
    )
    others = tuple(shown_drafts(reader, name, list(state.others)))
    return replace(state, deployed=deployed, draft=draft, base_text=base, others=others)


def refuse_clone_with_secrets(text: str, environment: str) -> None:
    """Raise `NotAllowed` if the document or its stored files may contain secrets.

    A clone would take them to a cluster in which the caller can read everything.
    """
    if parse_stored(text, environment).attachments or _hidden(text, environment) != text:
        what = "its document or its stored files may contain secrets that you may not read"
        fix = "apply your own copy of the document and its files, or ask somebody who may deploy it"
        raise NotAllowed(what, where=environment, fix=fix)


@lru_cache(maxsize=64)
def _hidden(text: str, environment: str) -> str:
    try:
        declared = parse_stored(text, environment)
    except Trouble:
        return _UNREADABLE
    hidden = without_secrets(declared)
    return text if hidden == declared else _HEADING + dump(hidden)
