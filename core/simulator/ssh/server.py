"""A machine's SSH server on its own address, with its logins and forwarded connections."""

from __future__ import annotations

import asyncio
import contextlib
import time
from collections.abc import Awaitable, Callable
from typing import TYPE_CHECKING, Any

import asyncssh

from core.simulator.addresses import SSH_PORT, host_of, port_of
from core.simulator.ssh.sessions import serve
from core.support.listeners import open_listener

if TYPE_CHECKING:
    from core.simulator.machine.machine import Machine

_ALGORITHMS: dict[str, list[str]] = {
    "kex_algs": ["curve25519-sha256", "ecdh-sha2-nistp256"],
    "encryption_algs": ["aes128-gcm@openssh.com", "aes256-gcm@openssh.com", "aes128-ctr"],
    "compression_algs": ["none"],
}
"""The cheapest algorithms that every client supports, because dozens of machines share a processor."""


class SshServer:
    """Listens while the machine is on and no fault prevents it. `reconcile` applies a change of either."""

    def __init__(self, machine: Machine) -> None:
        self.machine = machine
        self.connections: set[asyncssh.SSHServerConnection] = set()
        self._key = asyncssh.import_private_key(machine.record.spec.host_key)
        self._login = asyncssh.import_public_key(machine.record.spec.login_key).public_data
        self._acceptor: asyncssh.SSHAcceptor | None = None
        self._used_key: asyncssh.SSHKey | None = None
        self._timer: asyncio.TimerHandle | None = None
        self._lock = asyncio.Lock()

    async def reconcile(self) -> None:
        """Start or stop listening, or change the host key, according to the machine's power and faults."""
        async with self._lock:
            desired = self._desired_key()
            if desired is self._used_key:
                return
            await self._stop_listening()
            if desired is not None:
                await self._listen(desired)

    async def close(self) -> None:
        """Stop listening and abort every connection."""
        if self._timer is not None:
            self._timer.cancel()
            self._timer = None
        async with self._lock:
            await self._stop_listening()

    def accepts_key(self, key: asyncssh.SSHKey) -> bool:
        """Whether a login key is the one from the machine's specification."""
        return key.public_data == self._login

    def _desired_key(self) -> asyncssh.SSHKey | None:
        faults, machine = self.machine.world.faults, self.machine
        refused, wrong = faults.active("connection-refused", machine), faults.active("wrong-host-key", machine)
        ends = [fault.until for fault in (refused, wrong) if fault and fault.until is not None]
        if ends:
            # The end of a fault's duration is not reported.
            self._schedule_reconcile(min(ends))
        if not machine.powered or refused:
            return None
        if wrong:
            if self._used_key not in (None, self._key):
                return self._used_key
            return asyncssh.generate_private_key("ssh-ed25519")
        return self._key

    def _schedule_reconcile(self, moment: float) -> None:
        if self._timer is not None:
            self._timer.cancel()
        delay = max(0.0, moment - time.time()) + 0.01
        self._timer = asyncio.get_running_loop().call_later(delay, self._reconcile_soon)

    def _reconcile_soon(self) -> None:
        self.machine.world.spawn(self.reconcile(), "a fault ended")

    async def _listen(self, key: asyncssh.SSHKey) -> None:
        opening = asyncssh.listen(
            host_of(self.machine.address),
            port_of(self.machine.address, SSH_PORT),
            server_factory=lambda: _Session(self),
            server_host_keys=[key],
            process_factory=lambda process: serve(self.machine, process),
            encoding=None,
            allow_scp=False,
            agent_forwarding=False,
            login_timeout=20,
            line_editor=False,
            **_ALGORITHMS,
        )
        self._acceptor, self._used_key = await open_listener(opening), key

    async def _stop_listening(self) -> None:
        acceptor, self._acceptor, self._used_key = self._acceptor, None, None
        if acceptor is not None:
            acceptor.close()
            await acceptor.wait_closed()
        for connection in list(self.connections):
            connection.abort()


class _Session(asyncssh.SSHServer):
    """A connection: accepts root and the machine's users with the right key, commands and port forwarding."""

    def __init__(self, server: SshServer) -> None:
        self._server = server
        self._user = ""
        self._connection: asyncssh.SSHServerConnection | None = None

    def connection_made(self, conn: asyncssh.SSHServerConnection) -> None:
        self._connection = conn
        self._server.connections.add(conn)
        self._server.machine.world.usage.opened()

    def connection_lost(self, exc: Exception | None) -> None:
        if self._connection is not None:
            self._server.connections.discard(self._connection)
            self._server.machine.world.usage.closed()

    def begin_auth(self, username: str) -> bool:
        self._user = username
        return True

    def public_key_auth_supported(self) -> bool:
        return True

    def validate_public_key(self, username: str, key: asyncssh.SSHKey) -> bool:
        user_exists = username == "root" or self._server.machine.files.exists(f"/home/{username}")
        return user_exists and self._server.accepts_key(key)

    def connection_requested(self, dest_host: str, dest_port: int, orig_host: str, orig_port: int) -> Any:
        """Forward a connection to an address that the machine can reach."""
        machine = self._server.machine
        handler = machine.world.route(machine, dest_host, dest_port)
        if handler is not None:
            return _closing(handler)
        if machine.world.machine_at(dest_host) is not None or dest_host in ("127.0.0.1", "localhost"):
            # Some programs, such as the API server, listen on a real socket.
            real = machine.address if dest_host in ("127.0.0.1", "localhost") else dest_host
            return self._forwarded(host_of(real), dest_port)
        raise asyncssh.ChannelOpenError(asyncssh.OPEN_CONNECT_FAILED, "Connection refused")

    def unix_connection_requested(self, dest_path: str) -> Any:
        """Forward a connection to a unix socket on the machine, with the permissions of the logged-in user.

        The process that opens it has dropped root's permissions (`connect_to_helper` in OpenSSH's channels.c, run after
        `privsep_postauth` in sshd.c).
        """
        machine, path = self._server.machine, dest_path.replace("/var/run/", "/run/")
        real, entry = machine.ports.sockets.get(path), machine.files.entry(path)
        if real is None or self._connection is None:
            raise asyncssh.ChannelOpenError(asyncssh.OPEN_CONNECT_FAILED, "No such file or directory")
        if self._user != "root" and (entry is None or entry.owner != self._user):
            raise asyncssh.ChannelOpenError(asyncssh.OPEN_CONNECT_FAILED, "Permission denied")
        return self._connection.forward_unix_connection(str(real))

    def _forwarded(self, host: str, port: int) -> Any:
        if self._connection is None:
            return False
        return self._connection.forward_connection(host, port)


def _closing(handler: Callable[[Any, Any], Awaitable[None]]) -> Callable[[Any, Any], Awaitable[None]]:
    async def serve_one(reader: Any, writer: Any) -> None:
        with contextlib.suppress(ConnectionError, asyncssh.Error, asyncio.IncompleteReadError):
            await handler(reader, writer)
        writer.close()

    return serve_one
