"""Plans, their approval, and deployments."""

from __future__ import annotations

from dataclasses import replace
from typing import Annotated, Literal, Self

from fastapi import APIRouter, Query
from pydantic import Field, model_validator

from core.actions import COMPONENT_ACTIONS
from core.api.access import COUNT_ACTIONS
from core.api.home.orders import DEPLOY, Order
from core.api.home.runs import Preview
from core.api.team.tasks import StoredPlan, Task
from core.engine.step import Loss
from core.model.base import Integer
from core.server.access.plan_views import shown_losses, shown_plan
from core.server.routes.bodies import Acceptance, Body, Count, Document, Word, Words
from core.server.routes.documents import save
from core.server.routes.requests import (
    EnvironmentRequest,
    MaybeNewEnvironment,
    Member,
    NamedRequest,
    Number,
    Planner,
    Queue,
    Viewer,
)
from core.server.service import Service
from core.server.state.plans import PlanRecord
from core.server.tasks import approvals, plans
from core.server.tasks.documents import Received, Upload, check_upload, store_sent_secrets
from core.store.environments import EnvironmentRecord
from core.store.own_draft import draft_of

router = APIRouter(tags=["plans"])

ComponentAction = Literal[COMPONENT_ACTIONS]  # type: ignore[valid-type]
_PlannedAction = Literal[(DEPLOY, *COMPONENT_ACTIONS, *COUNT_ACTIONS)]  # type: ignore[valid-type]


class PlanRequest(Body):
    """What to plan: a deployment of `document`, else of the caller's draft, else of the deployed one; or an action."""

    document: Document | None = None
    take_over: Words = Field((), description="Machines to use although they belong to somebody else.")
    only: Words = Field((), description="The nodes that an upgrade takes first.")
    action: _PlannedAction = DEPLOY
    target: Word = Field("", description='The "COMPONENT" or "COMPONENT/PART" of an action.')
    count: Count = 0


class Deployment(Acceptance):
    """What to deploy: a `plan`, that of a `planned` document, else the caller's draft, else the deployed one."""

    plan: Annotated[Integer, Field(ge=1, le=2**53)] | None = None
    planned: Document | None = None
    take_over: Words = ()
    only: Words = ()

    @model_validator(mode="after")
    def _one_source(self) -> Self:
        if sum(map(bool, (self.plan, self.planned, self.take_over or self.only))) > 1:
            raise ValueError("one of `plan`, `planned`, and `take_over` with `only`: a plan is deployed as it is")
        return self


@router.post("/environments/{environment}/plans", status_code=201)
async def create_plan(request: MaybeNewEnvironment, body: PlanRequest) -> StoredPlan:
    """Probe the machines and store the plan; a document becomes a draft only if the environment is new."""
    order, source, warnings = Order(body.action, body.target, count=body.count), "", tuple[str, ...]()
    if body.action == DEPLOY and body.document is not None:
        request.caller.require("plan", request.name)
        order, source, warnings = await _of_document(request, body.document.upload(request.name))
    record = await request.service.call(request.service.environment, request.caller, request.name)
    request.caller.require("plan" if body.action == DEPLOY else body.action, request.name, order.target)
    if body.action == DEPLOY:
        order = order if body.document else await request.call(_of_draft, request.caller.name, request.name)
        order = replace(order, take_over=body.take_over, only=body.only)
        request.service.enter_to_plan(request.name, request.caller)
    stored = await plans.make_plan(
        request.service,
        request.caller.name,
        request.name,
        order,
        source=source,
        warnings=warnings,
        person=request.caller.identity.person,
    )
    return shown_plan(request.caller, await request.call(plans.described, record, stored))


async def _of_document(request: NamedRequest, upload: Upload) -> tuple[Order, str, tuple[str, ...]]:
    record = await request.service.call(request.service.store.environments.get, request.name)
    received = await request.call(check_upload, upload)
    if record is None:
        warnings = (await save(request, upload, received)).warnings
    else:
        warnings = (*received.warnings, *await _keep_files(request, upload, received))
    order = Order(DEPLOY, document=received.checked.text, base=record.version if record else 0)
    return order, received.source, warnings


