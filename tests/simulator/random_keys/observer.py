"""A console that records what it must never do."""

from __future__ import annotations

import sys
import traceback
from collections import Counter
from collections.abc import Callable, Sequence
from typing import Any
from weakref import WeakKeyDictionary

from textual.await_complete import AwaitComplete
from textual.screen import Screen
from textual.worker import Worker, get_current_worker

from core.api.backend import ConsoleApi
from core.api.objects import Target
from tests.simulator.random_keys.rules import TINY, PlanRules, target_fault
from tests.simulator.random_keys.undoing import UndoObserver
from tests.tui.driving import text_of
from tui.app import GondolierApp
from tui.dialogs.questions import UNCONFIRMED
from tui.start import connect
from tui.state.console_actions import Offer, find_offer
from tui.state.shared import describe_error
from tui.widgets.line_view import LineView
from tui.widgets.text import plain

BUG = "this is a bug"


class ObservedApp(GondolierApp):
    """Collects `faults`: defects, and changes to something that the user was not shown. It never quits."""

    def __init__(self) -> None:
        super().__init__(self._connect)
        self.faults: list[str] = []
        self.counts: Counter[str] = Counter()
        self._closed_texts: WeakKeyDictionary[Screen[Any], str] = WeakKeyDictionary()
        self._questions: WeakKeyDictionary[Worker[Any], str] = WeakKeyDictionary()
        self._palette_text = ""
        self._plan_rules = PlanRules(lambda: self._questions.get(get_current_worker(), ""), self.faults)
        _call_before(self.main.actions, "act", self._check_target)
        _call_before(self.main.actions, "start", self._check_unconfirmed)
        for module in list(sys.modules.values()):
            if vars(module).get("describe_error") is describe_error and module.__name__.startswith("tui."):
                _call_before(module, "describe_error", self._check_error)

    def exit(self, *arguments: Any, **options: Any) -> None:
        self.counts["quit"] += 1

    def pop_screen(self) -> AwaitComplete:
        name = type(self.screen).__name__
        self.counts[name] += 1
        self._closed_texts[self.screen] = _text_of(self.screen) + (TINY if self.size.width < 80 else "")
        if name == "PaletteScreen":
            self._palette_text = self._closed_texts[self.screen]
        return super().pop_screen()

    async def push_screen_wait(self, screen: Any, **options: Any) -> Any:
        answer, worker = await super().push_screen_wait(screen, **options), get_current_worker()
        self._questions[worker] = self._questions.get(worker, "") + self._closed_texts[screen]
        self._plan_rules.closed(type(screen).__name__, answer)
        return answer

    async def _connect(self) -> ConsoleApi:
        backend = await connect()
        _call_before(backend.live, "perform", self._check_operation)
        _call_before(backend.runs, "act", lambda name, place, action, *_: self._check_asked(action, [name, place]))
        _call_before(backend.runs, "deploy", lambda name, *_: self._check_deployment(name))
        _call_before(
            backend.applications, "run", lambda _, place, job: self._check_asked("run", [place.split("/")[0], job.job])
        )
        for action in ("destroy", "abandon"):
            _call_before(backend.runs, action, lambda name, action=action: self._check_asked(action, [name]))
        UndoObserver(backend, self.faults, self.counts)
        self._plan_rules.observe(backend)
        return backend

    def _check_target(self, name: str, *_: object) -> None:
        offer = find_offer(self.main.actions.offers, name)
        if offer is not None and (fault := target_fault(self.main, offer)):
            self.faults.append(fault)

    def _check_error(self, error: Exception) -> None:
        if BUG in describe_error(error):
            self.faults.append("".join(traceback.format_exception(error)))

    def _check_deployment(self, name: str) -> None:
        # The first screen offers the demo, and deploys it with one key.
        self._check_asked("deploy", [] if name == "demo" else [name])

    def _check_operation(self, action: str, targets: Sequence[Target], *_: object) -> None:
        names = [targets[0].name] if len(targets) == 1 else [str(len(targets))]
        self._check_asked(action, [] if action in UNCONFIRMED and len(targets) == 1 else names)

    def _check_asked(self, action: str, names: Sequence[str]) -> None:
        """A question of the same work must have named the target."""
        self.counts[f"action {action}"] += 1
        asked = self._questions.get(get_current_worker(), "")
        if not all(name in asked for name in names):
            self.faults.append(f"{action} of {names} after these questions: {asked!r}")

    def _check_unconfirmed(self, offer: Offer, *_: object) -> None:
        """An action without a question must hit a line of the focused list or the palette; names may be shortened."""
        focused, objects = self.main.focused, offer.selection.objects
        if offer.action.id in UNCONFIRMED and len(objects) == 1 and self.size.width >= 80:
            shown = text_of(focused) if isinstance(focused, LineView) else ""
            if objects[0].name[:3] not in shown + self._palette_text:
                self.faults.append(f"{offer.title} beside this list: {shown!r}")


def _text_of(screen: Screen[Any]) -> str:
    """The titles and first lines of a screen, without the white space of their wrapping."""
    titles = [str(widget.border_title or "") for widget in screen.query("*")]
    lines = [plain(view.line_at(at)) for view in screen.query(LineView) for at in range(min(view.line_count, 200))]
    return "".join("".join([*titles, *lines]).split())


def _call_before(owner: object, name: str, check: Callable[..., None]) -> None:
    original = getattr(owner, name)

    def checked(*arguments: Any, **options: Any) -> Any:
        check(*arguments)
        return original(*arguments, **options)

    setattr(owner, name, checked)
