"""Puts a cluster under load: thousands of pods, and continuous changes."""

from __future__ import annotations

import asyncio
import itertools
import random
import time
from collections.abc import Iterator

from core.simulator.kubernetes.controllers.changes import Change, Create, SetStatus
from core.simulator.kubernetes.controllers.workloads import deployment, replicas
from core.simulator.kubernetes.kubelet.addresses import PodNetwork
from core.simulator.kubernetes.kubelet.node import LEASE_NAMESPACE, LEASES, NodeFacts, new_node, node_status
from core.simulator.kubernetes.kubelet.runs import ContainerRun, PodRun
from core.simulator.kubernetes.kubelet.status import pod_status
from core.simulator.kubernetes.objects import ApiError, Objects
from core.simulator.kubernetes.pods import PodRow, pod_row
from core.simulator.kubernetes.unstructured import Key, Object, key_of, new_object, uid_of, with_condition, with_fields

REPLICAS = 10
"""The number of pods per Deployment."""

POD_CIDR = "10.128.0.0/9"

_PREFIX = "load-"
_NAMESPACES = 10
_IMAGES = ("nginx:1.29", "redis:8", "shop/api:4", "shop/worker:4", "postgres:18")
_CHURN_INTERVAL = 0.05
_FLIPS = 50


def node_facts(number: int) -> NodeFacts:
    """The node with this number, with enough resources for all its pods."""
    address = f"10.{1 + number // 65536}.{number // 256 % 256}.{number % 256}"
    return NodeFacts(f"{_PREFIX}{number:03}", address, cores=16, memory=64 * 1024**3)


def populate(objects: Objects, nodes: int = 200, pods: int = 5000, network: PodNetwork | None = None) -> PodNetwork:
    """Create nodes, and Deployments whose pods already run on them; the cluster must be empty.

    Returns the network with the pods' addresses. Kubelets started for `node_facts` take over the pods.
    """
    now, network = time.time(), network or PodNetwork(POD_CIDR)
    facts = [node_facts(number) for number in range(nodes)]
    for node_fact in facts:
        node = with_fields(new_node(node_fact), {"spec": {"taints": None}})
        objects.create("nodes", node | {"status": node_status(node_fact, {}, _IMAGES, "", now)})
    node_cycle = itertools.cycle(facts)
    for number in range(_NAMESPACES):
        objects.create("namespaces", new_object("namespaces", {"name": f"{_PREFIX}{number}"}))
    for number, start in enumerate(range(0, pods, REPLICAS)):
        _create_workload(objects, network, node_cycle, _deployment(number, min(REPLICAS, pods - start)), now)
    return network


async def churn(objects: Objects, rate: float = 500.0, flips: int = _FLIPS) -> None:
    """Change `rate` pods per second until cancelled: count restarts, and toggle the readiness of every `flips`th pod,
    so that controllers have work to do.
    """
    keys = [key for key, _ in objects.items("pods") if key[0].startswith(_PREFIX)]
    generator, changed, began = random.Random(1), 0, time.monotonic()
    while True:
        due = int((time.monotonic() - began) * rate)
        # Skip changes that are overdue, so that a slow machine is not flooded.
        for number in range(max(changed, due - int(rate)), due):
            _change_pod(objects, generator.choice(keys), flip=number % flips == 0)
        changed = due
        await asyncio.sleep(_CHURN_INTERVAL)


def unload(objects: Objects, network: PodNetwork) -> int:
    """Delete everything that `populate` created and that resulted from it; returns the number of deleted nodes."""
    for kind in objects.kinds:
        for key, _ in list(objects.items(kind.resource)):
            if key[0].startswith(_PREFIX):
                objects.remove(kind.resource, *key)
    nodes = [name for (_, name), _ in objects.items("nodes") if name.startswith(_PREFIX)]
    for name in nodes:
        objects.remove("nodes", "", name)
        objects.remove(LEASES, LEASE_NAMESPACE, name)
        network.forget(name)
    for (_, name), _ in list(objects.items("namespaces")):
        if name.startswith(_PREFIX):
            objects.remove("namespaces", "", name)
    return len(nodes)


def _create_workload(
    objects: Objects, network: PodNetwork, nodes: Iterator[NodeFacts], manifest: Object, now: float
) -> None:
    created = objects.create(deployment.RESOURCE, manifest)
    replica_set = next(_create_objects(objects, deployment.reconcile(created, [], now)))
    rows = []
    for pod in _create_objects(objects, replicas.reconcile(deployment.SETS, replica_set, [], now), next_node=nodes):
        rows.append(_start_pod(objects, network, pod, now))
    _apply_statuses(objects, replicas.reconcile(deployment.SETS, replica_set, rows, now))
    ready = objects.get(deployment.SETS, *key_of(replica_set))
    live = objects.get(deployment.RESOURCE, *key_of(created))
    if ready is not None and live is not None:
        _apply_statuses(objects, deployment.reconcile(live, [ready], now))


def _create_objects(
    objects: Objects, changes: Iterator[Change], next_node: Iterator[NodeFacts] | None = None
) -> Iterator[Object]:
    for change in changes:
        if isinstance(change, Create):
            bound = {"spec": {"nodeName": next(next_node).name}} if next_node is not None else {}
            yield objects.create(change.resource, with_fields(change.object, bound))


def _apply_statuses(objects: Objects, changes: Iterator[Change]) -> None:
    for change in changes:
        if isinstance(change, SetStatus):
            objects.update_status(change.resource, *change.key, change.status)


def _start_pod(objects: Objects, network: PodNetwork, pod: Object, now: float) -> PodRow:
    """Mark a pod as running, in the form that its kubelet expects."""
    name = pod["spec"]["nodeName"]
    containers = [
        ContainerRun(container["name"], "main", "running", "", started=now, ready=True)
        for container in _containers(pod)
    ]
    run = PodRun(key_of(pod), uid_of(pod), name, network.allocate(name), now, "running", containers=containers)
    status = pod_status(run, pod, node_facts(int(name.rpartition("-")[2])).address, now)
    objects.update_status("pods", *run.key, status)
    return pod_row(objects.raw("pods", *run.key) or b"")


def _containers(pod: Object) -> list[Object]:
    containers: list[Object] = pod["spec"]["containers"]
    return containers


def _deployment(number: int, replicas: int) -> Object:
    labels = {"app": f"{_PREFIX}{number:04}"}
    image = _IMAGES[number % len(_IMAGES)]
    spec = {"containers": [{"name": "main", "image": image, "ports": [{"containerPort": 80}]}]}
    body = {
        "replicas": replicas,
        "selector": {"matchLabels": labels},
        "template": {"metadata": {"labels": labels}, "spec": spec},
    }
    metadata = {"name": labels["app"], "namespace": f"{_PREFIX}{number % _NAMESPACES}", "labels": labels}
    return new_object(deployment.RESOURCE, metadata, spec=body)


def _change_pod(objects: Objects, key: Key, *, flip: bool) -> None:
    pod = objects.get("pods", *key)
    if pod is None:
        return
    status: Object = pod["status"]
    first, *others = status["containerStatuses"]
    if flip:
        ready = not first["ready"]
        conditions = with_condition(status["conditions"], {"type": "Ready", "status": str(ready)}, time.time())
        status |= {"conditions": conditions, "containerStatuses": [first | {"ready": ready}, *others]}
    else:
        status |= {"containerStatuses": [first | {"restartCount": first["restartCount"] + 1}, *others]}
    try:
        objects.update_status("pods", *key, status)
    except ApiError as error:
        if error.status != 404:
            raise
