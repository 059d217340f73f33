"""Real machines that the product did not make for the environment that uses them."""

from __future__ import annotations

import asyncio
import signal
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path

from core.engine.step import Level
from core.environment.access.ssh_keys import host_key, login_key
from core.machines.ssh.access import Access
from core.machines.ssh.connection import Connection
from core.providers.base import MachineSpec
from core.providers.nspawn.machine import current_processes, halt
from core.providers.nspawn.processes import send_signal
from core.providers.nspawn.provider import NspawnCloud
from tests.mirror import store

Entry = dict[str, object]
"""A machine as an inventory lists it."""


@contextmanager
def machines(
    owner: str,
    home: Path,
    subnet: str,
    names: Sequence[str],
    memory: str | None = None,
    *,
    bridge: str | None = None,
    image: Path | None = None,
) -> Iterator[dict[str, Entry]]:
    """Machines that are entered as root with a key of `home`; they go at the end."""
    root, cache = str(image) if image else None, store.cache() / "product"
    cloud = NspawnCloud(owner, home, subnet, image=root, memory=memory, bridge=bridge, cache=cache)
    keys = home / "keys"

    async def make() -> dict[str, Entry]:
        entries = {}
        for name in names:
            public, login = host_key(keys, name), login_key(keys)
            machine = await cloud.create(MachineSpec(owner, "-", "worker", name, keys / "hosts" / name, login), _say)
            address, key = str(machine.address), str(keys / "login")
            await _answers(Access(name, address, 22, "root", public, keys / "login"))
            entries[name] = Entry(name=name, address=address, key_file=key, host_key=public)
        return entries

    try:
        yield asyncio.run(make())
    finally:
        asyncio.run(cloud.remove_all(_say))


def cut_power(owner: str, home: Path, subnet: str, name: str) -> None:
    """Kill everything that runs on a machine at once; its disk stays."""
    place = NspawnCloud(owner, home, subnet)._paths(name)

    async def cut() -> None:
        running = await current_processes(place)
        send_signal((*running.supervisors, *running.containers), signal.SIGKILL)
        await halt(place, 0)

    asyncio.run(cut())


def power_on(owner: str, home: Path, subnet: str, name: str, memory: str) -> None:
    """Start one of the `machines` again, with a limit such as "2G"."""
    cloud, keys = NspawnCloud(owner, home, subnet, memory=memory, cache=store.cache() / "product"), home / "keys"
    spec = MachineSpec(owner, "-", "worker", name, keys / "hosts" / name, login_key(keys))
    address = str(asyncio.run(cloud.create(spec, _say)).address)
    asyncio.run(_answers(Access(name, address, 22, "root", host_key(keys, name), keys / "login")))


async def _answers(access: Access) -> None:
    """A machine runs before its SSH server does."""
    connection = Connection(access)
    try:
        await connection.wait(60)
    finally:
        await connection.close()


def _say(text: str, level: Level = "info") -> None:
    print(level, text)
