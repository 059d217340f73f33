"""Cleans up after the add-ons of a removed cluster: load balancers are deleted, volumes are kept.

They write the cluster's name, which has the environment's mark, at the end of descriptions and into the metadata of
volumes (cloud-provider-openstack, pkg/openstack/loadbalancer.go and pkg/csi/cinder/controllerserver.go).
"""

from __future__ import annotations

import asyncio
import re
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from functools import partial
from typing import Any

from core.engine.step import Report
from core.providers.openstack.client.calls import Calls
from core.providers.openstack.client.errors import Forbidden
from core.providers.openstack.compute.boot_volumes import list_volumes
from core.providers.openstack.objects.names import Marks
from core.support.errors import Transient, Trouble

_DESCRIPTION = re.compile(r"(?:Floating IP for )?Kubernetes external service \S+ from cluster (\S+)")
_VOLUME_KEY = "cinder.csi.openstack.org/cluster"
_MAX_POLLS, _POLL_INTERVAL = 100, 2.0


@dataclass(frozen=True, slots=True)
class ClusterLeftovers:
    """The leftovers of one cluster; for "", of all clusters of the environment."""

    calls: Calls
    marks: Marks
    cluster: str
    pause: Callable[[float], Awaitable[None]] = asyncio.sleep

    async def balancers(self) -> list[Any]:
        """The SDK's objects; a user who may not list load balancers has not created any."""
        try:
            listed = await self.calls.query(lambda cloud: list(cloud.load_balancer.load_balancers()))
        except Forbidden:
            return []
        return [balancer for balancer in listed if self._is_described(balancer)]

    async def remove_balancers(self, report: Report) -> None:
        """Remove load balancers, whose ports keep the network from being removed, and their floating addresses.

        Raises:
            Transient: Octavia has not finished.
        """
        await self._release_addresses(report)
        for _ in range(_MAX_POLLS):
            if not (remaining := await self.balancers()):
                return
            # Octavia refuses to change a load balancer while it is working on it.
            for balancer in (
                candidate for candidate in remaining if not candidate.provisioning_status.startswith("PENDING")
            ):
                report(f"removing load balancer {balancer.name}")
                await self.calls.execute(partial(_delete, balancer=balancer))
            await self.pause(_POLL_INTERVAL)
        raise Transient(f"still there: load balancer {', '.join(balancer.name for balancer in remaining)}")

    async def _release_addresses(self, report: Report) -> None:
        """Release the addresses that were created for the cluster, and are still on one of its load balancers.

        One that a Service kept, or that another cluster took over, still names the first cluster in its description
        (cloud-provider-openstack, pkg/openstack/loadbalancer.go, `updateFloatingIP`).
        """
        ports = {balancer.vip_port_id for balancer in await self.balancers() if balancer.vip_port_id}
        addresses = list(filter(self._is_described, await self.calls.query(lambda cloud: list(cloud.network.ips()))))
        for address in (address for address in addresses if address.port_id in ports):
            await self.calls.execute(partial(_release, address=address))
            report(f"floating address {address.floating_ip_address} released")
        if unattached := ", ".join(
            address.floating_ip_address for address in addresses if address.port_id not in ports
        ):
            text = "floating addresses that are on none of the cluster's load balancers are kept"
            report(f"{text}, release those that nothing needs: {unattached}", "warning")

    async def report_volumes(self, report: Report) -> None:
        """Report the volumes of claims, which may have the only copy of their data."""
        try:
            volumes = await list_volumes(self.calls)
        except Trouble as trouble:
            report(f"the volumes of claims are kept, and could not be listed: {trouble}", "warning")
            return
        if names := [
            volume.name or volume.id
            for volume in volumes
            if self._is_named((volume.metadata or {}).get(_VOLUME_KEY, ""))
        ]:
            report(
                f"the volumes of claims are kept, delete them when you no longer need them: {', '.join(names)}",
                "warning",
            )

    def _is_described(self, resource: Any) -> bool:
        match = _DESCRIPTION.fullmatch(resource.description or "")
        return match is not None and self._is_named(match[1])

    def _is_named(self, name: str) -> bool:
        cluster = self.marks.cluster_of(name)
        return cluster is not None and self.cluster in ("", cluster)


def _release(cloud: Any, address: Any) -> None:
    cloud.network.delete_ip(address)


def _delete(cloud: Any, balancer: Any) -> None:
    cloud.load_balancer.delete_load_balancer(balancer, cascade=True)
