"""Describes the machines and pods that an action affects, for its confirmation dialog."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from typing import TYPE_CHECKING

from core.actions.declared import ROLLBACK
from core.api.live.selectors import OPERATORS, Requirement, selects
from core.api.objects import ClusterRef
from core.api.tables import LiveRow, TableQuery
from core.support.errors import Trouble
from core.support.spelling import listed
from tui.state.application_facts import short_image
from tui.state.console_actions import Offer
from tui.widgets.text import Tone

if TYPE_CHECKING:
    from core.api.backend import ConsoleApi
    from core.api.home.runs import PlanStep

Sentences = list[tuple[str, Tone]]

_DRAINING = frozenset({"remove-node", "replace-node", "reboot", "update-system"})
_MEMBER = "etcd member "

_LISTING_SECONDS = 3
"""The time limit for listing pods. A cluster that does not answer must not delay the dialog that repairs it."""


async def describe_affected(backend: ConsoleApi, offer: Offer, steps: Sequence[PlanStep] = ()) -> Sentences:
    """Sentences about the machines that an action drains and their pods, or the version that it leads back to.

    Only the plan's `steps` say which machine a scaling removes, because workers with data are spared.
    """
    selected, name = offer.selection, offer.action.id
    if name == "drain":
        return await _describe_drain(backend, offer)
    if name == ROLLBACK:
        return await _describe_way_back(backend, offer)
    if selected.component is None or selected.component.kind != "KubernetesCluster":
        return []
    from core.progress.plan_summary import removed_machines

    cluster = ClusterRef(selected.environment.environment, selected.component.name)
    drained = [selected.part] if name in _DRAINING and selected.part else removed_machines(steps)
    sentences = [sentence for node in drained for sentence in await _describe_pods(backend, cluster, node)]
    return [*sentences, *_describe_voters(offer, steps)]


async def _describe_way_back(backend: ConsoleApi, offer: Offer) -> Sentences:
    profile = await backend.applications.profile(offer.selection.environment.environment, offer.selection.place)
    versions = {(version.application, version.number): version for version in profile.versions}
    sentences: Sentences = []
    for way in (way for way in profile.ways_back if (way.application, way.number) in versions):
        version = versions[way.application, way.number]
        images = ", ".join(map(short_image, version.images.values()))
        data = ", with the data that it had" if way.takes_data else "; only the document changes" * version.is_current
        sentences.append(
            (f"{'Stays at' if version.is_current else 'Back to'} version {way.number}: {images}{data}.", "text")
        )
    return sentences


async def _describe_drain(backend: ConsoleApi, offer: Offer) -> Sentences:
    targets = offer.selection.objects
    places = {(target.cluster.cluster, target.name) for target in targets}
    parts = offer.selection.environment.components
    impacts = [node.impact for part in parts for node in part.nodes if (part.name, node.name) in places]
    names = listed([name for impact in impacts if impact for name in impact.stopping])
    sentences: Sentences = [(f"Stays down, because no other node can run it: {names}.", "warn")] if names else []
    if len(targets) == 1:
        sentences += await _describe_pods(backend, targets[0].cluster, targets[0].name)
    return sentences


def _describe_voters(offer: Offer, steps: Sequence[PlanStep]) -> Sentences:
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


async def _describe_pods(backend: ConsoleApi, cluster: ClusterRef, node: str) -> Sentences:
    try:
        async with asyncio.timeout(_LISTING_SECONDS):
            pods = await _rows(backend, TableQuery((cluster,), "pods", fields=f"spec.nodeName={node}"))
    except (Trouble, TimeoutError) as error:
        return [(f"The pods on {node} are unknown: {str(error) or 'the cluster does not answer'}", "warn")]
    ordered = sorted(pods, key=lambda pod: (pod.namespace == "kube-system", pod.name))
    names = listed([pod.name for pod in ordered]) or "none"
    return [(f"Pods on {node}: {names}.", "text"), *await _describe_budgets(backend, cluster, pods)]


async def _describe_budgets(backend: ConsoleApi, cluster: ClusterRef, pods: Sequence[LiveRow]) -> Sentences:
    """A warning about the budgets that would hold up the drain of these pods."""
    query = TableQuery((cluster,), "poddisruptionbudgets", tuple({pod.namespace: None for pod in pods}))
    try:
        async with asyncio.timeout(_LISTING_SECONDS):
            budgets = await _rows(backend, query) if pods else ()
            texts = [await backend.live.yaml(budget.target) for budget in budgets]
    except (Trouble, TimeoutError) as error:
        return [(f"Their disruption budgets are unknown: {str(error) or 'the cluster does not answer'}", "dim")]
    names = listed([budget.name for budget, text in zip(budgets, texts, strict=True) if _holds_up(text, pods)])
    return [(f"The drain would wait: the budget {names} allows no eviction now.", "warn")] if names else []


def _holds_up(budget_text: str, pods: Sequence[LiveRow]) -> bool:
    """Without a selector, a budget covers no pod; with an empty one, all (k8s.io/api/policy/v1, types.go)."""
    from core.model.parsing.yaml_reader import read

    budget = read(budget_text).data
    selector = budget.get("spec", {}).get("selector")
    if selector is None or budget.get("status", {}).get("disruptionsAllowed"):
        return False
    rules = [Requirement(key, "in", (value,)) for key, value in selector.get("matchLabels", {}).items()]
    for rule in selector.get("matchExpressions", ()):
        rules.append(Requirement(rule["key"], OPERATORS[rule["operator"]], tuple(rule.get("values", ()))))
    return any(pod.namespace == budget["metadata"]["namespace"] and selects(rules, pod.labels) for pod in pods)


async def _rows(backend: ConsoleApi, query: TableQuery) -> Sequence[LiveRow]:
    """The rows of a table, without finished ones."""
    async with backend.tables.listing(query) as listing:
        changes = listing.changes()
        while not all(source.synced for source in listing.sources):
            if trouble := next((source.trouble for source in listing.sources if source.trouble), ""):
                raise Trouble(trouble)
            await anext(changes)
        return [row for row in listing.rows.values() if listing.shape.health(row) != "done"]
