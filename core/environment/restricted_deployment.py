"""Deployments that keep an environment as it is installed: the same versions, the same machines, nothing removed.

An upgrade of chosen nodes keeps only the versions of the other nodes. Every run but a deployment leaves applications as
they are.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Collection, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import partial

from core.cluster.spec.layout import Layout
from core.cluster.spec.versions import ROLLING_BACK, recorded_versions
from core.engine.changes import summarise
from core.engine.plan import describe_error
from core.engine.step import Change, Report, Step
from core.model.phases import Phase, Stage, Trait
from core.providers.base import CloudMachine
from core.store.store import Store
from core.support.errors import Refusal, Transient, Trouble

_WARNING = "warning about what is left to a deployment"

_ONLY = "only"
"""Key in the store: the nodes that the last deployment chose for an upgrade; missing if it took all."""


@dataclass(frozen=True, slots=True)
class AsInstalled:
    """Marks a run that keeps the installed versions, and updates certificates, keys and settings on the nodes.

    With `rebuild`, machines that are gone are created again, with what their applications need for that.
    """

    rebuild: bool = False


@dataclass(frozen=True, slots=True)
class Restriction:
    """The limits on the steps of a kind in a run that is no deployment.

    A step of a `changing` phase only says what it would do, unless the run's own work `is_needed` by it. One of a
    `waiting` phase does not wait for an application that was left so. Those of other phases run.
    """

    changing: Collection[Phase] = ()
    waiting: Collection[Phase] = ()
    is_needed: Callable[[Step, Sequence[Change]], bool] = lambda step, changes: False


def stored_choice(store: Store, environment: str) -> frozenset[str]:
    """The nodes of the last deployment's `--only`, which actions keep to; empty if it took all."""
    return frozenset(store.values.get(environment, "", _ONLY, ()))


def save_choice(store: Store, environment: str, names: Collection[str]) -> None:
    """Store the nodes that a deployment has chosen."""
    if names:
        store.values.set(environment, "", _ONLY, sorted(names))
    else:
        store.values.delete(environment, "", _ONLY)


def held_nodes(layout: Layout, only: Collection[str], stored: Mapping[str, object]) -> frozenset[str]:
    """The nodes of a cluster that keep their programs; none of a new cluster, or of one that is being rolled back."""
    holds = only and recorded_versions(stored) and ROLLING_BACK not in stored
    return frozenset(node.name for node in layout.nodes if holds and node.name not in only)


def is_usable(machine: CloudMachine | None) -> bool:
    """Whether a machine runs, or only has to be started."""
    return machine is not None and machine.status in ("running", "stopped")


def restrict_steps(environment: str, steps: Sequence[Step], missing: Collection[str]) -> list[Step]:
    """The steps, changed so that none creates a `missing` machine, prunes anything or loses data."""
    return [
        _without_creation(environment, step, missing)
        if step.phase is Phase.CREATE
        else _without_removal(environment, step)
        for step in steps
    ]


def missing_machines(environment: str, names: Collection[str]) -> Refusal:
    """The refusal to work on machines that would have to be created."""
    return Refusal(
        f"the document declares machines that do not exist: {', '.join(names)}",
        where=environment,
        fix=f"`gondolier deploy {environment}` creates them",
    )


def _without_creation(environment: str, step: Step, missing: Collection[str]) -> Step:
    """The step, changed to refuse a `missing` machine. It has no losses: a machine that is gone has lost its data."""

    async def refuse() -> Sequence[Change]:
        raise missing_machines(environment, [step.target])

    return replace(step, probe=refuse if step.target in missing else step.probe, losses=None)


def _without_removal(environment: str, step: Step) -> Step:
    """The step, changed to warn instead of removing or losing anything."""
    prunes = Trait.PRUNES in step.phase.traits

    async def removals(changes: Sequence[Change]) -> str:
        deleted = [change.subject for change in changes if change.action == "delete" and prunes]
        lost = deleted or [loss.name for loss in (await step.losses() if step.losses else ())]
        return f"removes {', '.join(lost)}" if lost else ""

    async def probe() -> Sequence[Change]:
        changes = await step.probe()
        return _warning(text) if changes and (text := await removals(changes)) else changes

    return _warning_once(environment, step, probe) if step.losses or prunes else step


def leave_to_deploy(
    environment: str, restriction: Restriction, steps: Sequence[Step], ids: Collection[str]
) -> list[Step]:
    """The steps, of which those with these ids obey the restriction."""
    left: set[str] = set()

    def restricted(step: Step) -> Step:
        if step.phase in restriction.changing:
            return _warning_once(environment, step, partial(_probe_change, restriction, left, step))
        return replace(step, probe=partial(_probe_wait, left, step)) if step.phase in restriction.waiting else step

    return [restricted(step) if step.id in ids else step for step in steps]


def only_warning(environment: str, steps: Sequence[Step], ids: Collection[str] | None = None) -> list[Step]:
    """The steps, of which all, or those with these ids, only say what a deployment would change."""
    chosen = {step.id for step in steps} if ids is None else ids
    return leave_to_deploy(environment, Restriction(changing=frozenset(Phase)), steps, chosen)


def after_plan(planned: Collection[str], steps: Sequence[Step]) -> list[Step]:
    """The steps of a run that follows its plan at once; `planned` are the ids of the plan's steps.

    After an empty plan, all steps are settled. After one that changes only applications, all other steps are.
    """
    of_applications = {step.id for step in steps if step.phase.stage is Stage.APPLICATIONS}
    if not of_applications.issuperset(planned):
        return list(steps)
    return [replace(step, settled=not (planned and step.id in of_applications)) for step in steps]


async def _probe_change(restriction: Restriction, left: set[str], step: Step) -> Sequence[Change]:
    """The step's changes if the run needs them, else a warning; its id is then added to `left`.

    A refusal becomes a warning, too: an application that a deployment would refuse must not stop this run.
    """
    try:
        changes = await step.probe()
        if not changes or (step.losses is None and restriction.is_needed(step, changes)):
            left.discard(step.id)
            return changes
        text = summarise(changes)
    except Transient:
        raise
    except Trouble as trouble:
        text = describe_error(trouble)
    left.add(step.id)
    return _warning(text)


async def _probe_wait(left: Collection[str], step: Step) -> Sequence[Change]:
    application = step.id.rpartition("/")[0]
    return () if any(step_id.rpartition("/")[0] == application for step_id in left) else await step.probe()


def left_text(environment: str, what: str) -> str:
    """The warning about something that a run has not changed."""
    return f"left to `gondolier deploy {environment}`: {what}"


def is_warning(changes: Sequence[Change]) -> bool:
    """Whether a step with these changes only says what it leaves to a deployment."""
    return changes[0].subject == _WARNING


def _warning(text: str) -> list[Change]:
    return [Change("run", _WARNING, after=text)]


def _warning_once(environment: str, step: Step, probe: Callable[[], Awaitable[Sequence[Change]]]) -> Step:
    """The step with this `probe`; if the probe returns a `_warning`, the step only reports that, once."""
    warned = False

    async def probe_until_warned() -> Sequence[Change]:
        return () if warned else await probe()

    async def apply(changes: Sequence[Change], report: Report) -> None:
        nonlocal warned
        warned = is_warning(changes)
        if warned:
            report(left_text(environment, f"{step.title} ({changes[0].after})"), "warning")
        else:
            await step.apply(changes, report)

    return replace(step, probe=probe_until_warned, apply=apply, advice=None, losses=None, removes=False)
