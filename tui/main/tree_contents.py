"""The contents of the environment tree: which lines are expanded, how many are listed, and the name filter."""

from __future__ import annotations

from collections.abc import Sequence

from textual.widget import Widget

from tui.main.base_screen import BaseScreen
from tui.state.context_lines import context_lines
from tui.state.tree import LineKey, TreeLine, tree_lines

_MAX_EXPANDED = 3
"""Up to this number of environments, all of them start expanded."""

_NO_ENVIRONMENTS = "no environments yet; :new creates one"


class TreeContents:
    """Chooses the lines that the main screen's tree shows."""

    def __init__(self, screen: BaseScreen) -> None:
        self._screen = screen
        self._toggled: frozenset[LineKey] = frozenset()
        self._pages: dict[LineKey, int] = {}
        self._known: set[str] = set()
        self._filter = ""

    def lines(self) -> Sequence[TreeLine]:
        """The lines of the statuses as they are now."""
        self._collapse_new()
        screen = self._screen
        only_contexts = len(screen.shared.contexts) and not len(screen.statuses)
        screen.query_one("#side", Widget).border_title = "Contexts" if only_contexts else "Environments"
        contexts = context_lines(screen.shared.contexts)
        now = screen.shared.clock()
        return tree_lines(screen.statuses, self._toggled, self._filter, now, pages=self._pages, contexts=contexts)

    @property
    def placeholder(self) -> str:
        """The text of an empty tree."""
        if self._filter:
            return f"no name contains {self._filter}"
        return _NO_ENVIRONMENTS if self._screen.statuses.loaded else "loading environments"

    def _collapse_new(self) -> None:
        """Collapse new environments except the first when there are many, so that the list fits on the screen."""
        names = [branch.status.environment for branch in self._screen.statuses]
        new = [name for name in names if name not in self._known]
        self._known.update(new)
        if len(names) > _MAX_EXPANDED:
            self._toggled |= {(name,) for name in new if name != names[0]}

    def toggle(self, key: LineKey) -> None:
        """Expand or collapse a line."""
        self._toggled ^= {key}
        self._screen.refresh_statuses()

    def show_more(self, parent: LineKey) -> None:
        """List another page of the lines below `parent`."""
        self._pages[parent] = self._pages.get(parent, 1) + 1
        self._screen.refresh_statuses()

    # Filter

    async def ask_filter(self) -> None:
        """Open the prompt for the filter, or return to it."""
        from tui.widgets.prompt_line import Prompt, PromptLine, show_prompt

        side = self._screen.query_one("#side", Widget)
        if self._screen.query(PromptLine):
            self._screen.query_one(PromptLine).focus()
            return
        prompt = Prompt(
            "filter",
            self._filter,
            "filter by name",
            on_change=self._set_filter,
            on_submit=lambda text: self._focus_tree(),
            on_cancel=self._cancel_filter,
        )
        await show_prompt(side, prompt)

    def clear_filter(self) -> bool:
        """Remove the filter; False if there is none."""
        if not self._filter:
            return False
        self._set_filter("")
        return True

    def _set_filter(self, text: str) -> None:
        self._filter = text.strip()
        side = self._screen.query_one("#side", Widget)
        side.border_subtitle = f"filter: {self._filter}" if self._filter else ""
        self._screen.refresh_statuses()

    def _cancel_filter(self) -> None:
        self._set_filter("")
        self._focus_tree()

    def _focus_tree(self) -> None:
        self._screen.focus_keeper.to_tree()
