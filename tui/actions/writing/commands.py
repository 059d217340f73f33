"""The commands `:undo`, `:apply` and `:create`."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from core.api.objects import ClusterRef
from tui.actions.writing.undo import undo_latest
from tui.state.command_parser import Command, CommandError
from tui.widgets.messages import Notice

if TYPE_CHECKING:
    from tui.actions.main_view import MainView


async def run_command(screen: MainView, command: Command, shown: Sequence[ClusterRef]) -> None:
    """Run one of them; `shown` are the clusters on the screen."""
    if command.verb == "undo" and command.words:
        raise CommandError("`:undo` takes no arguments: choose an earlier action in :journal")
    if notice := await (undo_latest(screen) if command.verb == "undo" else _apply(screen, command, shown)):
        screen.show_notice(notice)


async def _apply(screen: MainView, command: Command, shown: Sequence[ClusterRef]) -> Notice | None:
    from tui.actions.writing.applying import apply_path, create

    if len(shown) != 1:
        raise CommandError(f"`:{command.verb}` needs one cluster: select it, or show one of its tables")
    cluster, word = shown[0], " ".join(command.words)
    if command.verb == "create":
        return await create(screen, cluster, _namespace(screen, cluster), word)
    if not word:
        raise CommandError("the file or folder is missing, for example `:apply web.yaml`; `:create` opens the editor")
    return await apply_path(screen, cluster, _namespace(screen, cluster), word)


def _namespace(screen: MainView, cluster: ClusterRef) -> str:
    """The namespace of objects that name none: the one that is shown, or in which the user works."""
    names = screen.view.query.namespaces if screen.view else screen.shared.namespaces.current(cluster)
    return names[0] if len(names) == 1 else "default"
