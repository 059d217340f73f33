"""Changes the servers of a running HAProxy through its socket, without a reload.

Source: HAProxy 2.6's management guide, "add server", "del server", "show servers state". An HAProxy that lacks these
commands does not reach the wanted state, and is reloaded instead.
"""

from __future__ import annotations

import socket
from collections.abc import Iterator, Sequence

from core.agent.gateway.decisions import Publication
from core.agent.gateway.rendering import CHECKS, PROXY_PROTOCOLS, description_of, server_name
from core.agent.gateway.settings import GatewaySettings

_BATCH = 30
"""Commands in one line, which has to fit HAProxy's buffer of 16 kB."""

_FORCED_MAINTENANCE = 0x01

Servers = dict[str, int | None]
"""By "backend/server": for how many seconds it has been out of service, None if it is in service."""


def servers_of(answer: str) -> Servers:
    """Read the answer to `show servers state`."""
    rows = (line.split(" ", 10) for line in answer.partition("# be_id")[2].splitlines()[1:] if line)
    return {f"{row[1]}/{row[3]}": int(row[9]) if int(row[6]) & _FORCED_MAINTENANCE else None for row in rows}


def commands(entries: Sequence[Publication], present: Servers) -> Iterator[str]:
    """What leaves exactly the wanted servers in service: new ones first. One that leaves keeps its connections."""
    wanted = {f"{entry.label}/{server_name(target)}": (entry, target) for entry in entries for target in entry.targets}
    for name, (entry, (address, port)) in wanted.items():
        if name not in present:
            # A server that is added has nothing of `default-server`.
            yield f"add server {name} {address}:{port} {CHECKS}{PROXY_PROTOCOLS[entry.options.proxy_protocol]}"
        if present.get(name, 0) is not None:
            yield from (f"enable health {name}", f"enable server {name}")
    yield from (f"disable server {name}" for name, idle in present.items() if idle is None and name not in wanted)


class Runtime:
    """The socket of the running HAProxy; while it is `draining`, it has servers that are still to be deleted."""

    def __init__(self, settings: GatewaySettings) -> None:
        self._settings = settings
        self.draining = bool(settings.haproxy_socket)

    def runs(self, description: str) -> bool:
        """Whether HAProxy has loaded a configuration with this description."""
        return description_of(self._ask("show info")) == description

    def update(self, entries: Sequence[Publication], description: str) -> bool:
        """Put exactly these servers in service; false where that takes a reload."""
        for _ in range(3):
            answer = self._ask("show info;show servers state")
            if description_of(answer) != description:
                return False
            present = servers_of(answer)
            if not (pending := list(commands(entries, present))):
                self._delete_retired(present)
                return True
            self._send(pending)
        return False

    def _delete_retired(self, present: Servers) -> None:
        """HAProxy refuses this while a server has connections; the pause covers those that are still being made."""
        retired = {name: idle for name, idle in present.items() if idle is not None}
        self.draining = bool(retired)
        self._send([f"del server {name}" for name, idle in retired.items() if idle >= self._settings.retirement])

    def _send(self, lines: Sequence[str]) -> None:
        for start in range(0, len(lines), _BATCH):
            self._ask(";".join(lines[start : start + _BATCH]))

    def _ask(self, line: str) -> str:
        """The whole answer, which ends with an empty line; "" from an HAProxy that is away, which a reload starts."""
        try:
            with socket.socket(socket.AF_UNIX) as channel:
                channel.settimeout(10)
                channel.connect(self._settings.haproxy_socket)
                channel.sendall(f"{line}\n".encode())
                answer = b"".join(iter(lambda: channel.recv(65536), b"")).decode(errors="replace")
        except OSError:
            return ""
        return answer if answer.endswith("\n\n") else ""
