"""The last step of a published pod: wait until every gateway serves it."""

from __future__ import annotations

import asyncio
import json
from collections.abc import Collection, Sequence
from functools import partial
from typing import Any

from core.cluster.context import ClusterContext
from core.cluster.daemons.gateway import STATUS
from core.cluster.spec.layout import Node
from core.cluster.waiting import WaitReasons
from core.engine.step import Change, Report, Step, component_step
from core.environment.context import EnvironmentContext
from core.model.phases import Phase
from core.model.schema.pod import KubernetesPod
from core.model.schema.scope import Scope
from core.support.backoff import Backoff
from core.support.errors import Trouble, Unknown
from core.support.shared_requests import SharedRequest
from core.workloads.pods.rendering import service_name
from core.workloads.tenant import SOLE_TENANT

SERVED = "served"


Statuses = dict[str, SharedRequest[bytes | None]]
"""The latest status of the gateway agents, by gateway; read once for all pods that ask together."""


def published_steps(context: EnvironmentContext, cluster: ClusterContext) -> list[Step]:
    """A step for each pod of the cluster that runs."""
    statuses: Statuses = {
        node.name: SharedRequest(partial(_status, cluster, node)) for node in cluster.blueprint.layout.of("gateway")
    }
    pods = (pod for pod in context.environment.pods(cluster.name) if pod.applications)
    return [_published_step(context, statuses, pod) for pod in pods]


def _published_step(context: EnvironmentContext, statuses: Statuses, pod: KubernetesPod) -> Step:
    """Wait until every gateway serves the ports of the pod's recorded endpoints."""

    services = _services(pod)

    async def probe() -> Sequence[Change]:
        desired = _ports(context, pod)
        gateways = statuses.items() if desired else ()
        changes_by_gateway = await asyncio.gather(
            *(_missing(name, status, desired, services) for name, status in gateways)
        )
        return [change for changes in changes_by_gateway for change in changes]

    async def apply(changes: Sequence[Change], report: Report) -> None:
        reasons, pauses = WaitReasons(report), Backoff()
        while pending := await probe():
            reasons.report_new(pending)
            await pauses.wait()

    title = f"gateways serve {pod.name}"
    return component_step(pod.name, Phase.SERVED_BY_GATEWAYS, title, probe, apply, deadline=120)


def _ports(context: EnvironmentContext, pod: KubernetesPod) -> set[tuple[int, str]]:
    """The gateway ports recorded for the pod's applications, with their protocols."""
    return {
        (record.port, record.protocol)
        for record in context.store.endpoints.list(context.name)
        if record.component == pod.name and record.scope == str(Scope.CLOUD)
    }


async def _status(cluster: ClusterContext, node: Node) -> bytes | None:
    return await (await cluster.connect(node)).read(STATUS)


def _services(pod: KubernetesPod) -> set[str]:
    """The possible names of the Services of the pod's applications."""
    return {
        f"{SOLE_TENANT.namespace}/{service_name(pod.name, application.name, unique=unique)}"
        for application in pod.applications
        for unique in (True, False)
    }


async def _missing(
    gateway: str, status: SharedRequest[bytes | None], desired: set[tuple[int, str]], services: set[str]
) -> list[Change]:
    try:
        raw = await status.answer()
    except (Trouble, Unknown) as trouble:
        return [Change("wait", f"gateway {gateway}", after=str(trouble))]
    return unserved(gateway, raw, desired, services)


def unserved(
    gateway: str, status: bytes | None, desired: set[tuple[int, str]], services: Collection[str]
) -> list[Change]:
    """The ports that a gateway does not serve for these Services, according to its agent's status, if any.

    Another Service may ask for the same port: its state is ignored.
    """
    rows = json.loads(status)["services"] if status else []
    matching = [row for row in rows if f"{row['namespace']}/{row['name']}" in services]
    states = {(row["port"], row["protocol"]): _state(row) for row in matching}
    return [
        Change("wait", f"port {port}/{protocol} on {gateway}", after=states.get((port, protocol), "not seen"))
        for port, protocol in sorted(desired)
        if states.get((port, protocol)) != SERVED
    ]


def _state(row: dict[str, Any]) -> str:
    return SERVED if row["state"] == SERVED else str(row.get("message") or row["state"])
