"""Compares an object or a namespace with another version of it, which the user chooses."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from core.api.live.comparison import NamespaceRef, ObjectComparison
from core.api.objects import ClusterRef, Target
from core.api.tables import TableQuery
from tui.compare.difference_screen import DifferenceScreen, Read
from tui.compare.namespaces_screen import NamespacesScreen
from tui.dialogs.choose import Choice, ChooseScreen
from tui.objects.object_view import ObjectView
from tui.state.command_parser import Command, CommandError
from tui.state.console_actions import Offer
from tui.state.saved_lines import SavedLines
from tui.widgets.messages import Notice

if TYPE_CHECKING:
    from tui.actions.main_view import MainView

_APPLIED = "applied"
_OTHER = "other"


async def compare(screen: MainView, offer: Offer) -> None:
    """Compare two marked objects, or the selected one with another version."""
    first, *others = offer.selection.objects
    if others:
        await _compare(screen, first, others[0])
        return
    clusters = {str(cluster): cluster for cluster in screen.shared.all_clusters if cluster != first.cluster}
    chosen = await _choose(screen, first, list(clusters))
    if chosen == _APPLIED:
        _show(screen, first, lambda status: screen.shared.backend().comparison.applied(first))
    elif chosen == _OTHER:
        key = screen.shared.key("action.compare", "V")
        screen.show_notice(Notice(f"mark two {first.kind.resource} with space, then press {key} again", "unknown"))
    elif chosen:
        await _compare(screen, first, _counterpart(first, clusters[chosen]))


async def compare_namespaces(screen: MainView, left: NamespaceRef, right: NamespaceRef) -> None:
    """Compare two namespaces; the user may go on to a table with an object of both."""
    pair = await screen.app.push_screen_wait(
        NamespacesScreen(screen.shared, left, right).at(left.cluster, right.cluster)
    )
    if pair is None:
        return
    targets = [target for target in (pair.left, pair.right) if target is not None]
    clusters, names = (
        tuple(dict.fromkeys(parts)) for parts in zip(*((t.cluster, t.namespace) for t in targets), strict=True)
    )
    query = TableQuery(clusters, pair.kind.id, names)
    await screen.open_objects(ObjectView(query, str(pair.target), name=pair.target.name))


async def _compare(screen: MainView, left: Target, right: Target) -> None:
    if left.kind.built_in == "Namespace":
        await compare_namespaces(screen, NamespaceRef(left.cluster, left.name), NamespaceRef(right.cluster, right.name))
        return

    async def read(status: bool) -> ObjectComparison:
        return await screen.shared.backend().comparison.objects(left, right, status=status)

    _show(screen, left, read, right.cluster)


def _show(screen: MainView, target: Target, read: Read, *others: ClusterRef) -> None:
    screen.app.push_screen(DifferenceScreen(screen.shared, str(target), read).at(target.cluster, *others))


def _counterpart(target: Target, cluster: ClusterRef) -> Target:
    """The object with the same name in another cluster."""
    return Target(cluster, target.kind, target.name, target.namespace)


async def _choose(screen: MainView, target: Target, clusters: list[str]) -> str:
    """Ask what to compare with, the last choice first; returns "" if the user cancels."""
    choices = [Choice(name, name, f"the same {target.kind.kind}") for name in clusters]
    if target.kind.built_in != "Namespace":
        choices.append(Choice(_APPLIED, "what was last applied"))
    choices.append(Choice(_OTHER, f"another {target.kind.kind}"))
    recent = SavedLines("compared")
    lines = list(recent.lines)
    choices.sort(key=lambda choice: -lines.index(choice.value) if choice.value in lines else 1)
    chosen = await screen.app.push_screen_wait(ChooseScreen(screen.shared, f"Compare {target} with", choices))
    if not chosen:
        return ""
    recent.add(chosen[0])
    return chosen[0]


def named_namespaces(command: Command, shown: Sequence[ClusterRef]) -> tuple[NamespaceRef, NamespaceRef]:
    """The two namespaces that `:compare` names: one in two clusters, or two in one."""
    names, clusters = command.namespaces or (), command.clusters or ()
    if len(clusters) < 2 and len(names) < 2:
        clusters = (*shown[:1], *clusters)
    clusters = clusters or tuple(shown[:1])
    if not names or not clusters or len(names) + len(clusters) < 3 or max(len(names), len(clusters)) > 2:
        raise CommandError("name a namespace and two clusters, for example `:compare shop @lab/alpha @prod`")
    return NamespaceRef(clusters[0], names[0]), NamespaceRef(clusters[-1], names[-1])
