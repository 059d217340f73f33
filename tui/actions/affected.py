"""Describes the machines and pods that an action affects, for its confirmation dialog."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence

from core.api.backend import ConsoleApi
from core.api.home.runs import PlanStep
from core.api.objects import ClusterRef
from core.api.tables import LiveRow, TableQuery
from core.progress.plan_summary import listed, removed_machines
from core.support.errors import Trouble
from tui.state.console_actions import Offer
from tui.widgets.background_work import show_wait
from tui.widgets.text import Tone

_SHRINKING = frozenset({"scale-workers-down", "scale-gateways-down"})
_DRAINING = frozenset({"remove-node", "replace-node", "reboot", "update-system"})
_MEMBER = "etcd member "

_LISTING_SECONDS = 3
"""The time limit for listing pods. A cluster that does not answer must not delay the dialog that repairs it."""


async def describe_affected(backend: ConsoleApi, offer: Offer) -> list[tuple[str, Tone]]:
    """Sentences about the machine that an action drains and about its pods; none for other actions."""
    selected, name = offer.selection, offer.action.id
    if name == "drain" and len(selected.objects) == 1:
        return [await _describe_pods(backend, selected.objects[0].cluster, selected.objects[0].name)]
    if selected.component is None or selected.component.kind != "KubernetesCluster":
        return []
    cluster = ClusterRef(selected.environment.environment, selected.component.name)
    if name in _SHRINKING:
        return await _describe_leaving(backend, offer, cluster)
    return [await _describe_pods(backend, cluster, selected.part)] if name in _DRAINING and selected.part else []


async def _describe_leaving(backend: ConsoleApi, offer: Offer, cluster: ClusterRef) -> list[tuple[str, Tone]]:
    """Sentences about the machine that scaling down removes.

    Only the plan knows which one it is, because workers with data are spared.
    """
    show_wait(f"{offer.target}: finding out which machine would be removed")
    try:
        steps = await backend.runs.action_steps(cluster.environment, offer.selection.place, offer.action.id, None)
    except Trouble as trouble:
        return [(f"Which machine is removed is unknown: {trouble}", "warn")]
    sentences: list[tuple[str, Tone]] = []
    for machine in removed_machines(steps):
        sentences += [
            (f"{machine} will be drained and removed.", "warn"),
            await _describe_pods(backend, cluster, machine),
        ]
    sentences += _describe_voters(offer, steps)
    return [*sentences, *((advice, "warn") for step in steps for advice in step.advice)]


def _describe_voters(offer: Offer, steps: Sequence[PlanStep]) -> list[tuple[str, Tone]]:
    """Sentences about the change of etcd's voters; with fewer voters, fewer machines may fail."""
    members = offer.selection.component.etcd.members if offer.selection.component else ()
    changes = [change for step in steps for change in step.changes if change.subject.startswith(_MEMBER)]
    leaving, joining = (
        {change.subject.removeprefix(_MEMBER) for change in changes if change.action == action}
        for action in ("delete", "create")
    )
    before = {member.name for member in members if not member.learner}
    after = sorted((before - leaving) | joining)
    if not before & leaving:
        return []
    text = f"etcd will run on {listed(after)}, and tolerate the loss of {(len(after) - 1) // 2 or 'none'}."
    return [(text, "warn" if len(after) < len(before) else "text")]


async def _describe_pods(backend: ConsoleApi, cluster: ClusterRef, node: str) -> tuple[str, Tone]:
    try:
        async with asyncio.timeout(_LISTING_SECONDS):
            pods = await _pods_on(backend, cluster, node)
    except (Trouble, TimeoutError) as error:
        return f"The pods on {node} are unknown: {str(error) or 'the cluster does not answer'}", "warn"
    ordered = sorted(pods, key=lambda pod: (pod.namespace == "kube-system", pod.name))
    return f"Pods on {node}: {listed([pod.name for pod in ordered]) or 'none'}.", "text"


async def _pods_on(backend: ConsoleApi, cluster: ClusterRef, node: str) -> Sequence[LiveRow]:
    async with backend.tables.listing(TableQuery((cluster,), "pods", fields=f"spec.nodeName={node}")) as listing:
        changes = listing.changes()
        while not all(source.synced for source in listing.sources):
            if trouble := next((source.trouble for source in listing.sources if source.trouble), ""):
                raise Trouble(trouble)
            await anext(changes)
        return [pod for pod in listing.rows.values() if listing.shape.health(pod) != "done"]
