"""A real sshd on 127.0.0.1 for one test."""

from __future__ import annotations

import getpass
import os
import signal
import socket
import subprocess
from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path

import asyncssh

from core.machines.ssh.access import Access
from tests.ports import free_port
from tests.unit.machines.temporary_user import NAME, TemporaryUser

SSHD = Path("/usr/sbin/sshd")


@dataclass
class Sshd:
    """An sshd with keys of its own. `environment` is what commands see; `port` stays over stop and start.

    With a `temporary_user` it knows one user more, who is the one to log in.
    """

    folder: Path
    environment: Mapping[str, str] = field(default_factory=dict)
    temporary_user: TemporaryUser | None = None
    port: int = 0
    process: subprocess.Popen[bytes] | None = None

    def start(self) -> None:
        """Start it and wait until it listens."""
        if not self.port:
            self._prepare()
        command = [str(SSHD), "-f", f"{self.folder}/sshd_config", "-D", "-E", f"{self.folder}/sshd.log"]
        before = self.temporary_user.command(self.folder) if self.temporary_user else []
        self.process = subprocess.Popen([*before, *command], stdin=subprocess.DEVNULL)
        while self.process.poll() is None:
            if self._answers():
                return
        raise RuntimeError((self.folder / "sshd.log").read_text())

    def stop(self) -> None:
        """Stop it and all its connections, and wait until its port is free."""
        if self.process is None or self.process.poll() is not None:
            return
        # Suspended, so that it starts no child after its children were listed.
        self.process.send_signal(signal.SIGSTOP)
        children = Path(f"/proc/{self.process.pid}/task/{self.process.pid}/children").read_text().split()
        for pid in (*map(int, children), self.process.pid):
            os.kill(pid, signal.SIGKILL)
        self.process.wait()
        self.process = None
        while self._answers():
            pass

    def _answers(self) -> bool:
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", self.port)) == 0

    def access(self, name: str = "m1", jump: Access | None = None) -> Access:
        """The connection details."""
        public = (self.folder / "host.pub").read_text()
        user = NAME if self.temporary_user else getpass.getuser()
        return Access(name, "127.0.0.1", self.port, user, public, self.folder / "login", jump)

    def _prepare(self) -> None:
        Path("/run/sshd").mkdir(exist_ok=True)
        for name in ("host", "login"):
            key = asyncssh.generate_private_key("ssh-ed25519")
            key.write_private_key(self.folder / name)
            key.write_public_key(self.folder / f"{name}.pub")
            (self.folder / name).chmod(0o600)
        (self.folder / "authorized_keys").write_bytes((self.folder / "login.pub").read_bytes())
        self.port = free_port()
        (self.folder / "sshd_config").write_text(self._configuration())

    def _configuration(self) -> str:
        # A nested shell does not read ~/.bashrc, which does not belong to the tests and may be slow.
        environment = {"SHLVL": "2", **self.environment}
        variables = " ".join(f'"{name}={value}"' for name, value in environment.items())
        lines = [
            f"ListenAddress 127.0.0.1:{self.port}",
            f"HostKey {self.folder}/host",
            f"AuthorizedKeysFile {self.folder}/authorized_keys %h/authorized_keys",
            "PidFile none",
            "UsePAM no",
            "StrictModes no",
            "PermitRootLogin yes",
            "PasswordAuthentication no",
            f"SetEnv {variables}",
        ]
        return "\n".join(lines) + "\n"
