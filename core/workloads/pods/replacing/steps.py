"""Makes the steps of a pod keep its running version until the new one has passed."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import replace
from functools import partial

from core.engine.step import Change, Report, Step
from core.model.phases import Phase
from core.model.schema.pod import KubernetesPod
from core.support.errors import Unknown
from core.workloads.pods.context import WorkloadContext
from core.workloads.pods.replacing.previous import PreviousObjects
from core.workloads.pods.replacing.replicas import Replicas, version_of
from core.workloads.pods.replacing.succession import with_succession
from core.workloads.pods.workload import Workload
from core.workloads.versions.instances import Installed
from core.workloads.versions.replacement import Replacement
from core.workloads.versions.rollouts import Replacing

_BEFORE_WORKLOAD = (Phase.SERVICES, Phase.PUBLISH, Phase.SECRETS_AND_FILES)


def with_replacement(context: WorkloadContext, pod: KubernetesPod, steps: Sequence[Step], timeout: float) -> list[Step]:
    """A pod's steps, changed so that a new version is watched, and the previous one comes back if it fails."""
    if (rollouts := context.rollouts) is None:
        return list(steps)
    seconds = max(map(rollouts.watch_seconds, pod.applications), default=0)

    def replacement() -> Replacement:
        return rollouts.replacement((pod.name, ""), pod.applications, Replicas(context, pod, seconds, timeout))

    async def desired(generate: bool) -> Installed | None:
        return version_of(Workload(context, pod).desired({}, generate=generate))

    replacing = Replacing(context.exists, replacement, desired, PreviousObjects(context, pod.name).exists)
    changed: dict[Phase, Callable[[Step], Step]] = dict.fromkeys(_BEFORE_WORKLOAD, partial(_keeping, replacing))
    changed |= {Phase.VERSION_JOBS: replacing.jobs_step, Phase.WORKLOAD: replacing.step}
    first, *others = (changed[step.phase](step) if step.phase in changed else step for step in steps)
    return [with_succession(context, rollouts, pod, first), *others]


def _keeping(replacing: Replacing, step: Step) -> Step:
    """A step that changes what the running version depends on."""

    async def apply(changes: Sequence[Change], report: Report) -> None:
        if await _may_get_new_version(replacing):
            await replacing.replacement().keep_running_version()
        await step.apply(changes, report)

    return replace(step, apply=apply)


async def _may_get_new_version(replacing: Replacing) -> bool:
    if (installed := await replacing.replacement().instances.installed()) is None:
        return False
    try:
        desired = await replacing.desired(False)
    except Unknown:
        return True
    return desired is not None and desired.digest != installed.digest
