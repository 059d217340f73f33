"""What etcd has that a snapshot lacks, counted without reading a single object."""

from __future__ import annotations

from collections import Counter

from core.cluster.context import ClusterContext
from core.cluster.etcd import etcdctl

_REGISTRY = "/registry/"
_FLEETING = frozenset({"events", "leases", "masterleases", "endpointslices", "ranges", "peerserverleases"})
"""Kinds that Kubernetes writes for itself all the time."""

_NAMES = {"minions": "nodes", "services": "services and endpoints"}
"""Kubernetes' own names for some kinds (pkg/registry/core/rest)."""


async def newer_objects(context: ClusterContext, revision: int) -> Counter[str]:
    """The number of Kubernetes objects by kind that were created after a revision.

    Raises:
        Trouble: etcd does not answer.
    """
    command = f"get {_REGISTRY} --prefix --keys-only --min-create-rev={revision + 1}"
    listed = await context.ask_voter(lambda voter: etcdctl(voter, command, seconds=30))
    kinds = (_kind(line) for line in listed.splitlines() if line.startswith(_REGISTRY))
    return Counter(_NAMES.get(kind, kind) for kind in kinds if kind not in _FLEETING)


def _kind(key: str) -> str:
    """The kind in a key: /registry/pods/shop/web, or /registry/example.org/boats/shop/anna."""
    first, _, rest = key.removeprefix(_REGISTRY).partition("/")
    return rest.partition("/")[0] if "." in first else first
