"""Reads the contexts of kubeconfigs with their guardrails, and connects the selected one."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Sequence
from functools import partial
from typing import TYPE_CHECKING

from core.api.objects import ClusterRef
from tui.dialogs.logins import LoginNotices
from tui.main.base_screen import BaseScreen
from tui.main.command_prompt import CommandPrompt
from tui.main.usages import ClusterUsages
from tui.state.pane_tabs import TAB_REPLACEMENTS
from tui.state.shared import describe_error
from tui.state.start_options import StartOptions
from tui.widgets.background_work import start_worker
from tui.widgets.messages import Notice
from tui.widgets.notice_line import NoticeLine

if TYPE_CHECKING:
    from core.api.backend import ConsoleApi
    from core.api.live.contexts import ContextStatus
    from tui.state.command_parser import Command

_CONNECT_DELAY = 0.3
"""Seconds for which a line must be selected before its context is connected, so that moving past it costs nothing."""

_LIST_SECONDS = 0.05
_POLL_SECONDS = 0.005

_LONGEST_HOLD = 0.15
"""Seconds after which the first view is painted without its rows."""

_LONGEST_WAIT = 2.0
"""Seconds for which a first view without rows may delay everything else."""


class KubeContexts:
    """Keeps the contexts of the main screen current."""

    def __init__(
        self, screen: BaseScreen, prompt: CommandPrompt, usages: ClusterUsages, start_options: StartOptions | None
    ) -> None:
        """`start_options` is the first view, None if the console was started for a line of the tree."""
        self._screen = screen
        self._prompt = prompt
        self._usages = usages
        self._start_options = start_options
        self._errors = ""
        self._logins = LoginNotices(screen, screen.shared)
        self._opened = False
        """Whether the first view is open, or waits for the list of environments."""
        self.after_first_view: Callable[[ConsoleApi], Awaitable[None]] | None = None
        """Imports the other modules."""
        self._settled = asyncio.Event()

    @property
    def settled(self) -> bool:
        """Whether the first view is displayed, and all modules are imported."""
        return self._settled.is_set()

    async def read(self) -> None:
        """Read the kubeconfigs, which other programs may have changed."""
        shared = self._screen.shared
        await self._logins.start()
        try:
            statuses, errors = await shared.backend().contexts.list(), shared.backend().contexts.errors()
        except Exception as error:
            statuses, errors = (), (describe_error(error),)
        await self._read_guards()
        if (text := "; ".join(errors)) != self._errors:
            before, self._errors = self._errors, text
            if text:
                self._screen.show_notice(Notice(text, lasting=True))
            else:
                self._screen.query_one(NoticeLine).withdraw(before)
        first, was_empty = not shared.contexts.loaded, not len(shared.contexts)
        if errors and not (statuses or first):
            # What was read before is better than nothing while the user corrects the file.
            return
        moved = shared.contexts.moved(statuses)
        if shared.contexts.reload(statuses) or first:
            self._screen.refresh_statuses()
            if not first and was_empty and shared.contexts.current is not None:
                self._screen.environments.select(shared.contexts.key_of(shared.contexts.current))
            if not first and self._screen.line is not None:
                # The context of the selected line may have come back, or point to another server.
                self.select(self._screen.line.cluster)
        if moved:
            await self._close_stale_views(moved)
        if first:
            start_worker(self._screen, self._open, "opening")
            await self._settle()

    async def _read_guards(self) -> None:
        """Read what is read-only or guarded, before the contexts and environments that it applies to are shown."""
        try:
            if await self._screen.discovery.read_guards():
                self._screen.offers_changed()
        except Exception as error:
            self._screen.show_notice(Notice(f"cannot tell what is read-only or guarded: {describe_error(error)}"))

    async def _close_stale_views(self, moved: Sequence[ContextStatus]) -> None:
        """Close the pages and questions that may be about a context's former cluster; tables reload by themselves."""
        screen = self._screen
        for status in moved:
            screen.discovery.forget_cluster(ClusterRef.of_context(status.name))
            if screen.watched:
                screen.notifications.stop(ClusterRef.of_context(status.name))
        await screen.close_pages()
        self._usages.follow(())
        self._usages.follow(screen.pane.clusters)
        screen.pane.forget()
        screen.action_retry()
        names = ", ".join(f"@{status.name} ({status.server})" for status in moved)
        screen.show_notice(
            Notice(f"{names} now has another server or authority: its views were restarted or closed", "degraded")
        )

    async def _settle(self) -> None:
        """Import the other modules after the first view is displayed, because they would delay it."""
        current = self._screen.shared.contexts.current
        if (current is not None and current.context) or (self._start_options and self._start_options.place):
            await self._show_first_rows()
        while self._screen.pane.filling:
            await asyncio.sleep(_LIST_SECONDS)
        try:
            if self.after_first_view is not None:
                await self.after_first_view(self._screen.shared.backend())
        finally:
            self._settled.set()

    async def _show_first_rows(self) -> None:
        """Keep the first frame while the view is built, because painting each step would delay its rows."""
        screen = self._screen
        screen.holds_frames = True
        await _wait_until(lambda: self._opened, _LONGEST_WAIT)
        await _wait_until(self._has_rows, _LONGEST_HOLD)
        screen.release_frames()
        await _wait_until(self._has_rows, _LONGEST_WAIT)
        # Give the frame with the rows time to reach the terminal.
        await asyncio.sleep(_LIST_SECONDS)

    def _has_rows(self) -> bool:
        return self._screen.pane.filled or self._screen.pane.filling

    async def _open(self) -> None:
        try:
            await self._open_first()
        finally:
            self._opened = True

    async def _open_first(self) -> None:
        """Begin with the view that was asked for, by default the pods of kubectl's current context."""
        from tui.state.command_parser import CommandError

        start_options, screen = self._start_options, self._screen
        if start_options is None:
            return
        current = screen.shared.contexts.current
        named = screen.shared.contexts.merged.get(start_options.place, start_options.place)
        place = f"@{named}" if start_options.place else f"@{current}" if current is not None else ""
        if not (place or start_options.words):
            self.select(screen.line.cluster if screen.line is not None else None)
            return
        text = " ".join([*(start_options.words or ("pods",)), start_options.namespace, place])
        try:
            command = await self._parse(text)
        except CommandError as error:
            screen.show_notice(Notice(str(error)))
            return
        for cluster in (command.clusters or ())[:1]:
            self._opened = not cluster.context
            while not (cluster.context or screen.statuses.loaded):
                await asyncio.sleep(_LIST_SECONDS)
            screen.refresh_statuses()
            screen.environments.select(screen.shared.contexts.key_of(cluster))
            # The pane follows now, not with the next message, which would replace the view that is opened below.
            screen.refresh_statuses()
            self.select(cluster, now=True)
        # Before the tab is opened, so that it begins with the right namespaces.
        view = None if command.is_verb else self._prompt.navigation.view_of(command, command.clusters or ())
        # Until the tab has the focus, it would be laid out beside the tree.
        with screen.app.batch_update():
            await screen.show_tab("objects")
        if view is None:
            await self._prompt.commands.run(text)
        elif start_options != StartOptions() and (screen.pane.view is None or view.command != screen.pane.view.command):
            await screen.open_objects(view)

    async def _parse(self, text: str) -> Command:
        """Parse a command; the clusters of environments are read only if it names one."""
        from tui.state.command_parser import CommandError, parse_command

        shared = self._screen.shared
        try:
            return parse_command(text, shared.all_clusters, shared.groups)
        except CommandError:
            await self._screen.discovery.read_clusters()
            return parse_command(text, shared.all_clusters, shared.groups)

    def select(self, cluster: ClusterRef | None, *, now: bool = False) -> None:
        """Connect the context of the selected line, unless it is connected; a group has none."""
        if self._screen.pane.tab in TAB_REPLACEMENTS:
            start_worker(self._screen, partial(self._screen.pane.open_tab, "objects"), "tab")
        context = self._screen.shared.contexts.get(cluster) if cluster is not None else None
        if cluster is not None and context is not None and (now or context.state == "unknown"):
            start_worker(self._screen, partial(self._connect, cluster, 0 if now else _CONNECT_DELAY), "context")

    async def _connect(self, cluster: ClusterRef, pause: float) -> None:
        await asyncio.sleep(pause)
        contexts = self._screen.shared.contexts
        contexts.connecting(cluster)
        self._screen.statuses_changed()
        try:
            # Let the first rows be painted before asking for the details.
            await _wait_until(lambda: not self._screen.holds_frames, _LONGEST_WAIT)
            details = await self._screen.shared.backend().contexts.details(cluster)
            contexts.connected(cluster, details)
            self._prompt.navigation.connected(cluster, details)
        except asyncio.CancelledError:
            contexts.failed(cluster, "the connection was cancelled")
            raise
        except Exception as error:
            contexts.failed(cluster, describe_error(error))
        self._screen.statuses_changed()


async def _wait_until(condition: Callable[[], bool], seconds: float) -> None:
    """Return when the condition holds, or after this time."""
    clock = asyncio.get_running_loop().time
    end = clock() + seconds
    while clock() < end and not condition():
        await asyncio.sleep(_POLL_SECONDS)
