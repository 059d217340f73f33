"""Identifies a cluster independently of the name of its context."""

from __future__ import annotations

import asyncio
import hashlib
from pathlib import Path

import msgspec

from core.kube.client.api import Cluster
from core.kube.client.contexts import KubeContext
from core.kube.client.errors import Forbidden
from core.kube.client.paths import item
from core.kube.rows import AnyRow

_SYSTEM = "kube-system"
"""A namespace that every cluster has and nobody can delete, so that its uid identifies the cluster."""


class ClusterIdentity(msgspec.Struct, frozen=True):
    """What distinguishes a cluster from others; uids are "" if the user may not read the namespace.

    `system` is the uid of the namespace kube-system, `namespace` that of the environment's own.
    """

    server: str
    authority: str = ""
    system: str = ""
    namespace: str = ""

    def is_same(self, other: ClusterIdentity) -> bool:
        """Whether both are the same cluster, by the best evidence that both have."""
        if self.system and other.system:
            return self.system == other.system
        if self.namespace and self.namespace == other.namespace:
            return True
        return (self.server, self.authority) == (other.server, other.authority)


async def identify(cluster: Cluster, context: KubeContext) -> tuple[ClusterIdentity, bool]:
    """The identity of a context's cluster, and whether its default namespace exists; True if it may not be read.

    Raises:
        Trouble: the cluster does not answer, or refuses the login.
    """
    names = (_SYSTEM, cluster.namespace)
    system_uid, namespace_uid = await asyncio.gather(*(_uid(cluster, name) for name in names))
    return ClusterIdentity(
        context.server, _authority(context), system_uid or "", namespace_uid or ""
    ), namespace_uid is not None


async def _uid(cluster: Cluster, namespace: str) -> str | None:
    """The uid of a namespace, "" if the user may not read it, None if it does not exist."""
    try:
        row = await cluster.read(item("v1", "namespaces", None, namespace), AnyRow)
    except Forbidden:
        return ""
    return row.metadata.uid if row is not None else None


def _authority(context: KubeContext) -> str:
    """A digest of the certificate authority in the kubeconfig, "" if it names none."""
    embedded = str(context.cluster.get("certificate-authority-data") or "")
    path = context.cluster.get("certificate-authority")
    content = Path(path).read_bytes() if path and not embedded else embedded.encode()
    return hashlib.sha256(content).hexdigest() if content else ""
