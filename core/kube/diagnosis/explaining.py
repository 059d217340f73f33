"""Explains one object: reads it, applies the rules of its kind, and sums them up in one sentence."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import datetime
from functools import partial
from typing import Any

from core.agent.common.periods import age_text
from core.api.live.diagnosis import Diagnosis, Finding
from core.api.objects import Target
from core.kube.client import paths
from core.kube.client.api import Cluster
from core.kube.client.selectors import selector_of
from core.kube.diagnosis.facts import Facts
from core.kube.diagnosis.nodes import diagnose_node
from core.kube.diagnosis.objects import Autoscaler, Claim, Job, Namespace, Node, Pod, Slice, Workload
from core.kube.diagnosis.other_kinds import (
    diagnose_autoscaler,
    diagnose_conditions,
    diagnose_namespace,
    held_by_finalizers,
    recent_warning,
)
from core.kube.diagnosis.phrases import count_noun
from core.kube.diagnosis.pods import diagnose_pod
from core.kube.diagnosis.reading import Reader
from core.kube.diagnosis.services import (
    SERVICE_NAME,
    backends_by_service,
    diagnose_ingress,
    diagnose_service,
    without_backend,
)
from core.kube.diagnosis.volumes import diagnose_claim
from core.kube.diagnosis.workloads import (
    diagnose_cron_job,
    diagnose_job,
    diagnose_workload,
    examples,
    pod_findings,
    replica_counts,
)
from core.kube.rows import CronJobRow, DaemonSetRow, IngressRow, ServiceRow
from core.kube.rows.status_text import pod_ready, pod_summary
from core.kube.tables.kinds import ENDPOINT_SLICE, JOB, SERVICE


@dataclass(frozen=True, slots=True)
class Explanation:
    """The findings about an object, and its sentence without any; `effect` is what the first finding causes."""

    findings: Sequence[Finding]
    healthy: str
    effect: str = ""


Explainer = Callable[[Reader, Target], Awaitable[Explanation]]


async def explain(cluster: Cluster, target: Target, now: datetime) -> Diagnosis:
    """Why an object is not healthy.

    Raises:
        NotFound: it does not exist.
        Trouble: the cluster does not answer.
    """
    reader = Reader(cluster, target.cluster, now)
    explainer = EXPLAINERS.get(target.kind.built_in, _generic)
    explained = await explainer(reader, target)
    findings = tuple(explained.findings)
    if not findings:
        return Diagnosis(target, "good", explained.healthy, (), tuple(reader.notes), now.timestamp())
    reason = f"{explained.effect}, because {findings[0].text}" if explained.effect else findings[0].text
    return Diagnosis(target, findings[0].health, reason, findings, tuple(reader.notes), now.timestamp())


async def _pod(reader: Reader, target: Target) -> Explanation:
    pod = await reader.read(target, Pod)
    summary = pod_summary(pod)
    facts = await reader.facts([pod])
    if summary.status in ("Succeeded", "Completed"):
        healthy = f"{target.name} has completed"
    else:
        healthy = f"{target.name} is healthy: {summary.ready} of {count_noun(summary.total, 'container')} ready"
    if summary.restarted is not None:
        ago = age_text(max(0, int((reader.now - summary.restarted).total_seconds())))
        healthy += f"; {count_noun(summary.restarts, 'restart')}, the last {ago} ago"
    return Explanation(diagnose_pod(pod, facts), healthy)


async def _workload(reader: Reader, target: Target) -> Explanation:
    workload: Workload | DaemonSetRow
    if target.kind.kind == "DaemonSet":
        workload = await reader.read(target, DaemonSetRow)
    else:
        workload = await reader.read(target, Workload)
    target = replace(target, uid=workload.metadata.uid, row=workload)
    pods = await reader.owned_pods(target, selector_of(workload.spec.selector))
    facts, findings = await _diagnose_pods(reader, pods, target, target)
    own_findings = [] if isinstance(workload, DaemonSetRow) else list(diagnose_workload(target, workload, facts))
    ready, desired = replica_counts(workload)
    effect = f"{target.name} has {f'only {ready} of {desired} pods' if ready else 'no pod'} ready"
    healthy = f"{target.name} is healthy: {ready} of {count_noun(desired, 'pod')} ready"
    ordered = _ordered(own_findings, findings)
    if ready < desired and not ordered:
        ordered = [Finding("incomplete", f"{effect}: the others are being created", "busy")]
        effect = ""
    return Explanation(ordered, healthy, effect if ready < desired else "")


async def _job(reader: Reader, target: Target) -> Explanation:
    job = await reader.read(target, Job)
    target = replace(target, uid=job.metadata.uid, row=job)
    pods = await reader.pods(target.namespace, selector_of(job.spec.selector))
    facts, findings = await _diagnose_pods(reader, pods, None, target)
    own_findings = list(diagnose_job(target, job, facts))
    healthy = f"{target.name} has completed" if job.status.completion_time else f"{target.name} is running"
    if not own_findings and job.status.completion_time:
        return Explanation((), healthy)
    effect = own_findings[0].text if own_findings and own_findings[0].cause == "job-failed" and findings else ""
    return Explanation([*findings, *own_findings] if effect else [*own_findings, *findings], healthy, effect)


async def _cron_job(reader: Reader, target: Target) -> Explanation:
    cron = await reader.read(target, CronJobRow)
    target = replace(target, uid=cron.metadata.uid, row=cron)
    path = paths.collection(JOB.version, JOB.resource, target.namespace)
    jobs = await reader.attempt("the jobs", partial(reader.cluster.list, path, Job), ())
    owned_jobs = [job for job in jobs if any(owner.uid == target.uid for owner in job.metadata.owner_references)]
    facts = await reader.facts((), target)
    findings = list(diagnose_cron_job(target, cron, facts))
    if owned_jobs:
        newest = max(owned_jobs, key=lambda job: str(job.metadata.creation_timestamp))
        last = Target(reader.ref, JOB, newest.metadata.name, newest.metadata.namespace, newest.metadata.uid)
        findings += (await _job(reader, last)).findings
    return Explanation(findings, f"{target.name} is healthy: its last job did not fail")


async def _service(reader: Reader, target: Target) -> Explanation:
    service = await reader.read(target, ServiceRow)
    target = replace(target, uid=service.metadata.uid, row=service)
    selector = service.spec.selector
    pods = await reader.pods(target.namespace, paths.selector(selector)) if selector else ()
    ready = sum(map(pod_ready, pods))
    facts, findings = await _diagnose_pods(reader, pods, None, target)
    own_findings = list(diagnose_service(target, service, pods, facts))
    if not selector and (slices := await _slices(reader, target.namespace, [target.name])) is not None:
        own_findings += without_backend(target, service, [*backends_by_service(slices)])
    effect = f"{target.name} has no backend" if pods and not ready and findings and not own_findings else ""
    healthy = f"{target.name} is healthy: it routes to {count_noun(ready, 'ready pod')}"
    return Explanation([*own_findings, *findings], healthy if selector else _no_known_problem(target), effect)


async def _ingress(reader: Reader, target: Target) -> Explanation:
    ingress = await reader.read(target, IngressRow)
    target = replace(target, uid=ingress.metadata.uid, row=ingress)
    names = ingress.service_names
    read = (reader.cluster.read(paths.item(SERVICE.version, SERVICE.resource, target.namespace, name), ServiceRow)
            for name in names)  # fmt: skip
    slices = _slices(reader, target.namespace, names)
    facts, endpoints, services = await asyncio.gather(reader.facts((), target), slices, asyncio.gather(*read))
    backends = dict(zip(names, services, strict=True))
    findings = list(diagnose_ingress(target, ingress, backends, endpoints or (), facts))
    return Explanation(
        findings, f"{target.name} is healthy: it routes to {count_noun(len(names), 'Service')} with ready pods"
    )


async def _slices(reader: Reader, namespace: str, services: Sequence[str]) -> Sequence[Slice] | None:
    path = paths.collection(ENDPOINT_SLICE.version, ENDPOINT_SLICE.resource, namespace)
    labels = f"{SERVICE_NAME} in ({','.join(services)})" if services else SERVICE_NAME
    return await reader.attempt("the endpoints", partial(reader.cluster.list, path, Slice, labels=labels), None)


async def _claim(reader: Reader, target: Target) -> Explanation:
    claim = await reader.read(target, Claim)
    target = replace(target, uid=claim.metadata.uid)
    facts = await reader.facts((), target)
    if claim.status.phase != "Bound":
        facts = replace(facts, classes=await reader.classes())
    healthy = f"{target.name} is healthy: bound to volume {claim.spec.volume_name}"
    return Explanation(list(diagnose_claim(claim, facts)), healthy)


async def _node(reader: Reader, target: Target) -> Explanation:
    node = await reader.read(target, Node)
    facts = await reader.facts((), replace(target, uid=node.metadata.uid))
    return Explanation(list(diagnose_node(node, facts)), f"node {target.name} is healthy: it accepts and runs pods")


async def _autoscaler(reader: Reader, target: Target) -> Explanation:
    scaler = await reader.read(target, Autoscaler)
    facts = Facts(reader.ref, reader.now)
    scale_target = scaler.spec.scale_target_ref
    return Explanation(
        list(diagnose_autoscaler(target, scaler, facts)),
        f"{target.name} is healthy: it scales {scale_target.kind} {scale_target.name}",
    )


async def _namespace(reader: Reader, target: Target) -> Explanation:
    namespace = await reader.read(target, Namespace)
    own_findings = list(diagnose_namespace(target, namespace, Facts(reader.ref, reader.now)))
    if own_findings:
        return Explanation(own_findings, "")
    pods = await reader.pods(target.name)
    _, findings = await _diagnose_pods(reader, pods, None)
    return Explanation(
        findings, f"namespace {target.name} is healthy: nothing is wrong with its {count_noun(len(pods), 'pod')}"
    )


async def _generic(reader: Reader, target: Target) -> Explanation:
    """An object of any kind, by its conditions, finalizers and warnings."""
    manifest = await reader.read(target, dict[str, Any])
    target = replace(target, uid=manifest["metadata"].get("uid", ""))
    facts = await reader.facts((), target)
    findings = [
        *held_by_finalizers(target, manifest["metadata"], facts),
        *diagnose_conditions(target, manifest.get("status"), facts),
    ]
    return Explanation(findings or list(recent_warning(target, facts)), _no_known_problem(target))


def _no_known_problem(target: Target) -> str:
    return f"nothing is known to be wrong with {target.kind.kind} {target.name}"


async def _diagnose_pods(
    reader: Reader, pods: Sequence[Pod], controller: Target | None, *objects: Target
) -> tuple[Facts, list[Finding]]:
    """The findings for many pods; related objects are read only for one example of each cause."""
    samples = examples(pods, Facts(reader.ref, reader.now, config_maps=await reader.config_maps(pods)))
    facts = await reader.facts([example.pod for example in samples], *objects, controller=controller)
    return facts, pod_findings(samples, facts)


def _ordered(own_findings: Sequence[Finding], pods: Sequence[Finding]) -> list[Finding]:
    """What prevents the creation of pods comes first, then the pods' problems, then the state of the rollout."""
    first = [finding for finding in own_findings if finding.health == "bad"]
    return [*first, *pods, *(finding for finding in own_findings if finding not in first)]


EXPLAINERS: Mapping[str, Explainer] = {
    "Pod": _pod,
    "Deployment": _workload,
    "StatefulSet": _workload,
    "ReplicaSet": _workload,
    "DaemonSet": _workload,
    "Job": _job,
    "CronJob": _cron_job,
    "Service": _service,
    "Ingress": _ingress,
    "PersistentVolumeClaim": _claim,
    "Node": _node,
    "HorizontalPodAutoscaler": _autoscaler,
    "Namespace": _namespace,
}
"""By built-in kind; everything else is explained by its conditions."""
