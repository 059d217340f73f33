"""Admits an order to its environment's queue, after every check that needs no machine."""

from __future__ import annotations

import time
from dataclasses import dataclass, replace

from core.actions import COMPONENT_ACTIONS
from core.api.access import COUNT_ACTIONS
from core.api.home import orders
from core.api.home.orders import Order
from core.api.home.plans import Plan
from core.api.team.errors import InvalidRequest, TooMany
from core.api.team.tasks import ACTIVE, Task
from core.backend.runs.consent import refuse_removal
from core.backend.runs.counts import refuse_role_change, scaling_to
from core.engine.consent import Consent, require_consent
from core.engine.step import Loss
from core.server import limits
from core.server.access.callers import SERVER, Caller
from core.server.service import Service
from core.server.state.plans import PlanRecord
from core.server.state.tasks import TaskRecord
from core.server.tasks import approvals, plans
from core.store.environments import EnvironmentRecord
from core.support.errors import Refusal

_PERMISSIONS = {
    orders.RECOVER: "restore",
    orders.BACKUP: "export",
    orders.REQUEST_BACKUP: "export",
    orders.HAND_OVER: "export",
    orders.CHECK_DRIFT: "plan",
    orders.VERIFY_BACKUP: "restore",
    orders.FETCH_BACKUP: "export",
}
"""The permission that an action needs, where the two have different names."""

_WITHOUT_STEPS = (orders.RESTORE, orders.RECOVER)


class CoolingDown(Refusal):
    """An alert came too soon after another one."""


@dataclass(frozen=True, slots=True)
class Request:
    """A caller's request to queue an order.

    A request that repeats an idempotency `key` gets the earlier task, provided that its `digest` is the same.
    An alert is refused for `cool_down` seconds after the previous alert's task has ended.
    """

    caller: Caller
    environment: str
    key: str | None = None
    digest: str = ""
    cool_down: float = 0.0


def require_permission(caller: Caller, environment: str, order: Order) -> None:
    if order.action == orders.IMPORT or order.file.startswith("server/"):
        # A file has keys and records of machines, of which no grant can say where they lead.
        caller.require_administrator("bring a file with keys to the server")
    else:
        caller.require(_PERMISSIONS.get(order.action, order.action), environment, order.target)


def repeated(service: Service, request: Request) -> Task | None:
    """The task of an earlier request with this key. Raises `InvalidRequest` if that was another request."""
    earlier = service.state.tasks.with_key(request.caller.name, request.key) if request.key else None
    if earlier is not None and earlier.request != request.digest:
        raise InvalidRequest("this idempotency key was used for another request", fix="use a new one")
    return earlier.task if earlier else None


async def submit(service: Service, request: Request, order: Order) -> Task:
    """Raises `Refusal` with the reason if the order cannot be queued."""
    require_permission(request.caller, request.environment, order)
    record = await service.call(service.store.environments.get, request.environment)
    if record is not None:
        await service.call(_check, service, request, record, order)
        order = await _with_approval(service, request.caller, record, order)
    return await service.call(_enqueue, service, request, order, record.id if record else "")


def _check(service: Service, request: Request, record: EnvironmentRecord, order: Order) -> None:
    records, name = service.backend(request.caller.name, order).records, record.name
    _refuse_cool_down(service, request, order)
    if order.action == orders.DESTROY:
        refuse_removal(records, name, "destroy")
    elif order.action == orders.DEPLOY:
        service.confinement(name).admit(records.document_to_deploy(name)[0])
    elif order.action in COUNT_ACTIONS:
        scaling_to(records.deployed(name), order.action, order.target, order.count)
    elif order.action in COMPONENT_ACTIONS:
        records.check_action(name, order.target, order.action, queued=True)
        if order.by_alert:
            refuse_role_change(records.deployed(name), order.action, order.target)
    if order.action in (orders.DEPLOY, *COUNT_ACTIONS, *COMPONENT_ACTIONS):
        records.require_writable(name)
    if order.plan is not None:
        _check_plan(service, record, order, plans.find_plan(service, record, order.plan))


