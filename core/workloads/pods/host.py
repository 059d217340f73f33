"""A pod as a host of applications."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace

from core.engine.step import Report, Step
from core.model.catalogue.applications import with_application, without_application
from core.model.ports.connections import scope_id
from core.model.ports.endpoint import Endpoint
from core.model.schema.container import Application
from core.model.schema.pod import KubernetesPod
from core.workloads.pods.context import WorkloadContext
from core.workloads.reconciler import apply_steps

PodSteps = Callable[[WorkloadContext, KubernetesPod], Sequence[Step]]


@dataclass(frozen=True, slots=True)
class PodHost:
    """Implements `DockerContainerHost` for one pod of a cluster; `steps` returns the steps that deploy a pod."""

    context: WorkloadContext
    pod: KubernetesPod
    steps: PodSteps

    @property
    def name(self) -> str:
        return self.pod.name

    @property
    def scope_id(self) -> str:
        return scope_id(self.pod)

    async def host(self, application: Application, report: Report) -> Sequence[Endpoint]:
        changed = with_application(self.context.declaration, self.pod.name, application)
        await self._deploy(replace(self.context, sources=replace(self.context.sources, declaration=changed)), report)
        return self.endpoints(application.name)

    async def delete(self, application: str, report: Report) -> None:
        changed = without_application(self.context.declaration, self.pod.name, application)
        await self._deploy(replace(self.context, sources=replace(self.context.sources, declaration=changed)), report)

    def endpoints(self, application: str) -> Sequence[Endpoint]:
        return [endpoint for endpoint in self.context.recorded(self.pod.name) if endpoint.application == application]

    async def _deploy(self, context: WorkloadContext, report: Report) -> None:
        pod = next(pod for pod in context.declaration.pods() if pod.name == self.pod.name)
        await apply_steps(self.steps(context, pod), report)
