"""The environment's bridge and the machines' links to it.

A machine's network namespace is created before it boots and survives reboots, kept by a bind mount beside its root, so
that address and route exist before the first program inside runs. Source: ip-link(8), network_namespaces(7).
"""

from __future__ import annotations

import json
import socket
from ipaddress import IPv4Network
from typing import Any

from core.providers.base import Obstacle
from core.providers.nspawn import mounts
from core.providers.nspawn.machine_paths import MachinePaths
from core.providers.nspawn.names import Names
from core.providers.nspawn.sysctls import raise_settings
from core.support.errors import Refusal
from core.support.programs import run

_INTERFACE = "host0"


def gateway(subnet: IPv4Network) -> str:
    """The bridge's address: the first host of the subnet."""
    return str(subnet.network_address + 1)


async def bridge_obstacles(bridge: str, names: Names) -> list[Obstacle]:
    """The obstacle of a foreign interface with the bridge's name; our bridge is created with a known MAC address."""
    interface = await _interface_details(bridge)
    if not interface or interface.get("address") == names.hardware_address(""):
        return []
    message = f"the interface {bridge} already exists and does not belong to environment {names.environment}"
    return [Obstacle(message, "set another `bridge` in the document, or none")]


async def ensure_bridge(bridge: str, names: Names, subnet: IPv4Network) -> None:
    """Create the bridge with its address and bring it up.

    Raises:
        Refusal: another interface has its name.
    """
    for obstacle in await bridge_obstacles(bridge, names):
        raise Refusal(obstacle.what, where="provider nspawn", fix=obstacle.fix)
    if not _exists(bridge):
        await run("ip", "link", "add", bridge, "address", names.hardware_address(""), "type", "bridge")
    await run("ip", "link", "set", bridge, "alias", names.comment, "up")
    await run("ip", "address", "replace", f"{gateway(subnet)}/{subnet.prefixlen}", "dev", bridge)
    raise_settings()


async def remove_bridge(bridge: str, names: Names) -> None:
    """Remove the bridge, if it exists and is ours."""
    if _exists(bridge) and not await bridge_obstacles(bridge, names):
        await run("ip", "link", "delete", bridge)


async def ensure_link(paths: MachinePaths, bridge: str, address: str, subnet: IPv4Network) -> None:
    """Create the machine's network namespace with address and default route, and link it to the bridge."""
    veth = paths.names.veth(paths.name)
    if not mounts.is_mounted(paths.network):
        await remove_link(paths)
        paths.network.touch()
        await run("unshare", f"--net={paths.network}", "true")
    if not _exists(veth):
        # Derived from the address, not the name, so that a reused address works despite cached neighbour entries.
        hardware = paths.names.hardware_address(address)
        peer = ("name", _INTERFACE, "address", hardware, "netns", str(paths.network))
        await run("ip", "link", "add", veth, "type", "veth", "peer", *peer)
    await attach(paths, bridge)
    await run("nsenter", f"--net={paths.network}", "ip", "-batch", "-", stdin=_namespace_commands(address, subnet))


async def attach(paths: MachinePaths, bridge: str) -> None:
    """Attach the machine's link to the bridge."""
    veth = paths.names.veth(paths.name)
    await run("ip", "link", "set", veth, "alias", _alias(paths), "master", bridge, "up")


async def remove_link(paths: MachinePaths) -> None:
    """Remove the machine's link and its network namespace."""
    veth = paths.names.veth(paths.name)
    # A link without an alias is one whose creation was interrupted.
    if _exists(veth) and (await _interface_details(veth)).get("ifalias") in (None, _alias(paths)):
        await run("ip", "link", "delete", veth)
    await mounts.unmount_beneath(paths.network)
    paths.network.unlink(missing_ok=True)


async def routed_networks() -> dict[str, IPv4Network]:
    """Networks that this host has routes to, by a description such as "10.0.0.0/8 on eth0"."""
    routes = json.loads((await run("ip", "-json", "-4", "route", "show")).stdout or "[]")
    networks: dict[str, IPv4Network] = {}
    for route in routes:
        if route["dst"] != "default":
            networks[f"{route['dst']} on {route.get('dev', 'no device')}"] = IPv4Network(route["dst"], strict=False)
    return networks


def _namespace_commands(address: str, subnet: IPv4Network) -> str:
    return (
        "link set lo up\n"
        f"address replace {address}/{subnet.prefixlen} dev {_INTERFACE}\n"
        f"link set {_INTERFACE} up\n"
        f"route replace default via {gateway(subnet)}\n"
    )


def _alias(paths: MachinePaths) -> str:
    return f"{paths.names.comment}/{paths.name}"


async def _interface_details(interface: str) -> dict[str, Any]:
    """The kernel's details of an interface, empty if it does not exist."""
    outcome = await run("ip", "-json", "link", "show", "dev", interface, check=False)
    return dict(json.loads(outcome.stdout)[0]) if not outcome.status else {}


def _exists(interface: str) -> bool:
    return any(name == interface for _, name in socket.if_nameindex())
