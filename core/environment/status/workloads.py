"""The faults of a cluster's objects that no condition has, and the workloads that no document declares."""

from __future__ import annotations

import asyncio
import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from datetime import UTC, datetime
from typing import Any

from core.api.live.diagnosis import Finding
from core.api.objects import ClusterRef, Kind, Target
from core.api.status import ComponentStatus, Health, ObjectFault, OtherWorkloads
from core.cluster.health.conditions import CHECK_TIMEOUT
from core.environment.context import EnvironmentContext
from core.kube.client import paths
from core.kube.client.api import Cluster
from core.kube.diagnosis.configuration import ConfigMaps, read_config_maps
from core.kube.diagnosis.facts import Facts
from core.kube.diagnosis.objects import Pod, Slice, Workload
from core.kube.diagnosis.pods import diagnose_pod
from core.kube.diagnosis.services import backends_by_service, diagnose_ingress, diagnose_service, without_backend
from core.kube.diagnosis.workloads import cannot_create
from core.kube.rows import IngressRow, Metadata, ServiceRow
from core.kube.tables.kinds import DEPLOYMENT, ENDPOINT_SLICE, INGRESS, POD, SERVICE
from core.support.cleaning import clean_line
from core.support.errors import Trouble, Unknown
from core.support.redact import redact
from core.workloads.tenant import ID, MANAGED_BY, MANAGER

MOST_FAULTS = 50
"""How many faults a component's status names; the others are only counted."""

_SYSTEM = "kube-system"
_BEYOND_CONDITIONS = ("outdated", "undeclared-port")
"""The causes that no condition of a declared component covers."""

_SCHEDULED_RUN = re.compile(r"-\d{8,}$")
"""A CronJob names its Jobs after the minute of their schedule (kubernetes, pkg/controller/cronjob, `getJobName`)."""


@dataclass(frozen=True, slots=True)
class Survey:
    """The objects of a cluster that the rules look at."""

    pods: Sequence[Pod]
    deployments: Sequence[Workload]
    services: Sequence[ServiceRow]
    slices: Sequence[Slice]
    ingresses: Sequence[IngressRow]
    config_maps: ConfigMaps


@dataclass(frozen=True, slots=True)
class _Subject:
    """A workload, Service or Ingress by its `name`, and its `findings` about the object with this `metadata`."""

    name: str
    kind: Kind
    metadata: Metadata
    findings: Sequence[Finding]

    @property
    def is_workload(self) -> bool:
        return self.kind in (POD, DEPLOYMENT)


async def survey_clusters(context: EnvironmentContext) -> dict[str, Survey | str]:
    """For each cluster with an API its objects, or why they cannot be read."""
    names = [name for name, cluster in context.clusters.items() if cluster.api_exists]
    return dict(zip(names, await asyncio.gather(*(_try_survey(context, name) for name in names)), strict=True))


async def _try_survey(context: EnvironmentContext, name: str) -> Survey | str:
    try:
        async with asyncio.timeout(CHECK_TIMEOUT):
            return await read_survey(await context.api(name)())
    except (Trouble, OSError, TimeoutError, Unknown) as trouble:
        return str(trouble) or "the API does not answer"


async def read_survey(api: Cluster) -> Survey:
    rows: dict[Kind, type[Any]] = {
        POD: Pod,
        DEPLOYMENT: Workload,
        SERVICE: ServiceRow,
        ENDPOINT_SLICE: Slice,
        INGRESS: IngressRow,
    }
    lists = (api.list(paths.collection(kind.version, kind.resource), row) for kind, row in rows.items())
    answers: list[Any] = await asyncio.gather(*lists, read_config_maps(api))
    return Survey(*answers)


def with_faults(components: Sequence[ComponentStatus], cluster: str, survey: Survey | str) -> list[ComponentStatus]:
    """The components, of which this cluster and those in it get the faults of their objects."""
    if isinstance(survey, str):
        unseen = OtherWorkloads(trouble=redact(survey))
        return [
            replace(each, others=unseen) if each.name == cluster and each.seen is None else each for each in components
        ]
    owners = _Owners([component for component in components if component.cluster == cluster])
    by_owner: dict[str, list[_Subject]] = {}
    for subject in _subjects(survey, Facts(ClusterRef("", cluster), datetime.now(UTC), config_maps=survey.config_maps)):
        by_owner.setdefault(owners.of(subject) or cluster, []).append(subject)
    return [_completed(each, by_owner.get(each.name, ()), is_cluster=each.name == cluster) for each in components]


def _completed(component: ComponentStatus, subjects: Sequence[_Subject], *, is_cluster: bool) -> ComponentStatus:
    if not is_cluster:
        faults = _faults(each for each in subjects if each.findings and each.findings[0].cause in _BEYOND_CONDITIONS)
        return replace(component, faults=faults[:MOST_FAULTS]) if faults else component
    faults, workloads = _faults(subjects), (each for each in subjects if each.is_workload)
    count = sum(each.metadata.namespace != _SYSTEM or bool(each.findings) for each in workloads)
    return replace(component, others=OtherWorkloads(count, len(faults), faults[:MOST_FAULTS]))


