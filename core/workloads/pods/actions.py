"""Operations on a running pod: recreate its replicas, restart its containers."""

from __future__ import annotations

import asyncio
import shlex
from collections.abc import Awaitable, Callable, Mapping, Sequence
from functools import partial
from typing import Protocol

import msgspec

from core.engine.step import Report
from core.kube.client import paths
from core.kube.client.api import Cluster
from core.kube.objects.pod_progress import watching_pods
from core.kube.operations.scale import desired_replicas
from core.kube.rows import PodRow
from core.model.schema.pod import KubernetesPod
from core.support.deadlines import Deadline
from core.support.decodable import decodable
from core.support.errors import Refusal, Trouble
from core.support.spelling import counted
from core.workloads.pods.claim_writers import replace_replicas
from core.workloads.pods.missing_images import PodCondition, wait_for_pods
from core.workloads.pods.ownership import apply_owned
from core.workloads.pods.readiness import diagnose, hide_secrets
from core.workloads.pods.rendering import Manifest, workload_manifest
from core.workloads.pods.rollout import active_pods, unready_reasons
from core.workloads.tenant import SOLE_TENANT, Tenant
from core.workloads.variables import Variables

_TIMEOUT = 300.0
_STOP_SECONDS = 10


class CommandOutput(Protocol):
    """The output of a command on a node."""

    @property
    def stdout(self) -> str: ...


RunOnNode = Callable[[str, str], Awaitable[CommandOutput]]
"""Runs a shell command as root on the node with this name; raises Trouble if it fails."""


class _Container(msgspec.Struct, frozen=True):
    id: str
    labels: dict[str, str] = {}


class _Containers(msgspec.Struct, frozen=True):
    containers: tuple[_Container, ...] = ()


async def recreate_pod(
    cluster: Cluster,
    pod: KubernetesPod,
    variables: Variables,
    report: Report,
    *,
    tenant: Tenant = SOLE_TENANT,
    timeout: float = _TIMEOUT,
    bare: Manifest | None = None,
) -> None:
    """Delete all replicas of the pod and wait until their replacements are ready.

    A bare pod is created again, from the manifest `bare` if that is given.

    Raises:
        Refusal: the pod is not deployed. Trouble: the new replicas are not ready in time, or an image is unavailable;
            the message has the reasons.
    """
    old_replicas = await list_replicas(cluster, pod, tenant)
    manifest = workload_manifest(pod, variables, tenant)
    if manifest is None or (not old_replicas and pod.replicas):
        raise _not_running(cluster, pod)
    uids = {replica.metadata.uid for replica in old_replicas}
    await _delete_replicas(cluster, pod, tenant, old_replicas)
    for replica in old_replicas:
        report(f"pod {replica.metadata.name} deleted")
    if pod.replicas == 0:
        await _wait(
            cluster,
            pod,
            variables,
            PodCondition(lambda rows: not rows, lambda _: False),
            timeout=timeout,
            tenant=tenant,
        )
        await apply_owned(cluster, bare or manifest, tenant.owned_by(pod.name))
    desired = await _desired_replicas(cluster, pod, tenant.namespace)
    recreated = PodCondition(
        partial(_all_recreated, uids=uids, desired=desired), lambda row: row.metadata.uid not in uids
    )
    await _wait(cluster, pod, variables, recreated, timeout=timeout, tenant=tenant)
    report(f"pod {pod.name}: {desired} of {desired} ready")


async def _delete_replicas(cluster: Cluster, pod: KubernetesPod, tenant: Tenant, replicas: Sequence[PodRow]) -> None:
    if pod.exclusive_volumes and pod.effective_workload != "Pod":
        await replace_replicas(cluster, pod.effective_workload, tenant, pod.name)
        return
    for replica in replicas:
        await cluster.delete(paths.pod(tenant.namespace, replica.metadata.name), uid=replica.metadata.uid)


async def _desired_replicas(cluster: Cluster, pod: KubernetesPod, namespace: str) -> int:
    """The desired number of replicas in the cluster, which may have been scaled manually since the deployment."""
    if pod.replicas == 0:
        return 1
    return await desired_replicas(cluster, pod.effective_workload, namespace, pod.name)


