"""The actions on components: why one is not possible, how to start one, counts, and alerts."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from typing import Annotated, Literal

from fastapi import APIRouter, Path, Query
from pydantic import BaseModel, Field

from core.actions import ACTIONS, Action
from core.agent.common.periods import parse_period
from core.api.home.orders import Order
from core.api.team.errors import InvalidRequest
from core.api.team.tasks import Task
from core.backend.records import Records
from core.model.environment import Environment
from core.model.schema.machine_names import machines
from core.server.access.callers import Caller
from core.server.routes.bodies import Acceptance, Count, Word
from core.server.routes.plans import ComponentAction
from core.server.routes.requests import Member, Queue, Viewer
from core.server.service import Service
from core.support.errors import Refusal, Trouble

router = APIRouter(tags=["actions"])

Component = Annotated[str, Path(max_length=100)]


@dataclass(frozen=True, slots=True)
class Offer:
    """An action on a component or on its `part`; `reason` says why the caller cannot start it now, "" if it can."""

    action: str
    title: str
    component: str
    part: str
    danger: str
    reason: str


class ActionRequest(Acceptance):
    part: Word = Field("", description="A pool or a machine of a cluster, or an application of a Docker host.")


class NewCount(Acceptance):
    count: Count
    pool: Word = Field("", description="A further pool of workers.")


class Notification(BaseModel):
    """Of Alertmanager's webhook, only this field counts (prometheus/alertmanager, notify/webhook/webhook.go)."""

    status: Literal["firing", "resolved"]


@dataclass(frozen=True, slots=True)
class Reaction:
    """The task that an alert has started, or the `reason` why it has not."""

    task: Task | None = None
    reason: str = ""


@router.get("/environments/{environment}/actions")
async def list_actions(request: Viewer) -> list[Offer]:
    """Every action on every component, pool and machine, with the reason why it is not possible now."""
    return await request.call(_offers, request.caller, request.name)


def _offers(service: Service, caller: Caller, environment: str) -> list[Offer]:
    records = service.backend(caller.name).records
    declared = records.current_document(records.record(environment))
    return [
        Offer(
            action.id,
            action.title,
            component,
            part,
            action.danger,
            _reason(records, caller, environment, action, _target(component, part)),
        )
        for action, component, part in (_places(declared) if declared else ())
    ]


def _places(declared: Environment) -> Iterator[tuple[Action, str, str]]:
    clusters = {cluster.name: cluster for cluster in declared.clusters()}
    for component in declared.components:
        for action in (action for action in ACTIONS if component.kind in action.kinds):
            parts = [] if action.subjects == {"machine"} else [""]
            if cluster := clusters.get(component.name):
                parts += [pool.name for pool in cluster.pools if "pool" in action.subjects]
                parts += [machine.name for machine in machines(cluster) if "machine" in action.subjects]
            yield from ((action, component.name, part) for part in parts)


def _reason(records: Records, caller: Caller, environment: str, action: Action, target: str) -> str:
    try:
        caller.require(action.id, environment, target)
        records.require_writable(environment)
        records.refuse_guarded(action.id, environment, target)
        records.check_action(environment, target, action.id, queued=True)
    except Trouble as trouble:
        return str(trouble)
    return ""


def _target(component: str, part: str) -> str:
    return f"{component}/{part}" if part else component


@router.post("/environments/{environment}/components/{component}/actions/{action}", status_code=202)
async def start_action(
    request: Member, queue: Queue, component: Component, action: ComponentAction, body: ActionRequest | None = None
) -> Task:
    """Queue an action."""
    body = body or ActionRequest()
    return await queue.submit(request, body.applied_to(Order(action, _target(component, body.part))))


@router.put("/environments/{environment}/components/{component}/counts/{counted}", status_code=202)
async def set_count(
    request: Member,
    queue: Queue,
    component: Component,
    counted: Literal["workers", "gateways", "replicas"],
    new: NewCount,
) -> Task:
    """Queue a scaling to a count, in one run; a file that has not changed this count does not undo it."""
    order = Order(f"set-{counted}", _target(component, new.pool), count=new.count)
    return await queue.submit(request, new.applied_to(order))


@router.post("/environments/{environment}/components/{component}/actions/{action}/alerts")
async def receive_alert(
    request: Member,
    queue: Queue,
    notification: Notification,
    *,
    component: Component,
    action: ComponentAction,
    part: Annotated[str, Query(max_length=100)] = "",
    cool_down: Annotated[str, Query(max_length=20, description="A period such as 90s, 10m or 1h.")] = "10m",
) -> Reaction:
    """A webhook for Alertmanager: queue an action for a firing alert, unless one has within the cool-down.

    It never accepts a loss. What is not possible now gets status 200, because Alertmanager would only repeat it.
    """
    order = Order(action, _target(component, part), by_alert=True)
    request.caller.require(action, request.name, order.target)
    if (seconds := parse_period(cool_down)) is None:
        raise InvalidRequest(f"cool_down {cool_down!r}: write 90s, 10m or 1h")
    if notification.status != "firing":
        return Reaction(reason="the alert is resolved")
    try:
        return Reaction(await queue.submit(request, order, seconds))
    except Refusal as refusal:
        return Reaction(reason=str(refusal))
