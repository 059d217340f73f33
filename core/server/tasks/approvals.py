"""Approvals of plans. The approver must be a person who neither made the plan nor deploys it."""

from __future__ import annotations

from dataclasses import replace

from core.api.team.errors import NotAllowed
from core.api.team.tasks import StoredPlan
from core.server.access.callers import Caller
from core.server.access.people import is_same_person
from core.server.service import Service
from core.server.tasks import plans
from core.store.environments import EnvironmentRecord
from core.support.errors import Refusal


def approve(service: Service, caller: Caller, record: EnvironmentRecord, number: int) -> StoredPlan:
    """Raises `Refusal` unless the caller is a second person, and the plan is valid."""
    plan = plans.described(service, record, plans.find_plan(service, record, number))
    author = plan.person or plan.author
    if caller.identity.kind == "job" or is_same_person(service.settings, caller.person, author):
        raise NotAllowed(f"plan {number} needs the approval of a person other than {author}", where=record.name)
    if plan.stale:
        raise plans.stale(plan, plan.stale)
    if not plan.needs_approval:
        raise Refusal(f"plan {number} needs no approval", where=record.name)
    service.state.plans.approve(number, caller.name)
    service.note(caller.name, "approve", record.name, f"plan {number} of {plan.made_by} was approved")
    return replace(plan, approved_by=caller.name)


def withdraw(service: Service, caller: Caller, record: EnvironmentRecord, number: int) -> StoredPlan:
    """Raises `Refusal` unless the plan has an approval that no run has used."""
    stored = plans.find_plan(service, record, number)
    if stored.task is not None:
        fix = f"`gondolier tasks {record.name} {stored.task} --cancel` stops it"
        raise Refusal(f"task {stored.task} has used plan {number} already", where=record.name, fix=fix)
    if not stored.plan.approved_by:
        raise Refusal(f"plan {number} has no approval", where=record.name)
    service.state.plans.approve(number, "")
    text = f"the approval of plan {number} by {stored.plan.approved_by} was withdrawn"
    service.note(caller.name, "approve", record.name, text)
    return replace(plans.described(service, record, stored), approved_by="")


def require_approval(service: Service, deployer: Caller, plan: StoredPlan) -> None:
    """Raises `Refusal` if a described plan needs an approval, and has none by somebody other than the deployer."""
    if not plan.needs_approval or plans.is_approved_for(service, deployer, plan):
        return
    fix = f"ask somebody else for {command_for(plan)}, then repeat the command"
    if not plan.approved_by:
        raise Refusal(f"plan {plan.id} needs a second person's approval", where=plan.environment, fix=fix)
    what = f"{deployer.person} has approved plan {plan.id}, and so cannot deploy it"
    raise Refusal(what, where=plan.environment, fix=f"let its author deploy it, or {fix}")


def command_for(plan: StoredPlan) -> str:
    return f"`gondolier approve {plan.environment} {plan.id}`"
