"""Applies manifests from files or from the editor, after showing what that changes."""

from __future__ import annotations

from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING

from core.api.live.writing import Manifests
from core.api.local.manifests import parse_manifests, read_manifests
from core.api.objects import ClusterRef
from core.support.errors import Trouble
from tui.actions.writing.confirming import with_guardrails
from tui.actions.writing.templates import template_of
from tui.compare.preview_screen import PreviewScreen
from tui.state.operations import with_undo_key
from tui.terminal.editor import edit_text
from tui.widgets.messages import Notice

if TYPE_CHECKING:
    from tui.actions.main_view import MainView


async def apply_path(screen: MainView, cluster: ClusterRef, namespace: str, path: str) -> Notice | None:
    """Apply a file, a folder or a kustomization; None if the user decides against it."""
    objects = await read_manifests(path)
    manifests = Manifests(cluster, namespace, objects, str(Path(path).expanduser().absolute()))
    return await _apply(screen, f"Apply {path}", manifests)


async def create(screen: MainView, cluster: ClusterRef, namespace: str, kind_name: str) -> Notice:
    """Apply what the user writes in the editor, which opens again with the same text until that succeeds."""
    kind = await screen.shared.backend().tables.kind(cluster, kind_name) if kind_name else None
    text, notes = template_of(kind, namespace), [f"new objects for {cluster}: close the file unchanged to cancel"]
    edit = partial(edit_text, screen.app, variable="KUBE_EDITOR", in_memory=True)
    while (edited := await edit(text, "new.yaml", notes)).strip() and edited != text:
        text, reason = edited, "nothing was applied"
        try:
            manifests = Manifests(cluster, namespace, parse_manifests([("", text.encode())]))
            if notice := await _apply(screen, "Create", manifests):
                return notice
        except Trouble as trouble:
            reason = str(trouble)
        notes = [reason, "change the text, or close the file unchanged to cancel"]
    return Notice("nothing was created", "unknown")


async def _apply(screen: MainView, title: str, manifests: Manifests) -> Notice | None:
    api = screen.shared.backend().apply
    preview = await api.preview(manifests)
    page = await PreviewScreen.of(screen.shared, title, "Apply", preview)
    if not await screen.app.push_screen_wait(page.at(manifests.cluster)):
        return None
    finished = await with_guardrails(screen, title, "Apply", partial(api.perform, manifests, preview.state))
    return Notice(with_undo_key(finished.text, finished.undo, screen.shared.keys), "ready") if finished else None
