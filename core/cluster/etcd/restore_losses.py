"""The objects that a cluster would lose if it were restored from a snapshot."""

from __future__ import annotations

import asyncio
from collections import Counter
from collections.abc import Sequence
from typing import TypeVar

from core.agent.backups.node import claim_or_name
from core.cluster.context import ClusterContext
from core.cluster.daemons.etcd import etcdctl
from core.kube.rows import AnyRow
from core.support.errors import Trouble, Unknown

_API_TIMEOUT = 5.0

_Row = TypeVar("_Row")

_REGISTRY = "/registry/"
_EPHEMERAL_KINDS = frozenset({"events", "leases", "masterleases", "endpointslices", "ranges", "peerserverleases"})
"""Kinds that Kubernetes writes for itself all the time."""

_DISPLAY_NAMES = {"minions": "nodes", "services": "services and endpoints"}
"""Kubernetes' own names for some kinds (pkg/registry/core/rest)."""


async def list_claims(context: ClusterContext) -> Sequence[AnyRow] | None:
    """The cluster's volume claims; None if its API does not answer."""
    return await _list(context, "persistentvolumeclaims", AnyRow)


async def list_local_volumes(context: ClusterContext) -> list[str] | None:
    """The volumes with data on the cluster's machines, named as their losses are; None if its API does not answer."""
    volumes = await _list(context, "persistentvolumes", dict)
    if volumes is None:
        return None
    return [claim_or_name(volume) for volume in volumes if volume["spec"].keys() & {"hostPath", "local"}]


async def _list(context: ClusterContext, resource: str, row: type[_Row]) -> Sequence[_Row] | None:
    if not context.api_exists:
        return None
    try:
        async with asyncio.timeout(_API_TIMEOUT):
            return await (await context.api()).list(f"/api/v1/{resource}", row)
    except (Trouble, OSError, Unknown):
        return None


async def newer_objects(context: ClusterContext, revision: int) -> Counter[str]:
    """The number of Kubernetes objects by kind that were created after a revision.

    Raises:
        Trouble: etcd does not answer.
    """
    command = f"get {_REGISTRY} --prefix --keys-only --min-create-rev={revision + 1}"
    output = await context.ask_voter(lambda voter: etcdctl(voter, command, seconds=30))
    kinds = (_kind(line) for line in output.splitlines() if line.startswith(_REGISTRY))
    return Counter(_DISPLAY_NAMES.get(kind, kind) for kind in kinds if kind not in _EPHEMERAL_KINDS)


def _kind(key: str) -> str:
    """The kind in a key: /registry/pods/shop/web, or /registry/example.org/boats/shop/anna."""
    first, _, rest = key.removeprefix(_REGISTRY).partition("/")
    return rest.partition("/")[0] if "." in first else first
