"""Two rules of the random keys: a key acts on what is highlighted, and a question says what will happen."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Sequence
from typing import Any
from weakref import WeakSet

from textual.widget import Widget
from textual.worker import Worker, get_current_worker

from core.api.backend import ConsoleApi
from core.api.home.runs import PlanStep
from core.progress.plan_summary import plan_summary
from core.support.errors import Trouble
from tui.main.main_screen import MainScreen
from tui.objects.object_lines import ObjectLines
from tui.state.console_actions import Offer

_EDITORS = ("DocumentScreen", "CatalogueScreen", "ConflictScreen")
"""The screens on which a user asks for a draft."""

_NO_PLAN = "Whatitwoulddoisunknown"

TINY = "(in a tiny terminal)"
"""Ends the text of a question whose phrases may be shortened. The terminal may be wider again when the run starts."""


def _is_shown(widget: Widget) -> bool:
    return all(node.display for node in widget.ancestors_with_self if isinstance(node, Widget))


def focus_fault(main: MainScreen) -> str:
    """What is wrong with the focus of a console at rest, "" if nothing."""
    if main.app.screen is main and not (main.focused and _is_shown(main.focused)):
        return f"nothing that is shown has the focus: {main.focused} beside the tab {main.pane.tab}"
    return ""


def target_fault(main: MainScreen, offer: Offer) -> str:
    """What is wrong with the target of a key: a table's highlighted rows, if there are any, else the tree's line."""
    for table in main.query(ObjectLines):
        if _is_shown(table) and table.selected is not None and table.has_cursor(table.cursor):
            hits = list(offer.selection.objects) == table.targets
            return "" if hits else f"{offer.title}, while {table.selected.name} is highlighted in a table"
    line, selection = main.environments.selected, offer.selection
    if line is None or selection.environment.environment != line.environment.environment:
        return f"{offer.title}, while {line and line.key} is highlighted in the tree"
    removes_another = line.node is not None and offer.action.id.endswith("-down")
    return f"{offer.title}, while {line.name} is highlighted" if removes_another else ""


class PlanRules:
    """A run starts only after the summary of its plan, with the planned document; a plan alone leaves no draft.

    `asked` returns the text, without white space, of the questions that the calling work has shown.
    """

    def __init__(self, asked: Callable[[], str], faults: list[str]) -> None:
        self._asked, self._faults = asked, faults
        self._plans: dict[tuple[str, ...], list[tuple[Sequence[PlanStep], str]]] = {}
        self._saved: WeakSet[Worker[Any]] = WeakSet()
        self._edited: WeakSet[Worker[Any]] = WeakSet()

    def observe(self, backend: ConsoleApi) -> None:
        """Put the rules around a backend's calls."""
        self._backend = backend
        for owner, name in ((backend.runs, "preview"), (backend.runs, "action_steps"), (backend.documents, "save")):
            _wrap(owner, name, getattr(self, f"_{name}"))
        _wrap(backend.runs, "deploy", self._deploy)
        for name in ("act", "set_count"):
            _wrap(backend.runs, name, self._act)

    def closed(self, screen: str, answer: object) -> None:
        """Take note of a screen that the calling work has waited for."""
        worker = get_current_worker()
        if screen in _EDITORS:
            self._edited.add(worker)
        elif screen == "PlanScreen" and not answer and worker in self._saved and worker not in self._edited:
            self._faults.append(f"{worker.name[:40]}: a plan that was only looked at has changed the draft")

    async def _save(self, save: Callable[..., Awaitable[str]], *arguments: Any, **options: Any) -> str:
        self._saved.add(get_current_worker())
        return await save(*arguments, **options)

    async def _preview(self, preview: Callable[..., Awaitable[Any]], name: str, *proposed: str | None) -> Any:
        text = next(filter(None, proposed), None) or await self._document(name)
        planned = await preview(name, *proposed)
        self._plans.setdefault((name,), []).append((planned.steps, text))
        return planned

    async def _action_steps(self, steps_of: Callable[..., Awaitable[Any]], *order: Any) -> Any:
        steps = await steps_of(*order)
        self._plans.setdefault(order[:3], []).append((steps, ""))
        return steps

    async def _deploy(self, deploy: Callable[..., Awaitable[None]], name: str, *arguments: Any) -> None:
        # The first screen offers the demo, and deploys it with one key.
        if name != "demo":
            self._require_summary((name,), await self._document(name))
        await deploy(name, *arguments)

    async def _act(self, act: Callable[..., Awaitable[None]], *order: Any) -> None:
        self._require_summary(order[:3], "")
        await act(*order)

    async def _document(self, name: str) -> str:
        try:
            return (await self._backend.documents.state(name)).text
        except Trouble:
            # The call that is observed reports it.
            return ""

    def _require_summary(self, order: tuple[str, ...], document: str) -> None:
        asked = self._asked()
        plans = (steps for steps, planned in self._plans.get(order, ()) if planned == document)
        if _NO_PLAN not in asked and not any(TINY in asked or _is_summarized(steps, asked) for steps in plans):
            self._faults.append(f"the run {order} started without the summary of its plan, after: {asked!r}")


def _is_summarized(steps: Sequence[PlanStep], asked: str) -> bool:
    if not steps:
        return "nothingtodo" in asked.lower()
    return all("".join(f"{verb}{phrase}".split()) in asked for verb, phrase in plan_summary(steps).items())


def _wrap(owner: object, name: str, around: Callable[..., Awaitable[Any]]) -> None:
    original = getattr(owner, name)
    setattr(owner, name, lambda *arguments, **options: around(original, *arguments, **options))
