"""The proxy's connections to clusters; its certificates exist only in memory."""

from __future__ import annotations

import asyncio
import time
from collections import defaultdict
from dataclasses import dataclass

from core.api.objects import ClusterRef
from core.cluster.spec.pki import Leaf, Pki
from core.kube.client.api import Cluster
from core.kube.client.contexts import KubeContext
from core.kube.client.embedded_kubeconfig import EmbeddedCertificates, embedded_kubeconfig
from core.kube.client.kubeconfig import resolve_context
from core.operations.connections import ClusterConnections
from core.server.proxy.roles import PROXY, access_objects, group_of, user_of
from core.server.service import Service
from core.store.keys import keys_directory
from core.support.errors import Refusal

_FRESH_SECONDS = 1.0
"""How long the records of a cluster are not read again; a console sends many requests at once."""

_AUTHORIZER_SECONDS = 5.0


@dataclass(slots=True)
class _Upstream:
    administrator: Cluster
    proxy: Cluster
    checked: float = 0.0


class Upstreams:
    """A client for each cluster, which is replaced when the administrator's is: for new addresses or authorities."""

    def __init__(self, service: Service, administrators: ClusterConnections) -> None:
        self._service, self._administrators = service, administrators
        self._upstreams: dict[ClusterRef, _Upstream] = {}
        self._opening: defaultdict[str, asyncio.Lock] = defaultdict(asyncio.Lock)

    async def cluster(self, ref: ClusterRef) -> Cluster:
        """The client that may only impersonate. Raises `Refusal` for a cluster that Gondolier has not created."""
        async with self._opening[ref.environment]:
            upstream = self._upstreams.get(ref)
            if upstream is None or time.monotonic() - upstream.checked > _FRESH_SECONDS:
                upstream = self._upstreams[ref] = await self._current(ref, upstream)
                upstream.checked = time.monotonic()
            return upstream.proxy

    async def install_roles(self, ref: ClusterRef) -> None:
        """Give a cluster its RBAC objects again: a restore or a user may have removed them."""
        await _install(self._upstreams[ref])

    async def close(self) -> None:
        await asyncio.gather(*(upstream.proxy.close() for upstream in self._upstreams.values()))

    async def _current(self, ref: ClusterRef, former: _Upstream | None) -> _Upstream:
        administrator = (await self._administrators.client(ref)).cluster
        if former is not None and former.administrator is administrator:
            return former
        if isinstance(administrator.kubeconfig, KubeContext):
            what = "the server has no proxy to a cluster that Gondolier did not create"
            raise Refusal(what, where=ref.environment, fix="use your own kubeconfig")
        upstream = _Upstream(administrator, await self._service.call(self._proxy, ref, administrator))
        try:
            await _install(upstream)
        except BaseException:
            await upstream.proxy.close()
            raise
        if former is not None:
            await former.proxy.retire("the addresses or certificates of its control planes have changed")
        return upstream

    def _proxy(self, ref: ClusterRef, administrator: Cluster) -> Cluster:
        pki = Pki(keys_directory(self._service.home, ref.environment) / "clusters" / ref.cluster)
        pair = pki.sign(Leaf("proxy", "ca", PROXY))
        certificates = EmbeddedCertificates(pki.authority("ca"), pair.certificate, pair.key)
        server = resolve_context(administrator.kubeconfig, str(ref)).server
        kubeconfig = embedded_kubeconfig(ref.cluster, server, "proxy", certificates)
        return Cluster(kubeconfig, str(ref), servers=administrator.servers)


async def _install(upstream: _Upstream) -> None:
    """The proxy's own binding is the last, so the authorizer knows all of them once it accepts the proxy."""
    for manifest in access_objects():
        await upstream.administrator.apply(manifest)
    identity = {"Impersonate-User": user_of("server:upkeep"), "Impersonate-Group": group_of("view")}
    deadline = time.monotonic() + _AUTHORIZER_SECONDS
    while time.monotonic() < deadline:
        async with upstream.proxy.forward("GET", "/version", identity, b"") as response:
            if response.status != 403:
                return
        await asyncio.sleep(0.05)
