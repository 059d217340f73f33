"""The command line of an interactive SSH session to a machine."""

from __future__ import annotations

import shlex
from pathlib import Path

from core.machines.ssh.access import Access


def ssh_command(access: Access, known_hosts: Path) -> list[str]:
    """The command line of an SSH session; writes the pinned host keys to `known_hosts`, and only these are trusted."""
    lines = [_known_hosts_line(hop) for hop in _hops(access)]
    known_hosts.parent.mkdir(parents=True, exist_ok=True, mode=0o700)
    known_hosts.write_text("".join(f"{line}\n" for line in lines), encoding="utf-8")
    return [*_ssh_arguments(access, known_hosts), _destination(access)]


def _hops(access: Access) -> list[Access]:
    """The machine and its jump hosts."""
    return [access, *(_hops(access.jump) if access.jump else [])]


def _known_hosts_line(access: Access) -> str:
    host = access.address if access.port == 22 else f"[{access.address}]:{access.port}"
    return f"{host} {access.host_key.strip()}"


def _destination(access: Access) -> str:
    return f"{access.user}@{access.ssh_config or access.address}"


def _options(access: Access, known_hosts: Path) -> list[str]:
    options = {
        "UserKnownHostsFile": str(known_hosts),
        "GlobalKnownHostsFile": "/dev/null",
        "StrictHostKeyChecking": "yes",
        "IdentitiesOnly": "yes" if access.login_key and not access.agent else "no",
        **({"IdentityFile": str(access.login_key)} if access.login_key else {}),
    }
    return [word for name, value in options.items() for word in ("-o", f"{name}={value}")]


def _ssh_arguments(access: Access, known_hosts: Path, depth: int = 0) -> list[str]:
    """The ssh command to a machine, nested in `depth` other ssh commands, each of which expands "%" once."""
    configuration = [] if access.ssh_config else ["-F", "none"]
    words = ["ssh", *configuration, *_options(access, known_hosts), "-p", str(access.port)]
    jump = access.jump
    if jump is not None:
        percent = "%" * 2**depth
        proxy = [*_ssh_arguments(jump, known_hosts, depth + 1), "-W", f"{percent}h:{percent}p", _destination(jump)]
        words += ["-o", f"ProxyCommand={shlex.join(proxy)}"]
    return words
