"""Records the answers of real etcd members: `python -m tests.simulator.etcd.record FOLDER_OF_ETCD_AND_ETCDCTL`.

They run as this user on addresses of the loopback, set up as the product does it.
"""

from __future__ import annotations

import asyncio
import json
import os
import sys
import tempfile
from asyncio.subprocess import DEVNULL, PIPE, Process
from importlib.resources import files
from pathlib import Path

from core.cluster.daemons.etcd import initial_file
from core.cluster.spec.certificates import ETCD_MEMBER, ETCD_NETWORK, ETCD_OPERATOR
from core.cluster.spec.pki import Leaf, Pki
from core.support.programs import Completed
from tests.simulator.etcd.recorded_commands import ADDRESSES, FOUNDERS, played

RECORDED = Path(__file__).with_name("recorded.json")
_IN_TOUCH = 6.0
"""Seconds after which etcd's strict check considers a member healthy, plus one."""


class RealMembers:
    """Real etcd processes; `programs` is the directory of the programs, all other files are in `folder`."""

    def __init__(self, programs: Path, folder: Path) -> None:
        self._programs, self._folder = programs, folder
        self._running: dict[str, Process] = {}
        pki = Pki(folder)
        pki.make_authority("ca", "etcd-ca")
        names = (*ADDRESSES.values(), "127.0.0.1", ETCD_MEMBER)
        pki.issue(Leaf("server", "ca", "server", uses=("server", "client"), names=names))
        pki.issue(Leaf("operator", "ca", ETCD_OPERATOR))
        pki.issue(Leaf("etcd-client", "ca", ETCD_NETWORK))
        (folder / "etcd-ca.crt").write_bytes(pki.authority("ca"))

    async def run(self, command: str) -> Completed:
        for place in ("/etc/etcd/pki", "/etc/kubernetes/network"):
            command = command.replace(place, str(self._folder))
        command = command.replace("/usr/local/bin", str(self._programs))
        process = await asyncio.create_subprocess_shell(command, stdout=PIPE, stderr=PIPE)
        stdout, stderr = await process.communicate()
        return Completed(process.returncode or 0, stdout.decode(), stderr.decode())

    async def start(self, name: str) -> None:
        await self.begin(name, existing=True)
        await asyncio.sleep(_IN_TOUCH)

    async def begin(self, name: str, *, existing: bool) -> None:
        """Start a process without waiting for it."""
        roster = {member: f"https://{ADDRESSES[member]}:2380" for member in dict.fromkeys((*FOUNDERS, name))}
        initial = initial_file(roster, existing=existing, token="lab-alpha").content.decode()
        lines = (self._settings(name) + initial).splitlines()
        environ = os.environ | dict(line.split("=", 1) for line in lines if "=" in line)
        program = self._programs / "etcd"
        self._running[name] = await asyncio.create_subprocess_exec(program, env=environ, stdout=DEVNULL, stderr=DEVNULL)

    def _settings(self, name: str) -> str:
        text = files("core.cluster").joinpath("templates/etcd.env.j2").read_text()
        replacements = {
            "{{ node.name }}": name,
            "{{ node.address }}": ADDRESSES[name],
            "{{ member_name }}": ETCD_MEMBER,
            "/var/lib/etcd/data": f"{self._folder}/{name}",
            "/etc/etcd/pki": str(self._folder),
            # On one machine, only one member could use this.
            ",https://127.0.0.1:2379": "",
        }
        for mark, value in replacements.items():
            text = text.replace(mark, value)
        return text

    async def stop(self, name: str) -> None:
        process = self._running.pop(name)
        if process.returncode is None:
            process.terminate()
        await process.wait()

    async def close(self) -> None:
        """Stop all processes."""
        for name in list(self._running):
            await self.stop(name)


async def main(programs: Path) -> None:
    """Write the answers to a file next to this one."""
    with tempfile.TemporaryDirectory() as folder:
        members = RealMembers(programs, Path(folder))
        try:
            for name in FOUNDERS:
                await members.begin(name, existing=False)
            await asyncio.sleep(2 * _IN_TOUCH)
            answers = await played(members)
        finally:
            await members.close()
    RECORDED.write_text("[\n" + ",\n".join(json.dumps(answer) for answer in answers) + "\n]\n")


if __name__ == "__main__":
    asyncio.run(main(Path(sys.argv[1])))
