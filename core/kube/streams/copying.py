"""Copies files and directories to and from containers with tar over an exec stream, like `kubectl cp`."""

from __future__ import annotations

import asyncio
import io
import posixpath
import tempfile
from collections.abc import AsyncGenerator, Iterator
from contextlib import aclosing
from pathlib import Path
from typing import IO

from core.api.objects import Target
from core.kube.client import paths
from core.kube.client.api import Cluster
from core.kube.client.errors import decode_status
from core.kube.streams.containers import container_of
from core.kube.streams.exec import ERROR, STDERR, STDOUT, V5, exit_status, send_input
from core.kube.streams.terminal import NO_PROGRAM
from core.support.errors import Refusal, Trouble
from core.support.scratch import scratch_directory
from core.support.tar import tarfile

_CHUNK = 64 * 1024
_SPOOL = 8 * 1024 * 1024


async def copy_to(cluster: Cluster, target: Target, local: Path, remote: str) -> int:
    """Copy a file or directory to `remote` in a container; returns the size of the archive in bytes.

    Raises:
        Refusal: `local` does not exist. Trouble: the container has no tar, or tar fails.
    """
    if not local.exists():
        raise Refusal(f"{local} does not exist on this computer")
    folder, name = posixpath.split(remote.rstrip("/"))
    with tempfile.SpooledTemporaryFile(max_size=_SPOOL) as spool:
        await asyncio.to_thread(_pack, local, name, spool)
        size = spool.tell()
        spool.seek(0)
        command = ["tar", "-xmf", "-", "-C", folder or "."]
        async with aclosing(_run(cluster, target, command, _pieces(spool))) as output:
            async for _ in output:
                # tar has no output when it unpacks.
                pass
    return size


async def copy_from(cluster: Cluster, target: Target, remote: str, local: Path) -> int:
    """Copy a file or directory from a container to `local`; returns the size of the archive in bytes.

    Raises:
        Refusal: `local` already exists. Trouble: the container has no tar, or `remote` does not exist.
    """
    if local.exists():
        raise Refusal(f"{local} already exists", fix="choose another path")
    folder, name = posixpath.split(remote.rstrip("/"))
    with tempfile.SpooledTemporaryFile(max_size=_SPOOL) as spool:
        command = ["tar", "-cf", "-", "-C", folder or ".", "--", name]
        async with aclosing(_run(cluster, target, command, None)) as output:
            async for chunk in output:
                await asyncio.to_thread(spool.write, chunk)
        size = spool.tell()
        spool.seek(0)
        await asyncio.to_thread(_unpack, spool, name, local)
    return size


def _pack(local: Path, name: str, spool: IO[bytes]) -> None:
    with tarfile.open(fileobj=spool, mode="w|") as archive:
        archive.add(local, arcname=name)


def _unpack(spool: IO[bytes], name: str, local: Path) -> None:
    """Unpack the archive next to `local`, then move it there; names outside of the directory are refused."""
    with scratch_directory(local.parent) as folder:
        try:
            with tarfile.open(fileobj=spool, mode="r|") as archive:
                archive.extractall(folder, filter="data")
        except (tarfile.TarError, OSError) as error:
            raise Trouble(f"the archive from the container cannot be unpacked: {error}") from None
        unpacked = folder / name
        if not unpacked.exists():
            raise Trouble(f"the archive from the container does not contain {name}")
        unpacked.rename(local)


def _pieces(spool: IO[bytes]) -> Iterator[bytes]:
    while chunk := spool.read(_CHUNK):
        yield chunk


async def _run(
    cluster: Cluster, target: Target, command: list[str], pieces: Iterator[bytes] | None
) -> AsyncGenerator[bytes, None]:
    """Run a command with the pieces as its input, and yield its output.

    Raises:
        Trouble: it failed, with its error output.
    """
    where = cluster.name
    query = [("command", word) for word in command] + [("stdout", "true"), ("stderr", "true")]
    query += [("stdin", "true")] if pieces is not None else []
    query += [("container", await container_of(cluster, target))]
    stderr, final_status = io.BytesIO(), b""
    path = paths.pod(target.namespace, target.name, "exec")
    async with cluster.socket(path, query, [V5]) as socket:
        sending = asyncio.create_task(send_input(socket, pieces)) if pieces is not None else None
        try:
            async for message in socket:
                frame = message.data
                if not isinstance(frame, bytes) or not frame:
                    continue
                if frame[0] == STDOUT and len(frame) > 1:
                    yield frame[1:]
                elif frame[0] == STDERR:
                    stderr.write(frame[1:])
                elif frame[0] == ERROR:
                    final_status = frame[1:]
        finally:
            if sending is not None:
                sending.cancel()
                await asyncio.gather(sending, return_exceptions=True)
    if not final_status:
        raise Trouble("the connection to the container was lost while copying", where=where)
    if status := _status(final_status, where):
        reason = stderr.getvalue().decode(errors="replace").strip()
        raise Trouble(f"tar in the container failed with exit code {status}: {reason}", where=where)


def _status(result: bytes, where: str) -> int:
    try:
        return exit_status(decode_status(result), where)
    except Trouble as trouble:
        if NO_PROGRAM not in trouble.what:
            raise
        raise Trouble("the container has no tar, which copying needs", where=where) from trouble
