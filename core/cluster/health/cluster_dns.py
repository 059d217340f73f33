"""The condition `DnsReady`: a machine asks the cluster's DNS at its Service."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Sequence
from functools import partial
from itertools import cycle, islice

from core.api.status import ConditionStatus
from core.cluster.context import ClusterContext
from core.cluster.daemons.dns import query_dns
from core.cluster.daemons.system_objects import DNS_APP
from core.cluster.health.addons import list_pods
from core.cluster.spec.layout import Node
from core.kube.client import paths
from core.kube.rows import PodRow
from core.kube.rows.status_text import pod_ready, pod_summary
from core.support.errors import Transient, Trouble
from core.support.racing import staggered_race

TYPE = "DnsReady"

_ATTEMPTS, _STAGGER = 12, 0.1
"""A Service leads to the replica on a dead machine for another minute, so further queries follow an unanswered one."""

_GRACE = 1.0
"""Seconds for an answer while no replica is known to be able to give one."""


async def dns_condition(context: ClusterContext) -> ConditionStatus:
    """Whether DNS answers. Raises `Trouble` if it does not, although it has a replica."""
    query = asyncio.create_task(_query(context))
    try:
        await asyncio.wait([query], timeout=_STAGGER)
        if not _has_answer(query) and (lack := await _lack_of_replicas(context)):
            await asyncio.wait([query], timeout=_GRACE)
            if not _has_answer(query):
                return ConditionStatus(TYPE, "False", "NoReplica", f"the cluster's DNS has no ready replica: {lack}")
        if any(map(context.is_silent, context.unanswered)) and not (await asyncio.wait([query], timeout=2 * _GRACE))[0]:
            raise Transient("DNS does not answer; its replicas may be on a machine that does not either")
        return await query
    finally:
        query.cancel()


def _has_answer(query: asyncio.Task[ConditionStatus]) -> bool:
    return query.done() and query.exception() is None


async def _query(context: ClusterContext) -> ConditionStatus:
    name, started = f"kubernetes.default.svc.{context.blueprint.cluster.dns_domain}", time.monotonic()
    answers = await _first_answer(context, name)
    if context.blueprint.api_service_address in answers:
        return ConditionStatus(
            TYPE, "True", "Answers", f"{name} answers in {(time.monotonic() - started) * 1000:.0f} ms"
        )
    return ConditionStatus(TYPE, "False", "WrongAnswer", f"{name}: {', '.join(answers) or 'no answer'}")


async def _first_answer(context: ClusterContext, name: str) -> list[str]:
    async def ask(node: Node) -> list[str]:
        return await query_dns(await context.connect(node), address, name)

    address, nodes = context.blueprint.dns_service_address, context.blueprint.layout.nodes
    living = [node for node in nodes if context.exists(node) and context.is_reachable(node)]
    if len(living) == len(nodes) or not living:
        return await context.ask_voter(lambda voter: query_dns(voter, address, name))
    attempts = [partial(ask, node) for node in islice(cycle(living), min(_ATTEMPTS, 4 * len(living)))]
    answers, _, failures = await staggered_race(attempts, _STAGGER)
    if answers is None:
        raise failures[-1] or Transient("DNS did not answer")
    return list(answers)


async def _lack_of_replicas(context: ClusterContext) -> str:
    """Why no replica can answer; "" if one can, or if the API does not say, which another condition reports."""
    try:
        pods = await list_pods(await context.api(), paths.selector(DNS_APP)) if context.api_exists else None
    except Trouble:
        return ""
    return "" if pods is None else _describe_lack(context, pods)


def _describe_lack(context: ClusterContext, pods: Sequence[PodRow]) -> str:
    running = {node.name for node in context.blueprint.layout.nodes if context.exists(node)}
    problems = [
        f"{pod.metadata.name} is on {pod.spec.node_name}, which does not answer"
        if pod_ready(pod)
        else f"{pod.metadata.name} is {pod_summary(pod).status} and not ready"
        for pod in pods
        if not pod_ready(pod) or pod.spec.node_name not in running or context.is_silent(pod.spec.node_name)
    ]
    if not pods:
        return f"it has no pod; `gondolier deploy {context.environment}` brings it back"
    return ", ".join(problems) if len(problems) == len(pods) else ""
