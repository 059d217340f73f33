"""Upgrades a cluster, or sets its control plane count: each shows the plan of the document with one field changed."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from core.api.home.versions import ClusterVersions, KnownVersions
from core.model.parsing.editing import with_value
from core.model.schema.versions import minor_of
from tui.actions.drafts import agrees_with_draft, deploy_from_plan
from tui.actions.main_view import MainView
from tui.dialogs.choose import Choice, ChooseScreen
from tui.state.console_actions import Offer
from tui.state.newer_versions import newer_versions
from tui.widgets.messages import Notice

_CONTROL_PLANES = (
    Choice("1", "1", "the API is away while this machine is"),
    Choice("3", "3", "the API outlives the loss of one"),
    Choice("5", "5", "the API outlives the loss of two, with five etcd voters"),
)


async def upgrade(screen: MainView, offer: Offer) -> None:
    """Let the user choose among the newer versions for the cluster, or for all clusters of the environment."""
    environment = offer.selection.environment.environment
    known = await screen.shared.backend().versions.known(environment)
    clusters = [cluster for cluster in known.clusters if offer.selection.place in ("", cluster.cluster)]
    choices = [choice for cluster in clusters for choice in upgrade_choices(cluster, known)]
    if not choices:
        text = f"no newer version is known for {offer.target}; `gondolier versions update` adds some"
        screen.show_notice(Notice(text, "unknown"))
    elif chosen := await screen.app.push_screen_wait(
        ChooseScreen(screen.shared, f"Plan an upgrade of {offer.target}", choices)
    ):
        cluster, version = chosen[0].split()
        await _plan_with(screen, environment, cluster, ["version"], version)


def upgrade_choices(cluster: ClusterVersions, known: KnownVersions) -> Iterator[Choice]:
    """The newest patch version and the next minor one, as "CLUSTER VERSION"; a pinned version stays pinned."""
    installed = cluster.installed.get("kubernetes")
    if installed is None:
        return
    is_pinned = cluster.version != minor_of(cluster.version)
    for minor, newest in newer_versions(cluster, known).items():
        note = "next minor version" if minor in cluster.minors else "patch version"
        title = f"{cluster.cluster}: {installed} → {newest}"
        yield Choice(f"{cluster.cluster} {newest if is_pinned else minor}", title, note)
    if cluster.next.get("kubernetes") == installed and cluster.next != cluster.installed:
        yield Choice(f"{cluster.cluster} {cluster.version}", f"{cluster.cluster}: {installed}", "newer components")


async def set_control_planes(screen: MainView, offer: Offer) -> None:
    """Let the user choose among the counts that a document allows."""
    cluster = offer.selection.component
    assert cluster is not None, "this action is only offered for components"
    present = str(sum(node.is_control_plane for node in cluster.nodes))
    if chosen := await screen.app.push_screen_wait(
        ChooseScreen(screen.shared, offer.title, _CONTROL_PLANES, at=present)
    ):
        environment = offer.selection.environment.environment
        await _plan_with(screen, environment, cluster.name, ["control_plane", "count"], int(chosen[0]))


async def _plan_with(screen: MainView, environment: str, cluster: str, path: Sequence[str], value: str | int) -> None:
    """Show the plan of the document with another value; the draft's changes are not deployed without asking."""

    def change(text: str) -> str:
        return with_value(text, cluster, path, value)

    if await agrees_with_draft(screen, environment, change, f"{'.'.join(path)} {value} of {cluster}"):
        await deploy_from_plan(screen, environment, change)
