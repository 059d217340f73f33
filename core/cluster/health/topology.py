"""Reads where a cluster's workloads and volumes are."""

from __future__ import annotations

import asyncio
from collections.abc import Collection, Iterable, Mapping, Sequence

from core.cluster.context import ClusterContext
from core.cluster.daemons.gateway import balancer_address
from core.cluster.daemons.system_objects import is_managed
from core.cluster.health.impact import Topology, Workload
from core.cluster.spec.layout import Node
from core.cluster.volumes.local import local_volumes
from core.kube.client import paths
from core.kube.client.api import Cluster, Object
from core.kube.rows.common import Condition, Metadata, Part
from core.kube.rows.status_text import is_true
from core.support.errors import Unknown

INGRESS, _DNS = "kube-system/gondolier-ingress", "kube-system/coredns"
_NEEDED_BY_APPLICATIONS = (INGRESS, _DNS)
"""The system workloads that applications need.

The rest of kube-system can be down for a while without a client noticing.
"""
_SHARED_ACCESS = frozenset({"ReadWriteMany", "ReadOnlyMany"})


class _Claim(Part, frozen=True):
    claim_name: str = ""


class _Volume(Part, frozen=True):
    persistent_volume_claim: _Claim | None = None


class _Spec(Part, frozen=True):
    node_name: str = ""
    volumes: tuple[_Volume, ...] = ()


class _Status(Part, frozen=True):
    conditions: tuple[Condition, ...] = ()


class _Pod(Part, frozen=True):
    metadata: Metadata
    spec: _Spec = _Spec()
    status: _Status = _Status()

    @property
    def claims(self) -> set[str]:
        sources = (volume.persistent_volume_claim for volume in self.spec.volumes)
        return {f"{self.metadata.namespace}/{source.claim_name}" for source in sources if source}


async def read_topology(context: ClusterContext, working: Collection[Node], voters: Mapping[str, bool]) -> Topology:
    """The topology of the `working` nodes; `voters` tells for each etcd voter whether it is healthy."""
    api = await context.api()
    pods, volumes = await asyncio.gather(api.list(paths.pods(), _Pod), local_volumes(api))
    shared = await _shared_claims(api, pods) - {volume.claim for volume in volumes}
    return Topology(
        api_servers=frozenset(node.name for node in working if node.is_control_plane),
        voters=frozenset(name for name, is_healthy in voters.items() if is_healthy),
        members=len(voters),
        workers=frozenset(node.name for node in working if node.runs_pods),
        gateways=gateway_addresses(context, working),
        workloads=_workloads(pods, shared),
        volumes={volume.title: volume.node for volume in volumes},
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


def _workloads(pods: Sequence[_Pod], shared: set[str]) -> dict[str, Workload]:
    groups: dict[tuple[str, str], list[_Pod]] = {}
    for pod in (pod for pod in pods if pod.metadata.deletion_timestamp is None):
        groups.setdefault(_workload_of(pod), []).append(pod)
    return {
        name.removeprefix("default/"): Workload(
            tuple(pod.spec.node_name for pod in replicas if is_true(pod.status.conditions, "Ready")),
            pinned=kind in ("Pod", "StatefulSet") or any(pod.claims - shared for pod in replicas),
            tolerates_control_planes=name == _DNS,
        )
        for (kind, name), replicas in groups.items()
        if kind not in ("DaemonSet", "Job", "Node")
        if name in _NEEDED_BY_APPLICATIONS or not name.startswith("kube-system/")
    }


def _workload_of(pod: _Pod) -> tuple[str, str]:
    """The kind of a pod's controller, and the "namespace/name" of its workload.

    A ReplicaSet is named after its Deployment and the label `pod-template-hash` (kubernetes,
    pkg/controller/deployment/sync.go).
    """
    metadata = pod.metadata
    owner = next((owner for owner in metadata.owner_references if owner.controller), None)
    kind, name = (owner.kind, owner.name) if owner else ("Pod", metadata.name)
    return kind, f"{metadata.namespace}/{name.removesuffix('-' + metadata.labels.get('pod-template-hash', ''))}"
