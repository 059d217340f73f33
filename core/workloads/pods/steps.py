"""The steps of a cluster's pods: services → publish → claims → settings → policies → workload → ready → endpoints;
first, pods that are no longer declared are removed."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from dataclasses import dataclass, replace
from typing import Protocol

from core.catalogue.reports import application_lines
from core.engine.step import Change, Report, Step
from core.model.ports.connections import Unit, required_units
from core.model.ports.endpoint import Endpoint
from core.model.schema.pod import KubernetesPod
from core.workloads.hooks import Hooks, find_hooks, finish_step, start_step
from core.workloads.pods.claims import Claims
from core.workloads.pods.context import Site
from core.workloads.pods.endpoints import endpoint_lines, pod_endpoints
from core.workloads.pods.external_addresses import Addresses, outer_endpoints
from core.workloads.pods.host import PodHost
from core.workloads.pods.ownership import Owner
from core.workloads.pods.policies import Policies
from core.workloads.pods.publishing import Outside
from core.workloads.pods.readiness import Readiness, deadline_for
from core.workloads.pods.removal import Removal
from core.workloads.pods.services import Services
from core.workloads.pods.settings import Settings
from core.workloads.pods.workload import Workload

_PATIENCE = 300.0


def pod_steps(site: Site, requires: frozenset[str] = frozenset(), *, patience: float = _PATIENCE) -> list[Step]:
    """All steps for the pods of the site's cluster; `requires` are the steps that make the cluster usable.

    `patience` is the time limit for a pod to become ready, in seconds. Pods that are no longer declared are removed
    first, so that other pods can use their ports.
    """
    removal = Removal(site)
    first = Step(
        id=f"{site.name}/pods/removed",
        component=site.name,
        target=site.name,
        phase="remove",
        title="remove pods that are no longer declared",
        probe=removal.probe,
        apply=removal.apply,
        requires=requires,
    )
    needed = required_units(site.declaration)
    steps = [first]
    for pod in site.pods:
        reachable = frozenset(reachable_step(unit) for unit in needed.get((pod.name, ""), ()))
        steps += _steps(site, pod, first.id, reachable, patience)
    return steps


def reachable_step(unit: Unit) -> str:
    """The id of the step that determines a unit's endpoints."""
    return "/".join((*(part for part in unit if part), "endpoints"))


def _steps(site: Site, pod: KubernetesPod, after: str, reachable: frozenset[str], patience: float) -> list[Step]:
    """The steps of one pod, in order; its variables are known after the steps in `reachable`."""
    services, claims, settings, work = Services(site, pod), Claims(site, pod), Settings(site, pod), Workload(site, pod)
    first = NameCheck(services, (claims, settings, work))
    parts: tuple[_Phase, ...] = (
        ("services", f"services of {pod.name}", first, 60.0),
        ("publish", f"published ports of {pod.name}", Outside(site, pod), 60.0),
        ("claims", f"volume claims of {pod.name}", claims, 60.0),
        ("settings", f"secrets and files of {pod.name}", settings, 60.0),
        ("policies", f"autoscaler and disruption budget of {pod.name}", Policies(site, pod), 60.0),
        ("workload", f"{pod.effective_workload} {pod.name}", work, 180.0),
        ("ready", f"{pod.name} is ready", Readiness(site, pod, patience), deadline_for(patience)),
        ("endpoints", f"endpoints of {pod.name}", Endpoints(site, pod), 60.0),
    )
    if site.place.shared or pod.has_hosts:
        # In a cluster of ours, "published" is the step that waits for the gateways.
        name, deadline = "published" if site.place.shared else "addresses", deadline_for(site.address_patience.working)
        parts = (*parts[:-1], (name, f"addresses of {pod.name}", Addresses(site, pod), deadline), parts[-1])
    hooks = _hooks(site, pod, work, patience)
    advice = {"claims": claims.advice, "workload": work.advice}
    steps: list[Step] = []
    for phase in parts:
        before = {steps[-1].id if steps else after} | (reachable if phase[0] == "settings" else set())
        if phase[0] == "workload":
            started = [start_step(hook, pod.name, frozenset(before)) for hook in hooks]
            before |= {step.id for step in started}
            steps += started
        steps.append(replace(_step(pod, phase, frozenset(before)), advice=advice.get(phase[0])))
    return [*steps, *(finish_step(hook, pod.name, frozenset({steps[-1].id})) for hook in hooks)]


def _step(pod: KubernetesPod, phase: _Phase, requires: frozenset[str]) -> Step:
    name, title, part, deadline = phase
    identity = f"{pod.name}/{name}"
    return Step(identity, pod.name, pod.name, name, title, part.probe, part.apply, requires, deadline=deadline)


def pod_host(site: Site, pod: KubernetesPod, *, patience: float = _PATIENCE) -> PodHost:
    """The pod as a host of applications."""
    return PodHost(site, pod, lambda here, wanted: _steps(here, wanted, "", frozenset(), patience))


def _hooks(site: Site, pod: KubernetesPod, workload: Part, patience: float) -> list[Hooks]:
    """The hooks of those applications of the pod that are defined by classes."""
    host = pod_host(site, pod, patience=patience)
    found = (find_hooks(site.sources, pod, application, host, workload) for application in pod.applications)
    return [hooks for hooks in found if hooks is not None]


class Part(Protocol):
    """Probe and apply of one step of a pod."""

    async def probe(self) -> Sequence[Change]: ...

    async def apply(self, changes: Sequence[Change], report: Report, /) -> None: ...


@dataclass(frozen=True, slots=True)
class NameCheck:
    """The first part of a pod, which checks the names of all parts, so that no part is created if one would fail."""

    part: Part
    owners: Sequence[Owner]

    async def probe(self) -> Sequence[Change]:
        results = await asyncio.gather(*(owner.check_names() for owner in self.owners), return_exceptions=True)
        if failed := next((result for result in results if result is not None), None):
            raise failed
        return await self.part.probe()

    async def apply(self, changes: Sequence[Change], report: Report, /) -> None:
        await self.part.apply(changes, report)


_Phase = tuple[str, str, Part, float]
"""A step's phase, title, part and deadline in seconds."""


class Endpoints:
    """Probe and apply of a pod's recorded endpoints, which are updated when services or gateways change."""

    def __init__(self, site: Site, pod: KubernetesPod) -> None:
        self._site = site
        self._pod = pod

    async def probe(self) -> Sequence[Change]:
        found = await self._current()
        before = endpoint_lines(self._site.recorded(self._pod.name))
        after = endpoint_lines(found)
        if before == after and self._site.exists():
            return []
        return [Change("update", f"endpoints of {self._pod.name}", before=before, after=after)]

    async def apply(self, _: Sequence[Change], report: Report) -> None:
        found = await self._current()
        self._site.record(self._pod.name, found)
        for endpoint in found:
            report(endpoint.summary)
        for application in self._pod.applications:
            for line in application_lines(application, found):
                report(line)

    async def _current(self) -> list[Endpoint]:
        services = await self._site.services()
        found = pod_endpoints(self._pod, services, self._site.gateways(), self._site.place)
        outer = self._site.place.shared or self._pod.has_hosts
        return [*found, *(await outer_endpoints(self._site, self._pod))] if outer else found
