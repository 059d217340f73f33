"""Network namespaces on Neutron's ports, and what they can reach."""

from __future__ import annotations

import errno
import socket
import subprocess
from collections.abc import Collection, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from tests.cloud.host import HOST, NAMESPACE, Cloud
from tests.cloud.namespaces import inside, namespace
from tests.kubernetes.probes import eventually


def plug(cloud: Cloud, port: Any, target: Path) -> None:
    """Give a namespace the port as `host0`, with what DHCP would offer.

    The agent puts any link with the port's name behind the port's rules. It creates the bridge, but leaves it to Nova
    to connect a server (`_add_tap_interface` in Neutron's linuxbridge_neutron_agent.py).
    """
    (fixed,), tap, neutron = port.fixed_ips, f"tap{port.id[:11]}", cloud.admin.network
    subnet, mtu = neutron.get_subnet(fixed["subnet_id"]), neutron.get_network(port.network_id).mtu
    peer = f"name host0 address {port.mac_address} mtu {mtu} netns {target}"
    ip(cloud.network, f"link add {tap} up mtu {mtu} type veth peer {peer}")
    eventually(lambda: neutron.get_port(port.id).status == "ACTIVE", "the port is active", 180)
    ip(cloud.network, f"link set {tap} master brq{port.network_id[:11]}")
    address = f"{fixed['ip_address']}/{subnet.cidr.partition('/')[2]}"
    ip(target, "link set host0 up", f"address add {address} dev host0", f"route add default via {subnet.gateway_ip}")


def ip(target: Path, *commands: str) -> None:
    with inside(target):
        subprocess.run(["ip", "-batch", "-"], input="\n".join(commands), text=True, check=True)


@contextmanager
def neighbour(cloud: Cloud, network_id: str) -> Iterator[Path]:
    """The namespace of another machine of the tenant, in the project's default security group."""
    port = cloud.tenant.network.create_port(network_id=network_id)
    try:
        with namespace(f"{NAMESPACE}-neighbour") as file:
            plug(cloud, cloud.admin.network.update_port(port, binding_host_id=HOST, device_owner="compute:nova"), file)
            yield file
    finally:
        cloud.tenant.network.delete_port(port)


def reachable(address: str, ports: Collection[int], source: str = "") -> set[int]:
    """The TCP ports that accept or refuse a connection; a security group drops it without an answer."""

    def answers(port: int) -> bool:
        with socket.socket() as stream:
            stream.bind((source, 0))
            stream.settimeout(5)
            return stream.connect_ex((address, port)) in (0, errno.ECONNREFUSED)

    with ThreadPoolExecutor(len(ports)) as pool:
        return {port for port, passes in zip(ports, pool.map(answers, ports), strict=True) if passes}


def echoes(address: str, port: int, source: str = "") -> bool:
    """Whether a datagram comes back."""
    with socket.socket(type=socket.SOCK_DGRAM) as client:
        client.bind((source, 0))
        client.settimeout(5)
        client.sendto(b"echo", (address, port))
        try:
            return client.recv(16) == b"echo"
        except TimeoutError:
            return False


def listening(sockets: str) -> set[int]:
    """The ports in the output of `ss -Hltn`, and some on which nothing listens."""
    return {int(line.split()[3].rpartition(":")[2]) for line in sockets.splitlines()} | {
        23,
        443,
        2375,
        6443,
        10271,
        32767,
    }
