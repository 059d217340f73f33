"""The volumes whose data is on one node's disk."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from core.cluster.context import ClusterContext
from core.cluster.layout import Node
from core.cluster.waiting import api_problem
from core.kube import paths
from core.kube.access import Object


async def volume_warnings(context: ClusterContext, node: Node) -> list[str]:
    """What claims lose when the node's machine leaves."""
    if await api_problem(context):
        return []
    volumes: Sequence[Object] = await (await context.api()).list(paths.collection("v1", "persistentvolumes"), dict)
    return [
        f"claim {name} loses its data, which is only on the disk of {node.name}"
        for name in claims_on(node.name, volumes)
    ]


def claims_on(node: str, volumes: Iterable[Object]) -> list[str]:
    """The claims, as "namespace/name", whose volumes no other node can mount."""
    only = {"key": "kubernetes.io/hostname", "operator": "In", "values": [node]}
    affinity = {"required": {"nodeSelectorTerms": [{"matchExpressions": [only]}]}}
    claims = (volume["spec"].get("claimRef") for volume in volumes if volume["spec"].get("nodeAffinity") == affinity)
    return sorted(f"{claim['namespace']}/{claim['name']}" for claim in claims if claim)