async def _keep_files(request: NamedRequest, upload: Upload, received: Received) -> list[str]:
    checked = received.checked
    await request.service.call(request.service.store.attachments.keep, request.name, checked.contents)
    return await request.call(store_sent_secrets, request.caller, upload, checked.environment)


def _of_draft(service: Service, author: str, environment: str) -> Order:
    """The draft as it is now: one that is saved while the task waits must not take its place."""
    draft = draft_of(service.store.for_caller(author), environment)
    return Order(DEPLOY, document=draft.document, base=draft.base) if draft else Order(DEPLOY)


@router.get("/environments/{environment}/plans")
async def list_plans(request: Viewer) -> list[StoredPlan]:
    """The stored plans without their steps, newest first; those of `server:upkeep` are the reports of drift."""
    return [shown_plan(request.caller, plan) for plan in await request.call(_all_plans, request.record)]


def _all_plans(service: Service, record: EnvironmentRecord) -> list[StoredPlan]:
    return [plans.described(service, record, stored) for stored in service.state.plans.list(record.id)]


@router.get("/environments/{environment}/plans/{plan}")
async def get_plan(request: Viewer, plan: Number) -> StoredPlan:
    """A stored plan with its steps; only those who may deploy see what charts have made of real secrets."""
    stored = await request.call(plans.find_plan, request.record, plan)
    return shown_plan(request.caller, await request.call(plans.described, request.record, stored))


@router.post("/environments/{environment}/plans/{plan}/approval")
async def approve_plan(request: Member, plan: Number) -> StoredPlan:
    """Approve somebody else's plan that loses something, or ends the protection."""
    request.caller.require("approve", request.name)
    return shown_plan(request.caller, await request.call(approvals.approve, request.caller, request.record, plan))


@router.delete("/environments/{environment}/plans/{plan}/approval")
async def withdraw_approval(request: Member, plan: Number) -> StoredPlan:
    """Withdraw anybody's approval; a task that waits with this plan is refused when its turn comes."""
    request.caller.require("approve", request.name)
    return shown_plan(request.caller, await request.call(approvals.withdraw, request.caller, request.record, plan))


@router.post("/environments/{environment}/deployments", status_code=202)
async def deploy(request: Member, queue: Queue, deployment: Deployment) -> Task:
    """Queue a deployment. A plan is refused if it is stale: now, or when its turn comes and it is probed again."""
    if task := await queue.repeated(request):
        return task
    if (stored := await _chosen_plan(request, deployment)) is not None:
        return await queue.submit(request, deployment.applied_to(replace(stored.basis.order, plan=stored.plan.id)))
    order = await request.call(_of_draft, request.caller.name, request.name)
    return await queue.submit(
        request, deployment.applied_to(replace(order, take_over=deployment.take_over, only=deployment.only))
    )


async def _chosen_plan(request: EnvironmentRequest, deployment: Deployment) -> PlanRecord | None:
    if deployment.planned is None:
        return await request.call(plans.find_plan, request.record, deployment.plan) if deployment.plan else None
    request.caller.require("deploy", request.name)
    upload = deployment.planned.upload(request.name)
    received = await request.call(check_upload, upload)
    # A secret that differs from the planned one makes the plan stale.
    await _keep_files(request, upload, received)
    return await request.call(plans.plan_of_source, request.caller, request.record, received.source)


@router.get("/environments/{environment}/preview")
async def preview_deployment(request: Planner) -> Preview:
    """The plan of the caller's draft with its duration and risks; it is not stored."""
    request.service.enter_to_plan(request.name, request.caller)
    return await request.backend.runs.preview(request.name)


@router.get("/environments/{environment}/losses")
async def list_losses(
    request: Member, action: ComponentAction | None = None, target: Annotated[str, Query(max_length=200)] = ""
) -> list[Loss]:
    """What a deployment of the caller's draft, or an action on a target, would lose for good."""
    request.caller.require(action or "plan", request.name, target if action else "")
    if not action:
        request.service.enter_to_plan(request.name, request.caller)
    losses = await request.backend.runs.losses(request.name, target, action or "")
    return list(shown_losses(request.caller, request.name, losses))
