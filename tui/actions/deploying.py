"""Deploys a document after its plan or the plan's summary; until then, no draft changes."""

from __future__ import annotations

from collections.abc import Callable
from contextlib import suppress
from dataclasses import replace
from typing import TYPE_CHECKING

from core.api.home.documents import DocumentsApi, DocumentState
from core.api.home.losses import names_to_accept
from core.api.home.runs import Preview
from core.model.parsing.document_merge import merge_documents
from core.support.errors import Refusal, Trouble
from tui.actions.consent import accept_losses, start_run
from tui.widgets.background_work import show_wait

if TYPE_CHECKING:
    from tui.actions.main_view import MainView


def current_text(state: DocumentState) -> str | None:
    """The user's text, with what was deployed since it was drafted; None if both changed the same field."""
    if not state.stale:
        return state.text
    if state.base_text is None:
        return None
    merged = merge_documents(state.base_text, state.text, state.deployed or "")
    return None if merged.collisions else merged.text


async def put_back(documents: DocumentsApi, before: DocumentState) -> None:
    """Give the user the draft that they had before, or none."""
    if (await documents.state(before.environment)).draft is None:
        return
    if before.draft is not None and before.own:
        await documents.save(before.draft, base=before.base)
    else:
        await documents.discard(before.environment)


class Deployment:
    """The deployment of an environment's document; `change` makes another text of it."""

    def __init__(self, screen: MainView, environment: str, change: Callable[[str], str] = str) -> None:
        self._screen, self._environment, self._change = screen, environment, change
        self._api = screen.shared.backend()
        self._state: DocumentState | None = None
        self._proposed: str | None = None
        self._preview: Preview | None = None

    async def plan(self) -> Preview:
        """Plan the document as it is now."""
        self._state = self._preview = None
        state = await self._api.documents.state(self._environment)
        if (text := current_text(state)) is None:
            raise self._changed()
        text = self._change(text)
        self._state, self._proposed = state, text if text != state.text or state.stale else None
        self._preview = await self._api.runs.preview(self._environment, self._proposed)
        merged = (f"your draft is merged with version {state.version}, deployed since",) if state.stale else ()
        return replace(self._preview, notes=tuple(dict.fromkeys((*merged, *state.notes, *self._preview.notes))))

    async def start(self) -> bool:
        """Deploy what was planned; returns False if the user does not accept its losses."""
        if self._proposed is None:
            return await start_run(self._screen, self._environment, check=self._require_planned)
        losses = self._preview.losses if self._preview else ()
        if not await accept_losses(self._screen, self._environment, losses):
            return False
        show_wait(f"{self._environment}: starting the run", can_cancel=False)
        await self._deploy_text(await self._require_planned(), self._proposed, names_to_accept(losses))
        await self._screen.show_run(self._environment)
        return True

    async def _deploy_text(self, before: DocumentState, text: str, accepted: list[str]) -> None:
        """A run takes its document from the draft; one that is refused must not leave it there."""
        await self._api.documents.save(text, base=before.version)
        try:
            await self._api.runs.deploy(self._environment, accepted)
        except Trouble:
            # The refusal is what the user needs to see.
            with suppress(Trouble):
                await put_back(self._api.documents, before)
            raise

    async def _require_planned(self) -> DocumentState:
        now, planned = await self._api.documents.state(self._environment), self._state
        if planned is None or (now.text, now.deployed) != (planned.text, planned.deployed):
            raise self._changed()
        return now

    def _changed(self) -> Refusal:
        return Refusal("its document has changed since the plan", where=self._environment, fix="try again")
