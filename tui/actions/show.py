"""The actions on live objects that change nothing: each opens a screen, a table or a terminal session."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Mapping, Sequence
from dataclasses import replace
from typing import TYPE_CHECKING

from core.api.logs import LogQuery
from core.api.objects import ClusterRef, Target
from tui.actions.changes import timeline
from tui.actions.compare import compare
from tui.actions.daemon_status import etcd_text, gateway_text
from tui.actions.debugging import debug, shell
from tui.actions.incident import save_incident
from tui.actions.releases import release, release_objects
from tui.actions.secret_values import reveal
from tui.actions.variables import variables
from tui.dialogs.choose import Choice, ChooseScreen
from tui.dialogs.text import TextScreen
from tui.logs.feed import TAIL, UNITS, LogFeed
from tui.logs.logs_screen import LogScreen
from tui.objects.object_view import tree_view, view_of_object
from tui.state.console_actions import Offer
from tui.state.live_targets import NODE, clusters_of
from tui.terminal.handover import run_program, run_session
from tui.widgets.messages import Notice

if TYPE_CHECKING:
    from core.api.live.clusters import LiveApi
    from tui.actions.main_view import MainView

ViewAction = Callable[["MainView", Offer], Awaitable[None]]

_REFRESH_INTERVAL = 2.0
"""Seconds between two updates of the state of a gateway or etcd."""


async def logs(screen: MainView, offer: Offer) -> None:
    """Show the logs of these pods or workloads; for a line of the tree, show them in the pane."""
    if not screen.chosen:
        await screen.show_tab("logs")
        return
    targets = offer.selection.objects
    screen.app.push_screen(LogScreen(screen.shared, _feed(LogQuery(targets=targets, tail=TAIL))))


def _feed(query: LogQuery) -> LogFeed:
    """The log feed of the query's targets. If the only target is a container, the feed is limited to it."""
    first, *others = query.targets
    if others:
        return LogFeed(f"{len(query.targets)} {first.kind.resource}", query)
    return LogFeed(first.name, replace(query, container=first.container))


async def previous_logs(screen: MainView, offer: Offer) -> None:
    """Show the logs from before the pod's last restart."""
    targets = offer.selection.objects
    query = LogQuery(targets=targets, previous=True, tail=TAIL, follow=False)
    screen.app.push_screen(LogScreen(screen.shared, _feed(query)))


async def service_logs(screen: MainView, offer: Offer) -> None:
    """Show the logs of a machine's services; for a line of the tree, show them in the pane."""
    if not screen.chosen:
        await screen.show_tab("logs")
        return
    target = offer.selection.objects[0]
    feed = LogFeed(target.name, cluster=target.cluster, machine=target.name, unit=UNITS[0])
    screen.app.push_screen(LogScreen(screen.shared, feed))


async def attach(screen: MainView, offer: Offer) -> None:
    """Attach to the main process of the container."""
    target = offer.selection.objects[0]
    await run_session(screen.app, _live(screen).attach(target), f"attached to {target.container} of {target.name}")


async def ssh(screen: MainView, offer: Offer) -> None:
    """Open an SSH session on the machine of a node or a Docker host."""
    selected = offer.selection
    places = [(target.cluster, target.name) for target in selected.objects]
    # A Docker host does not belong to a cluster.
    no_cluster = ClusterRef(selected.environment.environment, "")
    places += [(no_cluster, node.name) for node in selected.component.nodes] if selected.component else []
    cluster, machine = places[0]
    status = await run_program(screen.app, await screen.shared.backend().machines.ssh(cluster, machine))
    screen.show_notice(Notice(f"SSH to {machine} ended with exit code {status}", "ready" if status == 0 else "unknown"))


async def show_node(screen: MainView, offer: Offer) -> None:
    """Show the node that the pod runs on."""
    target = offer.selection.objects[0]
    name = getattr(getattr(target.row, "spec", None), "node_name", "")
    if not name:
        owner = offer.selection.component
        name = (
            next((instance.node for instance in owner.instances if instance.name == target.name), "") if owner else ""
        )
    await screen.open_objects(view_of_object(Target(target.cluster, NODE, name)))


