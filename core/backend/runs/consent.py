"""Gets consent to a run's losses before the run is recorded, and enforces the protection of environments."""

from __future__ import annotations

from core.backend.records import Records
from core.engine.consent import Consent, require_consent, unique_losses
from core.engine.lock import require_no_active_run
from core.engine.plan import plan_losses
from core.engine.step import Graph, Loss
from core.environment.context import EnvironmentContext
from core.environment.plan.graph import planned_steps
from core.environment.plan.leftovers import removed_components
from core.environment.runs import discards_containers, live_graph
from core.model.environment import Environment
from core.store.protection import is_protected
from core.support.errors import Refusal, Trouble


async def obtain_consent(records: Records, context: EnvironmentContext, offered: Consent) -> Consent:
    """The consent for deploying the context's document.

    Raises:
        Refusal: a run is active, a guardrail denies a removal, or a loss is not accepted.
    """
    require_no_active_run(records.store, context.name)
    refuse_guarded_removals(records, context)
    return require_consent(context.name, await planned_losses(context), offered)


async def planned_losses(context: EnvironmentContext) -> list[Loss]:
    """The losses of deploying the context's document. Only steps that can lose something are probed."""
    # New machines have nothing to lose, unlike an inventory's.
    if context.store.environments.require(context.name).document is None and not context.cloud.keeps_machines:
        return []
    try:
        losses = unique_losses(loss for step in await planned_steps(context, plan_losses) for loss in step.losses)
    finally:
        # The run that follows must see the machines that the plan assumed to be replaced.
        context.assumed_gone = frozenset()
    return [loss for loss in losses if loss.kind != "unknown" or not _resumes(context)]


def _resumes(context: EnvironmentContext) -> bool:
    """Such a deployment may first have to start the API that can name a loss; each step still checks its own."""
    latest = context.store.deployments.latest(context.name)
    return context.acts_on is None and latest is not None and latest.state != "succeeded"


async def observed_live_graph(records: Records, context: EnvironmentContext, place: str, action: str) -> Graph:
    """The graph of a live action, for its plan and its losses; only one that discards containers asks the machines."""
    holder, application = records.application_host(context.environment, place)
    if discards_containers(context.environment, place, action) and not context.facts:
        await context.observe()
    return await live_graph(context, holder.name, application, action)


async def losses_in(graph: Graph) -> list[Loss]:
    """The losses of running a graph."""
    return unique_losses(loss for step in await plan_losses(graph) for loss in step.losses)


def refuse_guarded_removals(records: Records, context: EnvironmentContext) -> None:
    """Raises `Refusal` if the document drops a cluster or Docker host that a guardrail protects from `destroy`."""
    for component in removed_components(context) if context.acts_on is None else ():
        try:
            for place in ("", component):
                records.refuse_guarded("destroy", context.name, place)
        except Refusal as refusal:
            message = f"this would destroy {component}, and {refusal.what}"
            raise Refusal(message, where=context.name, fix=f"put {component} into the document again") from None
    if context.existing is not None and context.acts_on is None and not context.declared.components:
        _refuse_guarded_emptying(records, context.name)


def _refuse_guarded_emptying(records: Records, environment: str) -> None:
    """Apply the guardrails of `destroy` to a document that removes every component from an existing cluster."""
    names = [component.name for component in records.status(records.record(environment)).components]
    try:
        for place in ("", *names) if names else ():
            records.refuse_guarded("destroy", environment, place)
    except Refusal as refusal:
        message = f"this would remove all of its components, and {refusal.what}"
        raise Refusal(message, where=environment, fix="put them into the document again") from None


def only_ends_protection(records: Records, desired: Environment) -> bool:
    """Whether a document ends the environment's protection, and is otherwise the deployed one."""
    if desired.protected is not False or not is_protected(records.store, desired.name):
        return False
    try:
        return records.deployed(desired.name).model_copy(update={"protected": False}) == desired
    except Trouble:
        # This version cannot read the deployed document, so no draft can be the same.
        return True


def refuse_removal(records: Records, environment: str, action: str) -> None:
    """Raises `Refusal` for "destroy" or "abandon" of a read-only or protected environment, or a guarded part."""
    status = records.status(records.record(environment))
    records.require_writable(environment)
    for place in ("", *(component.name for component in status.components)):
        records.refuse_guarded(action, environment, place)
    if status.protected:
        # Not `up`, which stops where no plan can be made.
        fix = f"to {action} it, apply its document with `protected: false`, and run `gondolier deploy {environment}`"
        raise Refusal("it is protected", where=environment, fix=fix)
