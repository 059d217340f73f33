"""The way from a new machine to the nodes that a document has already; there is no login to those."""

from __future__ import annotations

import asyncio
import socket
from collections.abc import Mapping, Sequence
from contextlib import suppress

from core.machines.ssh.access import Access
from core.machines.ssh.config import resolve_login
from core.machines.ssh.connection import Connection
from core.machines.ssh.host_keys import presented_key
from core.machines.ssh.library import asyncssh
from core.model.schema.providers import InventoryMachine
from core.support.errors import Trouble

_TIMEOUT = 8.0
_TRIED_NODES = 3


async def resolve(host: str) -> str:
    """A host's IPv4 address, or "": perhaps only a jump host knows the name."""
    with suppress(OSError):
        return str((await asyncio.get_running_loop().getaddrinfo(host, None, family=socket.AF_INET))[0][4][0])
    return ""


async def declared_nodes(declared: Sequence[InventoryMachine]) -> dict[str, InventoryMachine]:
    """The machines that may be nodes, by their addresses in the cluster."""
    machines = [machine for machine in declared if not machine.roles or set(machine.roles) - {"jump", "docker-host"}]
    nodes = {node.node_address or await resolve(resolve_login(node).address): node for node in machines}
    return {address: node for address, node in nodes.items() if address}


async def finds_a_node(connection: Connection, nodes: Mapping[str, InventoryMachine]) -> bool:
    """Whether a machine finds the pinned key of one of the first nodes; a router may forward another port to 22."""
    for address, node in list(nodes.items())[:_TRIED_NODES]:
        for port in dict.fromkeys((resolve_login(node).port, 22)):
            if await finds(connection, address, port, asyncssh.import_public_key(node.host_key)):
                return True
    return False


async def finds(connection: Connection, address: str, port: int, key: asyncssh.SSHKey) -> bool:
    """Whether a machine finds this host key at an address."""
    try:
        local = await connection.forward_port(address, port)
        return await presented_key(Access(address, "127.0.0.1", local, "", "", None), [key], _TIMEOUT) == key
    except Trouble:
        return False
