"""Runs as root on a Docker host, beside an SSH connection of another user, and leads that to the engine's socket.

sshd opens forwarded sockets with the rights of whoever logged in, and Docker's own is root's. This one is for a single
process: the sshd of the very connection that started it. Nobody else gains anything, whatever rights sudo gave and
however long the connection lasts.
"""

from __future__ import annotations

import asyncio
import contextlib
import os
import signal
import socket
import struct
from pathlib import Path

_CHUNK = 64 * 1024


def sshd_above(pid: int) -> int:
    """The sshd process that a process descends from: it is what opens the connection's forwarded sockets.

    OpenSSH calls it `sshd`, from 9.8 on `sshd-session`.
    """
    while pid > 1:
        name, _, rest = Path(f"/proc/{pid}/stat").read_text(encoding="utf-8").partition("(")[2].rpartition(") ")
        if name.startswith("sshd"):
            return pid
        pid = int(rest.split()[1])
    raise SystemExit("the command was not started by sshd")


def caller(writer: asyncio.StreamWriter) -> int:
    """The process at the other end of a socket (SO_PEERCRED in unix(7))."""
    connection: socket.socket = writer.get_extra_info("socket")
    credentials = connection.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, struct.calcsize("3i"))
    return int(struct.unpack("3i", credentials)[0])


async def pass_on(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    """Hand on everything that comes, and the end of it."""
    while data := await reader.read(_CHUNK):
        writer.write(data)
        await writer.drain()
    writer.write_eof()


async def serve(path: Path, engine: str, allowed: int) -> None:
    """Lead from one socket to the other until the process is told to end."""

    async def connected(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        # Either side may go away at any time; then there is nobody to tell.
        with contextlib.suppress(OSError), contextlib.closing(writer):
            if caller(writer) == allowed:
                inner_reader, inner = await asyncio.open_unix_connection(engine)
                with contextlib.closing(inner):
                    await asyncio.gather(pass_on(reader, inner), pass_on(inner_reader, writer))

    ended = asyncio.Event()
    asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, ended.set)
    path.unlink(missing_ok=True)
    await asyncio.start_unix_server(connected, path)
    os.chown(path, int(os.environ["SUDO_UID"]), -1)
    path.chmod(0o600)
    print(path, flush=True)
    await ended.wait()
    path.unlink(missing_ok=True)


def main(engine: str) -> None:
    sshd = sshd_above(os.getpid())
    asyncio.run(serve(Path(f"/run/gondolier-docker-{sshd}.sock"), engine, sshd))
