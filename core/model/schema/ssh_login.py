"""The model of an SSH login to an existing machine."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from pydantic import Field

from core.model.base import Boolean, Declared, Path
from core.model.contradiction import Contradiction
from core.model.schema.container_port import PortNumber
from core.model.schema.host_key import HostKey
from core.model.schema.secret import ALLOWED, SecretReference
from core.model.schema.strings import FilePath, Host, Line


def root_unless_configured(fields: dict[str, Any]) -> str | None:
    """The default user; `fields` are the values of the previous fields."""
    return None if fields.get("ssh_config") else "root"


class SshLogin(Declared):
    """An SSH login with a pinned host key."""

    address: Host
    """Where SSH connects to: an IP address or a host name. Example: `192.0.2.10`."""
    ssh_config: Boolean = Field(False, description="true to use the address's entry in ~/.ssh/config")
    """Whether `address` is a host in your `~/.ssh/config`, whose entry fills the other fields."""
    port: PortNumber | None = Field(
        default_factory=lambda fields: None if fields.get("ssh_config") else 22,
        description="a whole number from 1 to 65535",
    )
    """The port of the machine's SSH server. Default: 22. Example: `2222`."""
    user: Line | None = Field(default_factory=root_unless_configured, description="the name of the user for the login")
    """The account that SSH logs in to. Default: `root`. Example: `debian`."""
    key_file: FilePath | None = Field(None, description="the path of the private key for the login")
    """Your private SSH key; required without `agent` and `ssh_config`. Example: `~/.ssh/id_ed25519`."""
    passphrase: SecretReference | None = Field(None, description=ALLOWED)
    """Where the passphrase of an encrypted key_file is read from."""
    agent: Boolean = Field(False, description="true to log in with the keys of the SSH agent")
    """Whether to log in with the keys of your SSH agent."""
    host_key: HostKey
    """The machine's public host key, as in `/etc/ssh/ssh_host_ed25519_key.pub` or as `ssh-keyscan` prints it; with
    another, the login is refused."""

    @property
    def sudo_secret(self) -> SecretReference | None:
        """The password that sudo asks the user for."""
        return None

    @property
    def jump_label(self) -> str | None:
        """The label of the machine that this one is reached through."""
        return None

    @property
    def label(self) -> str:
        """The name of the machine in messages."""
        return self.address


def login_contradictions(login: SshLogin, base_path: Path) -> Iterator[Contradiction]:
    """Find a missing login key."""
    if login.key_file is None and not (login.agent or login.ssh_config):
        allowed = "the path of the private key for the login, or `agent: true` if the SSH agent has it"
        yield Contradiction((*base_path, "key_file"), "nothing", allowed, ((*base_path, "agent"),))
    if login.key_file is None and login.passphrase is not None:
        allowed = "the path of the private key that the passphrase belongs to"
        yield Contradiction((*base_path, "key_file"), "nothing", allowed, ((*base_path, "passphrase"),))
