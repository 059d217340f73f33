"""Stands in for the hypervisor where a test needs several servers: each is an nspawn machine on its Neutron port."""

from __future__ import annotations

import asyncio
import base64
import subprocess
import threading
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import yaml

from core.providers.nspawn.provider import NspawnCloud
from tests.cloud.host import NAMESPACE, Cloud
from tests.cloud.namespaces import inside, namespace
from tests.cloud.ports import ip, plug
from tests.cloud.system import SERVER
from tests.openstack.hook import machine_spec, say

SUBNET = "10.76.0.0/24"
"""The provider's default."""


class Containers:
    """Starts a machine for each active server. Their provider's own bridge stays unused, in the namespace `unused`."""

    def __init__(self, cloud: Cloud, unused: Path, first_boot: str) -> None:
        self._cloud, self._unused, self._first_boot = cloud, unused, first_boot
        self._provider = NspawnCloud("servers", cloud.folder, SUBNET, image=str(SERVER.root))
        self._started: set[str] = set()

    def network(self, name: str) -> Path:
        """A machine's network namespace."""
        return self._provider._paths(name).network

    def follow(self, ended: threading.Event) -> None:
        """Start machines until the event, then remove them."""
        try:
            while not ended.wait(3):
                for server in self._cloud.admin.compute.servers(details=False, all_projects=True, status="ACTIVE"):
                    if server.id not in self._started:
                        self._start(self._cloud.admin.compute.get_server(server.id))
                        self._started.add(server.id)
        finally:
            with inside(self._unused):
                asyncio.run(self._provider.remove_all(say))

    def _start(self, server: Any) -> None:
        (port,) = self._cloud.admin.network.ports(device_id=server.id)
        (dhcp,) = self._cloud.admin.network.ports(network_id=port.network_id, device_owner="network:dhcp")
        spec = machine_spec(
            "servers",
            yaml.safe_load(base64.b64decode(server.user_data)),
            port.fixed_ips[0]["ip_address"],
            self._cloud.folder,
        )
        with inside(self._unused):
            asyncio.run(self._provider.create(spec, say))
        script = f"echo nameserver {dhcp.fixed_ips[0]['ip_address']} >/etc/resolv.conf; {self._first_boot}"
        subprocess.run(["chroot", self._provider._paths(spec.name).root, "sh", "-ec", script], check=True)
        ip(self.network(spec.name), "link delete host0")
        plug(self._cloud, port, self.network(spec.name))


@contextmanager
def containers(cloud: Cloud, first_boot: str) -> Iterator[Containers]:
    """Servers become machines while the block lasts; each runs the script before it can be reached."""
    ended = threading.Event()
    with namespace(f"{NAMESPACE}-unused") as unused, ThreadPoolExecutor(1) as thread:
        hypervisor = Containers(cloud, unused, first_boot)
        following = thread.submit(hypervisor.follow, ended)
        try:
            yield hypervisor
        finally:
            ended.set()
            following.result()