async def restart_containers(
    cluster: Cluster,
    pod: KubernetesPod,
    variables: Variables,
    run_on_node: RunOnNode,
    report: Report,
    *,
    timeout: float = _TIMEOUT,
) -> None:
    """Stop the application containers of every replica on their nodes, and wait until the kubelets have restarted them.

    The pods keep their names, addresses and volumes.

    Raises:
        Refusal: no replica is running. Trouble: a node's runtime refuses, the containers are not ready in time, or
            their image is no longer available.
    """
    # The containers of terminating pods end anyway, perhaps before they can be stopped here.
    running = [
        replica for replica in active_pods(await list_replicas(cluster, pod, SOLE_TENANT)) if replica.spec.node_name
    ]
    if not running:
        raise _not_running(cluster, pod)
    before = {replica.metadata.uid: container_ids(replica) for replica in running}
    seconds = max(application.grace_period or _STOP_SECONDS for application in pod.applications)
    await asyncio.gather(*(_restart(replica, seconds, run_on_node, report) for replica in running))
    restarted = PodCondition(partial(_all_restarted, before=before), lambda row: row.metadata.uid in before)
    await _wait(cluster, pod, variables, restarted, timeout=timeout, tenant=SOLE_TENANT)
    report(f"pod {pod.name}: containers of {counted(len(running), 'replica')} restarted")


def list_command(uid: str) -> str:
    """The command that lists the running containers of the pod with this uid, without its sandbox."""
    return f"crictl ps --state Running --output json --label {shlex.quote(f'io.kubernetes.pod.uid={uid}')}"


def stop_command(ids: Sequence[str], seconds: int = _STOP_SECONDS) -> str:
    """The command that stops these containers; the kubelet then restarts them."""
    return shlex.join(["crictl", "stop", "--timeout", str(seconds), *ids])


def parse_container_ids(output: str, pod: PodRow) -> list[str]:
    """The ids of the pod's application containers in the runtime's output.

    Raises:
        Trouble: the list cannot be read.
    """
    try:
        containers = msgspec.json.decode(output or "{}", type=decodable(_Containers)).containers
    except msgspec.MsgspecError as error:
        raise Trouble(f"cannot parse the list of containers: {error}", where=pod.spec.node_name) from None
    names = {container.name for container in pod.spec.containers}
    return [
        container.id
        for container in containers
        if container.labels.get("io.kubernetes.pod.uid") == pod.metadata.uid
        and container.labels.get("io.kubernetes.container.name") in names
    ]


def container_ids(pod: PodRow) -> set[str]:
    """The current ids of a pod's application containers; every restart gives a container a new id."""
    return {status.container_id for status in pod.status.container_statuses if status.container_id}


async def _restart(pod: PodRow, seconds: int, run_on_node: RunOnNode, report: Report) -> None:
    node = pod.spec.node_name
    listing = await run_on_node(node, list_command(pod.metadata.uid))
    ids = parse_container_ids(listing.stdout, pod)
    if ids:
        await run_on_node(node, stop_command(ids, seconds))
    report(f"stopped {counted(len(ids), 'container')} of pod {pod.metadata.name} on {node}")


async def list_replicas(cluster: Cluster, pod: KubernetesPod, tenant: Tenant) -> Sequence[PodRow]:
    return await cluster.list(paths.pods(tenant.namespace), PodRow, labels=tenant.selector(pod.name))


async def _wait(
    cluster: Cluster,
    pod: KubernetesPod,
    variables: Variables,
    condition: PodCondition,
    *,
    timeout: float,
    tenant: Tenant,
) -> None:
    try:
        path, labels = paths.pods(tenant.namespace), tenant.selector(pod.name)
        async with Deadline(timeout), watching_pods(cluster, tenant.namespace, labels):
            missing = await wait_for_pods(cluster, path, condition, labels=labels)
    except TimeoutError:
        replicas = await list_replicas(cluster, pod, tenant)
        details = "\n".join(await diagnose(cluster, tenant.namespace, pod.name, replicas, variables))
        text = f"pod {pod.name} is not ready again after {timeout:.0f} s\n{details}"
        raise Trouble(text, where=cluster.name, fix="fix the reported problems") from None
    if missing:
        text = "\n".join([f"pod {pod.name}: image not available", *hide_secrets(missing, variables)])
        raise Trouble(text, where=cluster.name, fix="correct the image's name or push the image, then deploy again")


def _all_recreated(rows: Mapping[str, PodRow], *, uids: set[str], desired: int) -> bool:
    return not uids & rows.keys() and _all_ready(rows, desired)


def _all_ready(rows: Mapping[str, PodRow], desired: int) -> bool:
    pods = active_pods(rows.values())
    return len(pods) == desired and not unready_reasons(pods)


def _all_restarted(rows: Mapping[str, PodRow], *, before: Mapping[str, set[str]]) -> bool:
    """Whether all remaining pods are ready and have only new containers."""
    pods = [row for row in active_pods(rows.values()) if row.metadata.uid in before]
    return not unready_reasons(pods) and all(not container_ids(row) & before[row.metadata.uid] for row in pods)


def _not_running(cluster: Cluster, pod: KubernetesPod) -> Refusal:
    return Refusal(f"no replica of {pod.name} is running", where=cluster.name, fix="deploy the environment first")
