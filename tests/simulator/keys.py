"""The keys of test machines."""

from __future__ import annotations

from dataclasses import dataclass
from pathlib import Path
from typing import Any

import asyncssh

from core.machines.ssh.access import Access
from core.simulator.addresses import SSH_PORT
from core.simulator.machine.machine import Machine, MachineSpec


@dataclass(frozen=True)
class Keys:
    """`host` is the private host key of all machines as text, `login` the file of the private login key."""

    host: str
    host_public: str
    login: Path
    login_public: str

    @classmethod
    def make(cls, folder: Path) -> Keys:
        """Create keys, with the file of the login key in a directory."""
        host, login = (asyncssh.generate_private_key("ssh-ed25519") for _ in range(2))
        path = folder / "login"
        login.write_private_key(path)
        path.chmod(0o600)
        public = [key.export_public_key().decode().strip() for key in (host, login)]
        return cls(host.export_private_key().decode(), public[0], path, public[1])

    def spec(self, name: str, **fields: Any) -> MachineSpec:
        """The specification of a machine in environment "env" with these keys."""
        known: dict[str, Any] = {"environment": "env", "component": "kube", "role": "worker"}
        known |= {"host_key": self.host, "login_key": self.login_public, "name": name}
        return MachineSpec(**{**known, **fields})

    def access(self, machine: Machine) -> Access:
        """The endpoint of a machine with these keys."""
        return Access(machine.name, machine.address, SSH_PORT, "root", self.host_public, self.login)