async def show_owner(screen: MainView, offer: Offer) -> None:
    """Show the owner of the object."""
    target = offer.selection.objects[0]
    await _jump(screen, f"Owners of {target.name}", await _live(screen).owners(target), f"{target.name} has no owner")


async def used_by(screen: MainView, offer: Offer) -> None:
    """Show the objects that use this one."""
    target = offer.selection.objects[0]
    await _jump(
        screen, f"Objects that use {target}", await _live(screen).used_by(target), f"nothing uses {target.name}"
    )


async def tree(screen: MainView, offer: Offer) -> None:
    """Show the tree that the object belongs to, with the cursor on the object."""
    target = offer.selection.objects[0]
    owners = await _live(screen).owners(target) if getattr(target.row, "metadata", None) else ()
    root = next((owner for owner in reversed(owners) if owner.kind.built_in != "Node"), target)
    await screen.open_objects(tree_view(root, target.name))


async def history(screen: MainView, offer: Offer) -> None:
    """Show the status and the revisions of a rollout."""
    target = offer.selection.objects[0]

    async def read() -> str:
        return "\n".join(await _live(screen).rollout(target))

    screen.app.push_screen(TextScreen(screen.shared, f"rollout of {target.name}", read).at(target.cluster))


async def daemon_status(screen: MainView, offer: Offer) -> None:
    """Show the state of a gateway's HAProxy or a cluster's etcd, with regular updates."""
    gateways = _gateways(screen, offer)
    cluster = offer.selection.objects[0].cluster if offer.selection.objects else clusters_of(screen.line)[0]
    machines, clock = screen.shared.backend().machines, screen.shared.clock

    async def read_gateways() -> str:
        return "\n\n".join([gateway_text(await machines.gateway(cluster, name), clock()) for name in gateways])

    async def read_etcd() -> str:
        return etcd_text(await machines.etcd(cluster))

    async def read_both() -> str:
        return f"{await read_gateways()}\n\n{await read_etcd()}"

    nodes = (node for part in offer.selection.environment.components for node in part.nodes)
    has_both = offer.selection.objects and any(node.is_control_plane and node.name in gateways for node in nodes)
    read = read_both if has_both else read_gateways if gateways else read_etcd
    title = f"state of {', '.join(gateways)}" if gateways else f"etcd of {cluster}"
    screen.app.push_screen(TextScreen(screen.shared, title, read, "describe", interval=_REFRESH_INTERVAL).at(cluster))


def _gateways(screen: MainView, offer: Offer) -> Sequence[str]:
    """The selected gateways; empty if the selection is a cluster or another node."""
    selected = offer.selection
    if not selected.objects and (screen.line is None or screen.line.kind != "gateways"):
        return []
    parts = selected.environment.components if selected.component is None else [selected.component]
    gateways = [node.name for part in parts for node in part.nodes if node.is_gateway]
    names = {target.name for target in selected.objects}
    return [name for name in gateways if name in names or not names]


async def _jump(screen: MainView, title: str, targets: Sequence[Target], empty_notice: str) -> None:
    """Show the found object; if there are several, let the user choose."""
    if not targets:
        screen.show_notice(Notice(empty_notice, "unknown"))
        return
    chosen = targets[0]
    if len(targets) > 1:
        choices = [Choice(str(number), str(target)) for number, target in enumerate(targets)]
        answer = await screen.app.push_screen_wait(ChooseScreen(screen.shared, title, choices))
        if not answer:
            return
        chosen = targets[int(answer[0])]
    await screen.open_objects(view_of_object(chosen))


def _live(screen: MainView) -> LiveApi:
    return screen.shared.backend().live


VIEW_ACTIONS: Mapping[str, ViewAction] = {
    "instance-logs": logs,
    "previous-logs": previous_logs,
    "service-logs": service_logs,
    "shell": shell,
    "attach": attach,
    "incident": save_incident,
    "debug": debug,
    "debug-node": debug,
    "ssh": ssh,
    "show-node": show_node,
    "show-owner": show_owner,
    "used-by": used_by,
    "compare": compare,
    "tree": tree,
    "history": history,
    "timeline": timeline,
    "reveal": reveal,
    "variables": variables,
    "inside": daemon_status,
    "release": release,
    "release-objects": release_objects,
}
"""The functions of these actions, by id."""
