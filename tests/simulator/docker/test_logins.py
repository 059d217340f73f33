"""A Docker host with a login other than root."""

from __future__ import annotations

import asyncio
import dataclasses

from core.machines.ssh.connection import Connection
from core.simulator.machine.machine import Machine
from tests.simulator.docker.box import Box, box
from tests.simulator.keys import Keys

__all__ = ["box"]


async def test_applications_are_deployed_with_a_login_without_access_to_the_engine(
    box: Box, host: Machine, keys: Keys
) -> None:
    host.files.mkdir("/home/debian")
    connection = Connection(dataclasses.replace(keys.access(host), user="debian"))

    async def connect() -> Connection:
        return connection

    reader, _ = await asyncio.open_unix_connection(await connection.forward_socket("/var/run/docker.sock"))
    assert await reader.read() == b"", "the forwarded socket has the rights of the login"
    web = {"name": "site", "image": "nginx:1.29", "probe": {"kind": "tcp", "port": 80}}
    site = dataclasses.replace(box.site(web), connect=connect)
    assert "box/site/container" in await box.deploy(site)
    assert await box.deploy(site) == []
    await connection.close()
