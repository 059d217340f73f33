"""The commands whose words may also name a cluster's kinds, such as Velero's backups or Tekton's tasks."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress

from core.api.objects import ClusterRef
from core.support.errors import Trouble
from tui.actions.lifecycle.commands import run_command
from tui.main.base_screen import BaseScreen
from tui.state.command_parser import SERVER_COMMANDS, Command


async def run_unless_kind(screen: BaseScreen, command: Command, shown: Sequence[ClusterRef]) -> bool:
    """Run the command, unless its word names a kind of the shown clusters; returns whether it ran."""
    if not command.is_verb:
        return False
    for cluster in shown:
        if not _applies_to(screen, command.verb, cluster) and await _serves(screen, command.verb, cluster):
            return False
    await run_command(screen, command.verb, [branch.status for branch in screen.statuses])
    return True


def _applies_to(screen: BaseScreen, verb: str, cluster: ClusterRef) -> bool:
    """Whether the command applies to the cluster's environment.

    If so, the cluster is not asked for its kinds, because backups are needed most while it does not answer.
    """
    branch = screen.statuses.get(cluster.environment)
    return branch is not None and bool(branch.status.server or verb not in SERVER_COMMANDS)


async def _serves(screen: BaseScreen, word: str, cluster: ClusterRef) -> bool:
    # A cluster that does not answer could not show the kind either.
    with suppress(Trouble):
        return any(word in kind.names for kind in await screen.discovery.kinds(cluster))
    return False
