"""The page that says why an object is not healthy, for as long as it is open."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass, replace
from typing import ClassVar

from textual.binding import Binding, BindingType
from textual.events import Key
from textual.widget import Widget

from core.actions import action
from core.api.live.diagnosis import ActionLink, Diagnosis
from core.api.objects import Target
from tui.dialogs.page import Page
from tui.objects.diagnosis_lines import DiagnosisRow, FindRefusal, diagnosis_rows, title_of
from tui.state.console_actions import is_key_of, key_text
from tui.state.shared import SharedState, describe_error
from tui.widgets.background_work import repeat, start_worker
from tui.widgets.line_list import LineList
from tui.widgets.messages import Copy
from tui.widgets.strip_line import StripLine
from tui.widgets.text import Line, Span, plain

_LOGS = ("instance-logs", "previous-logs")
_RETRY = 5.0
_REFRESH = 5.0
"""Seconds between two updates of displayed ages."""


@dataclass(frozen=True, slots=True)
class PageActions:
    """How the page runs actions: `open` runs one, `refusal` says why one is not possible, `review` reads its rights."""

    open: Callable[[DiagnosisScreen, ActionLink], None]
    refusal: FindRefusal
    review: Callable[[Sequence[ActionLink]], object]


class DiagnosisScreen(Page[None], inherit_bindings=False):
    """Enter opens the link of the line under the cursor; the keys of the remedies work as everywhere."""

    NAME = "why"

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("escape,q", "close", "Back", id="why.close"),
        Binding("enter", "open", "Open what the line refers to", id="why.open"),
        Binding("c", "copy", "Copy everything", id="why.copy"),
    ]

    def __init__(self, shared: SharedState, target: Target, actions: PageActions) -> None:
        super().__init__(shared)
        self.target = target
        self._actions = actions
        self._diagnosis: Diagnosis | None = None
        self._rows: Sequence[DiagnosisRow] = ()
        self._error = ""

    def body(self) -> Iterable[Widget]:
        yield LineList(self.shared.glyphs, id="findings").add_class("page-body")

    def on_mount(self) -> None:
        self.view.focus()
        self._show()
        start_worker(self, self._follow, "diagnosis")
        repeat(self, _REFRESH, self._show)

    @property
    def view(self) -> LineList:
        """The lines."""
        return self.query_one("#findings", LineList)

    @property
    def row(self) -> DiagnosisRow | None:
        """The line under the cursor."""
        return self._rows[self.view.cursor] if self.view.cursor < len(self._rows) else None

    @property
    def remedies(self) -> Sequence[ActionLink]:
        """The actions that may help: those of the finding under the cursor, then those of the others, then logs."""
        findings = self._diagnosis.findings if self._diagnosis else ()
        current_finding = self.row.finding if self.row else None
        ordered = sorted(findings, key=lambda finding: finding is not current_finding)
        logs = (finding.link for finding in ordered if finding.link and finding.link.action in _LOGS)
        remedies = [link for finding in ordered for link in finding.remedies]
        return [*remedies, *(replace(link, action=_LOGS[0]) for link in logs)]

    async def _follow(self) -> None:
        """Show each new diagnosis; after an error, the last one stays and a new one is tried."""
        while True:
            try:
                async for diagnosis in self.shared.backend().diagnosis.follow(self.target):
                    self._diagnosis, self._error = diagnosis, ""
                    await self._review()
                    self._show()
            except Exception as error:
                self._error = describe_error(error)
                self._show()
            await asyncio.sleep(_RETRY)

    async def _review(self) -> None:
        answer = self._actions.review(self.remedies)
        if asyncio.iscoroutine(answer):
            await answer

    def _show(self) -> None:
        before = self.row
        self.view.show(self._build_lines)
        places = [row.place for row in self._rows]
        if before is not None and before.place in places:
            self.view.cursor = places.index(before.place)
        self.show_heading(self._heading())
        self._show_keys()

    def _heading(self) -> Line:
        state = Span("   live", "good") if self._diagnosis and not self._error else Span("")
        return Span(f" Why: {self.target}", "title"), state

    def _build_lines(self, width: int) -> list[Line]:
        glyphs, now = self.shared.glyphs, self.shared.clock()
        rows = [] if self._diagnosis is None else self._diagnosed(self._diagnosis, width, now)
        if self._error:
            rows.insert(
                0, DiagnosisRow((glyphs.mark("stale"), Span(f" {glyphs.fold(self._error)}", "stale")), "trouble")
            )
        self._rows = rows or [DiagnosisRow((Span("looking for the reason", "dim"),), "loading")]
        return [row.line for row in self._rows]

    def _diagnosed(self, diagnosis: Diagnosis, width: int, now: float) -> list[DiagnosisRow]:
        return diagnosis_rows(diagnosis, self._actions.refusal, width, now, self.shared.glyphs, keys=self.shared.keys)

    # Keys

    def _key(self, link: ActionLink) -> str:
        return key_text(action(link.action), self.shared.keys)

    def keys(self, width: int) -> Line:
        link = self.row.link if self._rows and self.row else None
        hints = [("enter", title_of(link))] if link else []
        remedy_titles = (
            {self._key(remedy): title_of(remedy) for remedy in reversed(self.remedies)} if self._diagnosis else {}
        )
        return self.hint_line([*hints, *reversed(remedy_titles.items()), ("c", "Copy"), ("esc", "Back")], width)

    def _show_keys(self) -> None:
        self.query_one("#why-keys", StripLine).show(lambda width: [self.keys(width)])

    def on_line_list_cursor_moved(self) -> None:
        self._show_keys()

    def on_line_list_line_chosen(self) -> None:
        self.action_open()

    def on_key(self, event: Key) -> None:
        link = next((link for link in self.remedies if is_key_of(action(link.action), event, self.shared.keys)), None)
        if link is not None:
            event.stop()
            event.prevent_default()
            self._run(link)

    def action_open(self) -> None:
        if self.row is not None and self.row.link is not None:
            self._run(self.row.link)

    def _run(self, link: ActionLink) -> None:
        refused = self._actions.refusal(link)
        if refused is None:
            self._actions.open(self, link)
        else:
            self.show_notice(f"{title_of(link)}: {refused}", "degraded")

    def action_copy(self) -> None:
        self.app.post_message(Copy("\n".join(plain(row.line).rstrip() for row in self._rows), "the diagnosis"))
