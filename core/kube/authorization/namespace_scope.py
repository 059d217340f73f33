"""Detects users whose rights are limited to one namespace."""

from __future__ import annotations

from core.api.objects import Kind
from core.kube.client.api import Cluster
from core.kube.client.errors import Forbidden
from core.kube.client.paths import collection
from core.kube.tables.kinds import POD


async def restricted_namespace(cluster: Cluster, kind: Kind = POD) -> str:
    """The namespace of the kubeconfig if the user may not list this kind in the whole cluster, otherwise "".

    Raises:
        Trouble: the cluster does not answer, or refuses the login.
    """
    if not kind.namespaced:
        return ""
    try:
        await cluster.fetch(collection(kind.version, kind.resource), [("limit", "1")])
    except Forbidden:
        return cluster.namespace
    return ""
