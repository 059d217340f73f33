"""Connection details of a machine."""

from __future__ import annotations

from dataclasses import dataclass, field
from pathlib import Path


@dataclass(frozen=True, slots=True)
class Access:
    """Everything needed to log in to a machine over SSH.

    `host_key` is the machine's pinned public key in OpenSSH format ("ssh-ed25519 AAAA…"). `login_key` is the private
    key file, decrypted with `passphrase`; `agent` also allows the SSH agent's keys. `jump` is the jump host. A user
    other than root must be allowed to run sudo; `sudo_password` is given to sudo if it asks for one. `ssh_config` is
    the host whose entry in ~/.ssh/config supplies what is missing here, such as the key or the jump host.
    """

    name: str
    address: str
    port: int
    user: str
    host_key: str
    login_key: Path | None
    jump: Access | None = None
    sudo_password: str | None = field(default=None, repr=False)
    passphrase: str | None = field(default=None, repr=False)
    agent: bool = False
    ssh_config: str | None = None
    sent_key: bytes | None = field(default=None, repr=False)
    """The content of `login_key`, if that file is on another computer."""