def _check_plan(service: Service, record: EnvironmentRecord, order: Order, stored: PlanRecord) -> None:
    plan = stored.plan
    if reason := plans.staleness(service, record, stored):
        raise plans.stale(plan, reason)
    require_consent(record.name, plan.losses, Consent(frozenset(order.accepted)))


async def _with_approval(service: Service, caller: Caller, record: EnvironmentRecord, order: Order) -> Order:
    """Bind the order to an approved plan if it needs one. If no plan exists, make one for a second person to read.

    An order that accepts no loss needs approval only to end the protection, since it cannot lose anything.
    """
    if not plans.asks_approval(service, record):
        return order
    if not order.accepted and not await service.call(plans.ends_protection, order, record.name):
        return order
    stored = await service.call(_earlier_plan, service, caller, record, order) or await _new_plan(
        service, caller, record, order
    )
    plan = await service.call(plans.described, service, record, stored)
    if plan.needs_approval and not plan.approved_by:
        text = f"{caller.name} asks for {approvals.command_for(plan)}"
        await service.call(service.announce, "approval", record.name, text)
    approvals.require_approval(service, caller, plan)
    approved = {loss.name for loss in plan.losses}
    return replace(order, plan=plan.id, accepted=tuple(name for name in order.accepted if name in approved))


def _earlier_plan(service: Service, caller: Caller, record: EnvironmentRecord, order: Order) -> PlanRecord | None:
    if order.plan is not None:
        return plans.find_plan(service, record, order.plan)
    wanted = order.without_terms()
    same = [stored for stored in service.state.plans.list(record.id) if stored.basis.order == wanted]
    valid = [stored for stored in same if not plans.staleness(service, record, stored)]
    if order.action in _WITHOUT_STEPS:
        valid = [stored for stored in valid if {*order.accepted} <= {loss.name for loss in stored.plan.losses}]
    return plans.preferred(service, caller, record, valid) if valid else None


async def _new_plan(service: Service, caller: Caller, record: EnvironmentRecord, order: Order) -> PlanRecord:
    if order.action not in _WITHOUT_STEPS:
        return await plans.make_plan(service, caller.name, record.name, order, person=caller.identity.person)
    text = f"{caller.name} accepts this loss for `{order.action}` {order.target or order.file.rpartition('/')[2]}"
    losses = [Loss("unknown", name, text) for name in order.accepted]
    basis = await service.call(plans.basis_of, service, record, order)
    plan = plans.new_plan(caller.name, record, order, Plan((), False))
    plan = replace(plan, losses=tuple(losses), person=caller.identity.person)
    return await service.call(plans.store_plan, service, record, plan, basis)


def _enqueue(service: Service, request: Request, order: Order, origin: str) -> Task:
    tasks, name = service.state.tasks, request.environment
    with service.state.transaction():
        if earlier := repeated(service, request):
            return earlier
        _refuse_cool_down(service, request, order)
        waiting = sum((record.task.environment, record.task.state) == (name, "queued") for record in tasks.active())
        if waiting >= limits.QUEUE:
            raise TooMany(f"{waiting} tasks are waiting", where=name, fix=f"`gondolier tasks {name}` lists them")
        task = _new_task(name, order, request.caller.name)
        return tasks.add(TaskRecord(task, order, request.caller.token, origin, request.digest), request.key).task


def enqueue_own(service: Service, record: EnvironmentRecord, order: Order) -> None:
    """Queue a task of the server itself."""
    service.state.tasks.add(TaskRecord(_new_task(record.name, order, SERVER), order, origin=record.id))


def _new_task(environment: str, order: Order, owner: str) -> Task:
    return Task(0, environment, order.action, order.target, owner, "queued", time.time())


def _refuse_cool_down(service: Service, request: Request, order: Order) -> None:
    record = service.store.environments.get(request.environment) if order.by_alert else None
    for earlier in service.state.tasks.list(record) if record else ():
        task = earlier.task
        if earlier.order.by_alert and (task.action, task.target) == (order.action, order.target):
            if task.state in ACTIVE:
                raise CoolingDown(f"task {task.id} of an earlier alert is {task.state}")
            if (left := (task.ended or 0) + request.cool_down - time.time()) > 0:
                raise CoolingDown(f"the cool-down after task {task.id} lasts another {left:.0f} s")