class _Owners:
    """Says which component of a cluster declares a subject."""

    def __init__(self, components: Sequence[ComponentStatus]) -> None:
        self._names = {component.name for component in components}
        self._by_workload = {
            (application.namespace or component.namespace, application.name): component.name
            for component in components
            for application in component.applications
            if application.kind
        }

    def of(self, subject: _Subject) -> str:
        metadata = subject.metadata
        if metadata.labels.get(MANAGED_BY) == MANAGER and metadata.labels.get(ID) in self._names:
            return metadata.labels[ID]
        if metadata.annotations.release in self._names:
            return metadata.annotations.release or ""
        return self._by_workload.get((metadata.namespace, subject.name), "") if subject.is_workload else ""


def _faults(subjects: Iterable[_Subject]) -> tuple[ObjectFault, ...]:
    faults = (_fault(subject, subject.findings[0]) for subject in subjects if subject.findings)
    return tuple(sorted(faults, key=lambda fault: (fault.health != "down", fault.namespace, fault.name, fault.kind)))


def _fault(subject: _Subject, finding: Finding) -> ObjectFault:
    metadata, cause = subject.metadata, redact(clean_line(finding.text))
    health: Health = "down" if finding.health == "bad" else "degraded"
    return ObjectFault(subject.kind.kind, metadata.namespace, metadata.name, metadata.uid, health, cause)


def _subjects(survey: Survey, facts: Facts) -> Iterator[_Subject]:
    groups: dict[tuple[str, str], list[Pod]] = {}
    for pod in (pod for pod in survey.pods if not _is_declared_job(pod)):
        groups.setdefault((pod.metadata.namespace, _workload_of(pod)), []).append(pod)
    for deployment in survey.deployments:
        metadata = deployment.metadata
        refusals = _lasting(cannot_create(_target(DEPLOYMENT, metadata, facts), deployment.status.conditions, facts))
        if refusals or (metadata.namespace, metadata.name) not in groups:
            groups.pop((metadata.namespace, metadata.name), None)
            yield _Subject(metadata.name, DEPLOYMENT, metadata, refusals)
    yield from (_of_pods(name, pods, facts) for (_, name), pods in groups.items())
    yield from _of_network(survey, facts)


def _of_pods(workload: str, pods: Sequence[Pod], facts: Facts) -> _Subject:
    """A workload, by its worst pod. A pod that has failed for good counts only until a newer one replaces it."""
    newest = max(pods, key=lambda pod: str(pod.metadata.creation_timestamp))
    current = (pod for pod in pods if pod is newest or pod.status.phase != "Failed")
    subjects = [_Subject(workload, POD, pod.metadata, _lasting(diagnose_pod(pod, facts))) for pod in current]
    return max(
        subjects, key=lambda each: (bool(each.findings), bool(each.findings and each.findings[0].health == "bad"))
    )


def _of_network(survey: Survey, facts: Facts) -> Iterator[_Subject]:
    backends, by_uid = backends_by_service(survey.slices), {pod.metadata.uid: pod for pod in survey.pods}
    for service in survey.services:
        metadata, target = service.metadata, _target(SERVICE, service.metadata, facts)
        uids = backends.get((metadata.namespace, metadata.name), ())
        pods = [by_uid[uid] for uid in uids if uid in by_uid and service.spec.selector]
        findings = diagnose_service(target, service, pods, facts) if pods else without_backend(target, service, uids)
        yield _Subject(metadata.name, SERVICE, metadata, _lasting(findings))
    services = {(service.metadata.namespace, service.metadata.name): service for service in survey.services}
    for ingress in survey.ingresses:
        metadata = ingress.metadata
        behind = {name: services.get((metadata.namespace, name)) for name in ingress.service_names}
        slices = [each for each in survey.slices if each.metadata.namespace == metadata.namespace]
        findings = diagnose_ingress(_target(INGRESS, metadata, facts), ingress, behind, slices, facts)
        yield _Subject(metadata.name, INGRESS, metadata, _lasting(findings))


def _lasting(findings: Iterable[Finding]) -> list[Finding]:
    """Without what is only in progress; a load balancer's address may always be about to come."""
    return [finding for finding in findings if finding.health != "busy" and finding.cause != "no-address"]


def _target(kind: Kind, metadata: Metadata, facts: Facts) -> Target:
    return facts.target(kind, metadata.name, metadata.namespace)


def _is_declared_job(pod: Pod) -> bool:
    """The condition `JobsSucceed` is about these."""
    owners = pod.metadata.owner_references
    return pod.metadata.labels.get(MANAGED_BY) == MANAGER and any(owner.built_in == "Job" for owner in owners)


def _workload_of(pod: Pod) -> str:
    """The name of a pod's workload; a ReplicaSet has that of its Deployment and the label `pod-template-hash`."""
    metadata = pod.metadata
    if (owner := next((owner for owner in metadata.owner_references if owner.controller), None)) is None:
        return metadata.name
    if owner.built_in == "Job":
        return _SCHEDULED_RUN.sub("", owner.name)
    return owner.name.removesuffix(f"-{metadata.labels.get('pod-template-hash', '')}")
