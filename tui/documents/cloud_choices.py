"""Loads the choices of clouds in the background and caches them while a form is open."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial

from textual.dom import DOMNode

from tui.documents.cloud_fields import CloudProject, CloudResponse
from tui.state.shared import SharedState, describe_error
from tui.widgets.background_work import start_worker


class CloudChoicesCache:
    """Queries each project once; calls `changed` after each answer."""

    def __init__(self, node: DOMNode, shared: SharedState, changed: Callable[[], None]) -> None:
        self._node = node
        self._shared = shared
        self._changed = changed
        self._answers: dict[CloudProject, CloudResponse] = {}

    def answer(self, cloud_project: CloudProject) -> CloudResponse:
        """The choices of the project; the first call starts the query and returns None."""
        if cloud_project not in self._answers:
            self._answers[cloud_project] = None
            start_worker(self._node, partial(self._ask, cloud_project), f"cloud {cloud_project}")
        return self._answers[cloud_project]

    def forget(self) -> None:
        """Discard the answers, so that the next call queries the cloud again."""
        self._answers = {cloud_project: answer for cloud_project, answer in self._answers.items() if answer is None}

    async def _ask(self, cloud_project: CloudProject) -> None:
        try:
            self._answers[cloud_project] = await self._shared.backend().documents.choices(*cloud_project)
        except Exception as error:
            self._answers[cloud_project] = describe_error(error)
        self._changed()
