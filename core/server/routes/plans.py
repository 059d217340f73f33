"""Plans, their approval, and deployments."""

from __future__ import annotations

from typing import Annotated, Literal, Self

from fastapi import APIRouter, Query
from msgspec.structs import replace
from pydantic import Field, model_validator

from core.actions import COMPONENT_ACTIONS
from core.api.access import COUNT_ACTIONS
from core.api.home.runs import Preview
from core.api.team.tasks import StoredPlan, Task
from core.backend.runs.orders import DEPLOY, Work
from core.engine.step import Loss
from core.model.base import Integer
from core.server.routes.bodies import Acceptance, Body, Count, Document, Word, Words
from core.server.routes.documents import save
from core.server.routes.visits import (
    EnvironmentVisit,
    Member,
    NamedVisit,
    Number,
    Planner,
    Queue,
    Stranger,
    Viewer,
)
from core.server.service import Service
from core.server.state.plans import PlanRecord
from core.server.tasks import plans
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
            raise ValueError("a plan is deployed as it is: set one of plan, planned, and take_over with only")
        return self


@router.post("/environments/{environment}/plans", status_code=201)
async def create_plan(visit: Stranger, request: PlanRequest) -> StoredPlan:
    """Probe the machines and store the plan; a document becomes a draft only if the environment is new."""
    work, source, warnings = (
        Work(action=request.action, target=request.target, count=request.count),
        "",
        tuple[str, ...](),
    )
    if request.action == DEPLOY and request.document is not None:
        visit.caller.require("plan", visit.name)
        work, source, warnings = await _of_document(visit, request.document.upload(visit.name))
    record = await visit.service.call(visit.service.environment, visit.caller, visit.name)
    visit.caller.require("plan" if request.action == DEPLOY else request.action, visit.name, work.target)
    if request.action == DEPLOY:
        work = work if request.document else await visit.call(_of_draft, visit.caller.name, visit.name)
        work = replace(work, take_over=request.take_over, only=request.only)
    stored = await plans.make_plan(visit.service, visit.caller.name, visit.name, work, source=source, warnings=warnings)
    return await visit.call(plans.described, record, stored)


async def _of_document(visit: NamedVisit, upload: Upload) -> tuple[Work, str, tuple[str, ...]]:
    record = await visit.service.call(visit.service.store.environments.get, visit.name)
    received = await visit.call(check_upload, upload)
    if record is None:
        warnings = (await save(visit, upload, received)).warnings
    else:
        warnings = (*received.warnings, *await _keep_files(visit, upload, received))
    work = Work(action=DEPLOY, document=received.checked.text, base=record.version if record else 0)
    return work, received.source, warnings


async def _keep_files(visit: NamedVisit, upload: Upload, received: Received) -> list[str]:
    checked = received.checked
    await visit.service.call(visit.service.store.attachments.keep, visit.name, checked.text, checked.contents)
    return await visit.call(store_sent_secrets, visit.caller, upload, checked.environment)


def _of_draft(service: Service, author: str, environment: str) -> Work:
    """The draft as it is now: one that is saved while the task waits must not take its place."""
    draft = draft_of(service.store.for_caller(author), environment)
    return Work(action=DEPLOY, document=draft.document, base=draft.base) if draft else Work(action=DEPLOY)


@router.get("/environments/{environment}/plans")
async def list_plans(visit: Viewer) -> list[StoredPlan]:
    """The stored plans without their steps, newest first; those of `server:upkeep` are the reports of drift."""
    return await visit.call(_all_plans, visit.record)


def _all_plans(service: Service, record: EnvironmentRecord) -> list[StoredPlan]:
    return [plans.described(service, record, stored) for stored in service.state.plans.list(record.id)]


@router.get("/environments/{environment}/plans/{plan}")
async def get_plan(visit: Viewer, plan: Number) -> StoredPlan:
    """A stored plan with its steps."""
    return await visit.call(plans.described, visit.record, await visit.call(plans.find_plan, visit.record, plan))


@router.post("/environments/{environment}/plans/{plan}/approval")
async def approve_plan(visit: Member, plan: Number) -> StoredPlan:
    """Approve somebody else's plan that loses something, or ends the protection."""
    visit.caller.require("approve", visit.name)
    return await visit.call(plans.approve, visit.caller, visit.record, plan)


@router.post("/environments/{environment}/deployments", status_code=202)
async def deploy(visit: Member, queue: Queue, deployment: Deployment) -> Task:
    """Queue a deployment. A plan is refused if it is stale: now, or when its turn comes and it is probed again."""
    if task := await queue.repeated(visit):
        return task
    if (stored := await _chosen_plan(visit, deployment)) is not None:
        return await queue.submit(visit, deployment.order(stored.basis.work, stored.plan.id))
    work = await visit.call(_of_draft, visit.caller.name, visit.name)
    return await queue.submit(
        visit, deployment.order(replace(work, take_over=deployment.take_over, only=deployment.only))
    )


async def _chosen_plan(visit: EnvironmentVisit, deployment: Deployment) -> PlanRecord | None:
    if deployment.planned is None:
        return await visit.call(plans.find_plan, visit.record, deployment.plan) if deployment.plan else None
    visit.caller.require("deploy", visit.name)
    upload = deployment.planned.upload(visit.name)
    received = await visit.call(check_upload, upload)
    # A secret that differs from the planned one makes the plan stale.
    await _keep_files(visit, upload, received)
    return await visit.call(plans.plan_of_source, visit.record, received.source)


@router.get("/environments/{environment}/preview")
async def preview_deployment(visit: Planner) -> Preview:
    """The plan of the caller's draft with its duration and risks; it is not stored."""
    return await visit.backend.runs.preview(visit.name)


@router.get("/environments/{environment}/losses")
async def list_losses(
    visit: Member, action: ComponentAction | None = None, target: Annotated[str, Query(max_length=200)] = ""
) -> list[Loss]:
    """What a deployment of the caller's draft, or an action on a target, would lose for good."""
    visit.caller.require(action or "plan", visit.name, target if action else "")
    return list(await visit.backend.runs.losses(visit.name, target, action or ""))
