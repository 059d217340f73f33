"""The addresses by which machines know each other."""

from __future__ import annotations

import asyncio
import socket
from collections.abc import Iterable, Iterator
from functools import partial

from core.agent.common.threads import in_thread
from core.environment.context import EnvironmentContext
from core.environment.firewall.admitted import Addresses
from core.model.schema.strings import is_address
from core.support.errors import Transient

_NO_SUCH_NAME = (socket.EAI_NONAME, socket.EAI_NODATA)


class AddressBook:
    """Has the machines' present addresses; a name is resolved once."""

    def __init__(self, context: EnvironmentContext) -> None:
        self._context = context
        self._resolved: dict[str, list[str]] = {}

    async def of(self, component: str) -> Addresses:
        known = list(self._known())
        members = await self.resolve(address for owner, address in known if owner == component)
        return Addresses(members, await self.resolve(address for _, address in known))

    async def resolve(self, hosts: Iterable[str]) -> list[str]:
        """The addresses of these addresses and names. Raises `Transient` if the resolver fails."""
        distinct = list(dict.fromkeys(hosts))
        names = [host for host in distinct if not is_address(host) and host not in self._resolved]
        self._resolved |= zip(names, await asyncio.gather(*map(_resolve, names)), strict=True)
        return [address for host in distinct for address in self._resolved.get(host, (host,))]

    def _known(self) -> Iterator[tuple[str, str]]:
        """Also of components that leave, and of machines whose addresses this program assigns."""
        context = self._context
        for record in context.store.machines.list(context.name):
            current = context.machines.get(record.name) or record
            yield from ((record.component, address) for address in (current.address, current.floating) if address)
        for cluster in context.clusters.values():
            yield from ((cluster.name, address) for address in cluster.blueprint.addresses.values())
            machines = (machine for name, machine in cluster.machines.items() if name in cluster.blueprint.addresses)
            yield from ((cluster.name, machine.wireguard_address) for machine in machines if machine.wireguard_address)


async def _resolve(name: str) -> list[str]:
    """A name that only a jump host knows has no address."""
    try:
        records = await in_thread(partial(socket.getaddrinfo, name, None, type=socket.SOCK_STREAM))
    except socket.gaierror as error:
        if error.errno in _NO_SUCH_NAME:
            return []
        raise Transient(f"the firewall needs its address, and it cannot be resolved: {error}", where=name) from None
    return [str(record[4][0]).partition("%")[0] for record in records]
