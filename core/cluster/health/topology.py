"""Reads where a cluster's workloads and volumes are."""

from __future__ import annotations

import asyncio
from collections.abc import Collection, Iterable, Mapping, Sequence

import msgspec

from core.cluster.context import ClusterContext
from core.cluster.daemons.gateway import balancer_address
from core.cluster.daemons.system_objects import is_managed
from core.cluster.health.impact import Topology, Workload
from core.cluster.spec.layout import Node
from core.cluster.volumes.local import local_volumes
from core.cluster.volumes.scheduling import Pod
from core.kube.client import paths
from core.kube.client.api import Cluster, Object
from core.kube.rows.common import Condition, Metadata, Part
from core.kube.rows.pods import ClaimVolume
from core.kube.rows.status_text import is_true
from core.support.errors import Unknown

INGRESS = "kube-system/gondolier-ingress"
_NEEDED_BY_APPLICATIONS = (INGRESS, "kube-system/coredns")
"""The system workloads that applications need.

The rest of kube-system can be down for a while without a client noticing.
"""
_SHARED_ACCESS = frozenset({"ReadWriteMany", "ReadOnlyMany"})


class _Container(Part, frozen=True):
    resources: Object | None = None
    restart_policy: str = ""


class _Spec(Part, frozen=True):
    node_name: str = ""
    volumes: tuple[ClaimVolume, ...] = ()
    containers: tuple[_Container, ...] = ()
    init_containers: tuple[_Container, ...] = ()
    node_selector: Object | None = None
    affinity: Object | None = None
    tolerations: tuple[Object, ...] = ()


class _Status(Part, frozen=True):
    phase: str = ""
    conditions: tuple[Condition, ...] = ()


class _Pod(Part, frozen=True):
    metadata: Metadata
    spec: _Spec = _Spec()
    status: _Status = _Status()

    @property
    def claims(self) -> set[str]:
        sources = (volume.persistent_volume_claim for volume in self.spec.volumes)
        return {f"{self.metadata.namespace}/{source.claim_name}" for source in sources if source}

    @property
    def is_ready(self) -> bool:
        return is_true(self.status.conditions, "Ready") and self.metadata.deletion_timestamp is None

    def for_scheduling(self) -> Pod:
        spec = msgspec.to_builtins(msgspec.structs.replace(self.spec, volumes=()))
        return Pod(self.metadata.namespace, self.metadata.labels, spec, self.spec.node_name)


async def read_topology(context: ClusterContext, working: Collection[Node], voters: Mapping[str, bool]) -> Topology:
    """The topology of the `working` nodes; `voters` tells for each etcd voter whether it is healthy."""
    api = await context.api()
    pods, nodes, volumes = await asyncio.gather(
        api.list(paths.pods(), _Pod), api.list("/api/v1/nodes", dict), local_volumes(api)
    )
    names, groups = {node.name for node in working}, _replicas_by_workload(pods)
    shared = await _shared_claims(api, pods) - {volume.claim for volume in volumes}
    return Topology(
        api_servers=frozenset(node.name for node in working if node.is_control_plane),
        voters=frozenset(name for name, is_healthy in voters.items() if is_healthy),
        members=len(voters),
        nodes={live["metadata"]["name"]: live for live in nodes if live["metadata"]["name"] in names},
        gateways=gateway_addresses(context, working),
        workloads={name.removeprefix("default/"): _workload(kind, own, shared) for (kind, name), own in groups.items()},
        volumes={volume.title: volume.node for volume in volumes},
        other_pods=_other_pods(pods, groups),
    )


async def has_ingress_class(api: Cluster) -> bool:
    """Whether the add-on's class exists, which outlives the controller's pods and its Deployment."""
    live = await api.get(paths.item("networking.k8s.io/v1", "ingressclasses", None, "gondolier"))
    return live is not None and is_managed(live)


def gateway_addresses(context: ClusterContext, nodes: Iterable[Node]) -> dict[str, str]:
    """The public address of each gateway among the nodes."""
    return {node.name: _public_address(context, node) for node in nodes if node.is_gateway}


def _public_address(context: ClusterContext, node: Node) -> str:
    try:
        return balancer_address(context.blueprint, node)
    except Unknown:
        return f"that of {node.name}"


async def _shared_claims(api: Cluster, pods: Sequence[_Pod]) -> set[str]:
    """The claims whose access mode lets several nodes share the volume.

    Any other volume stays attached to a dead node (kubernetes.io, "Node Shutdowns", non-graceful node shutdown).
    """
    path = paths.collection("v1", "persistentvolumeclaims")
    claims: Sequence[Object] = await api.list(path, dict) if any(pod.claims for pod in pods) else ()
    shared = (
        claim["metadata"] for claim in claims if _SHARED_ACCESS.intersection(claim["spec"].get("accessModes", ()))
    )
    return {f"{metadata['namespace']}/{metadata['name']}" for metadata in shared}


def _replicas_by_workload(pods: Sequence[_Pod]) -> dict[tuple[str, str], list[_Pod]]:
    """The pods of the workloads that clients need, by `_workload_of`."""
    groups: dict[tuple[str, str], list[_Pod]] = {}
    for pod in (pod for pod in pods if pod.metadata.deletion_timestamp is None):
        groups.setdefault(_workload_of(pod), []).append(pod)
    return {
        (kind, name): replicas
        for (kind, name), replicas in groups.items()
        if kind not in ("DaemonSet", "Job", "Node")
        if name in _NEEDED_BY_APPLICATIONS or not name.startswith("kube-system/")
    }


def _workload(kind: str, replicas: Sequence[_Pod], shared: set[str]) -> Workload:
    ready = [pod for pod in replicas if pod.is_ready]
    return Workload(
        tuple(pod.spec.node_name for pod in ready),
        pinned=kind in ("Pod", "StatefulSet") or any(pod.claims - shared for pod in replicas),
        replica=(ready or replicas)[0].for_scheduling(),
    )


def _other_pods(pods: Sequence[_Pod], groups: Mapping[tuple[str, str], Sequence[_Pod]]) -> list[Pod]:
    active = (pod for pod in pods if pod.spec.node_name and pod.status.phase not in ("Succeeded", "Failed"))
    return [pod.for_scheduling() for pod in active if not (pod.is_ready and _workload_of(pod) in groups)]


def _workload_of(pod: _Pod) -> tuple[str, str]:
    """The kind of a pod's controller, and the "namespace/name" of its workload.

    A ReplicaSet is named after its Deployment and the label `pod-template-hash` (kubernetes,
    pkg/controller/deployment/sync.go).
    """
    metadata = pod.metadata
    owner = next((owner for owner in metadata.owner_references if owner.controller), None)
    kind, name = (owner.kind, owner.name) if owner else ("Pod", metadata.name)
    return kind, f"{metadata.namespace}/{name.removesuffix('-' + metadata.labels.get('pod-template-hash', ''))}"
