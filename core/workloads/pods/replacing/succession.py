"""A renamed pod takes over from its predecessor, which becomes its previous version."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from core.engine.step import Change, Report, Step
from core.kube.client.api import Object
from core.model.schema.pod import KubernetesPod
from core.support.deadlines import awaiting_turn
from core.workloads.pods.context import WorkloadContext
from core.workloads.pods.removal import PodRemoval
from core.workloads.pods.renames import pull_beside, renamed_pods
from core.workloads.pods.replacing.previous import PreviousObjects
from core.workloads.pods.workload import Workload
from core.workloads.versions.records import Trial
from core.workloads.versions.renames import own_data
from core.workloads.versions.rollouts import Rollouts


def with_succession(context: WorkloadContext, rollouts: Rollouts, pod: KubernetesPod, step: Step) -> Step:
    """A pod's first step, which needs the names and ports that the predecessor has."""

    async def predecessor() -> Object | None:
        return (await renamed_pods(context)).get(pod.name)

    async def probe() -> Sequence[Change]:
        changes, former = await step.probe(), await predecessor()
        if former is None:
            return changes
        subject = f"{former['kind']} {former['metadata']['name']}"
        return [Change("update", subject, after=f"is renamed to {pod.name}"), *changes]

    async def apply(changes: Sequence[Change], report: Report) -> None:
        if former := await predecessor():
            with awaiting_turn():
                await _succeed(context, rollouts, pod, former, report)
        await step.apply(changes, report)

    return replace(step, probe=probe, apply=apply) if own_data(pod.applications) else step


async def _succeed(
    context: WorkloadContext, rollouts: Rollouts, pod: KubernetesPod, former: Object, report: Report
) -> None:
    """Nothing stops before the new images are there, and a copy of the predecessor's objects."""
    name, previous = former["metadata"]["name"], PreviousObjects(context, pod.name)
    record, former_record = rollouts.record((pod.name, "")), rollouts.record((name, ""))
    if not record.has_inherited(former_record):
        record.inherit(former_record)
    await pull_beside(context, name, pod, report)
    await Workload(context, pod).read_images(report)
    if not await previous.exists():
        await previous.write(former, with_schedules=any(application.jobs for application in pod.applications))
    record.set_trial(record.trial or Trial(record.new_version("", {}), has_fallback=True))
    await PodRemoval(context).remove_pod(name, f"its pod is renamed to {pod.name}", report)
