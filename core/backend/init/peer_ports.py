"""Finds the ports that are closed between machines: each listens on its own for a moment, and the others send there."""

from __future__ import annotations

import asyncio
import shlex
from collections.abc import Iterable, Mapping, Sequence
from contextlib import AsyncExitStack, aclosing
from dataclasses import dataclass, replace
from pathlib import Path

from core.backend.init.encryption import Encryption
from core.machines.ssh.connection import Connection
from core.model.ports.allocation import WIREGUARD_PORT
from core.providers.traffic import AllowedTraffic, TrafficSource

_PROGRAM = Path(__file__).with_suffix(".pl")
_LISTENING = "listening"


@dataclass(frozen=True, slots=True)
class Peer:
    """A future node at its `address` in the cluster, and the `traffic` that it must accept, behind NAT at `outside`."""

    connection: Connection
    address: str
    traffic: Sequence[AllowedTraffic]
    is_control_plane: bool
    outside: str = ""

    @property
    def target(self) -> str:
        return self.outside or self.address

    def under(self, encryption: Encryption) -> Peer:
        """With WireGuard, its port is the only one that the network must carry; without, it is not needed."""
        traffic = [row for row in self.traffic if (row.first == WIREGUARD_PORT) == encryption.is_on]
        return replace(self, traffic=traffic, outside=encryption.behind_nat.get(self.address, ""))

    def ports_for(self, sender: Peer) -> dict[str, str]:
        """The purpose of each port that the sender must reach, such as "2379/tcp"."""
        sources = {TrafficSource.MEMBERS, *([TrafficSource.CONTROL_PLANE] if sender.is_control_plane else [])}
        return {
            f"{port}/{row.protocol}": row.purpose
            for row in self.traffic
            if row.source in sources and row.first and row.last
            for port in range(row.first, row.last + 1)
        }


def probe_command(mode: str, address: str, targets: Iterable[str]) -> str:
    """The command for a mode of the program, which explains them."""
    program = shlex.quote(_PROGRAM.read_text(encoding="utf-8"))
    return (
        f"# Tries ports between machines.\nLC_ALL=C exec perl -e {program} \\\n{shlex.join([mode, address, *targets])}"
    )


async def closed_ports(peers: Mapping[str, Peer]) -> dict[str, dict[str, dict[str, str]]]:
    """By machine and sender, the ports that do not answer, with their purposes. A port that is in use is not tried.

    Raises:
        Trouble: a machine cannot run the program, or does not answer any more.
    """
    needed = {
        (name, sender): peers[name].ports_for(peers[sender]) for name in peers for sender in peers if sender != name
    }
    async with AsyncExitStack() as stack:
        listening = {name: await _listen(stack, name, peers) for name in peers}
        tried = {pair: [port for port in ports if port in listening[pair[0]]] for pair, ports in needed.items()}
        answers = dict(zip(peers, await asyncio.gather(*(_try(name, peers, tried) for name in peers)), strict=True))
    closed: dict[str, dict[str, dict[str, str]]] = {}
    for (name, sender), ports in tried.items():
        for port in (port for port in ports if f"{peers[name].target}:{port}" not in answers[sender]):
            closed.setdefault(name, {}).setdefault(sender, {})[port] = needed[name, sender][port]
    return closed


async def _listen(stack: AsyncExitStack, name: str, peers: Mapping[str, Peer]) -> list[str]:
    """The ports on which the machine listens until the stack is closed."""
    peer = peers[name]
    ports = {port for sender in peers.values() for port in peer.ports_for(sender)}
    command = probe_command("listen", peer.address, sorted(ports))
    async for line in await stack.enter_async_context(aclosing(peer.connection.stream(command))):
        if line.startswith(_LISTENING):
            return line.split()[1:]
    return []


async def _try(sender: str, peers: Mapping[str, Peer], tried: Mapping[tuple[str, str], Sequence[str]]) -> list[str]:
    targets = (f"{peers[name].target}:{port}" for name in peers for port in tried.get((name, sender), ()))
    return (await peers[sender].connection.run(probe_command("try", peers[sender].address, targets))).stdout.split()
