"""Sends a program over the uplink."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from pathlib import Path

from core.engine.metering import Meter
from core.machines.artifacts import Program
from core.machines.difference import PROGRAM_MODE
from core.machines.ssh.connection import Connection
from core.machines.ssh.file_operations import WrongChecksum, encode_upload
from core.machines.transfer.compression import compressed
from core.support.errors import Trouble

UPLOAD_TIMEOUT = 200
"""Seconds in which a machine must take more of an upload; less than a step's deadline, so that it is named."""


async def upload(connection: Connection, program: Program, cache: Path, rank: int) -> int:
    """Upload a program when it is its rank's turn; returns the bytes that crossed the uplink."""
    file = await _smallest(connection, cache, program, rank)
    try:
        return await _send(connection, program, file, rank)
    except WrongChecksum:
        if file == program.local:
            raise
    # The compressed copy is corrupt.
    file.unlink(missing_ok=True)
    return await _send(connection, program, await _smallest(connection, cache, program, rank), rank)


async def _smallest(connection: Connection, cache: Path, program: Program, rank: int) -> Path:
    try:
        # One after another, so that the uplink starts early, and with what is needed first.
        async with connection.shared.compression.turn(program.size, rank):
            return await compressed(cache, program)
    except OSError:
        # A cache that somebody else has filled may be read-only.
        return program.local


async def _send(connection: Connection, program: Program, file: Path, rank: int) -> int:
    chunks = encode_upload(file, program.path, PROGRAM_MODE, program.sha256, packed=file != program.local)
    uplink, size, carrier = connection.shared.uplink, file.stat().st_size, await _carrier(connection)
    async with uplink.turn(size, rank) as release:
        meter = Meter(f"{connection.name}: uploading {program.path}", size, remark=uplink.describe_backlog)
        await carrier.run_file_operations(_then(meter.counting(chunks), release), timeout=UPLOAD_TIMEOUT)
    return size


def _then(chunks: Iterable[bytes], release: Callable[[], None]) -> Iterator[bytes]:
    """Free the uplink after the last chunk, so that it is not idle while the machine verifies and syncs the file."""
    yield from chunks
    release()


async def _carrier(connection: Connection) -> Connection:
    """The connection for uploads, or the usual one if the machine allows no second login."""
    try:
        await connection.for_uploads().run("true")
    except Trouble:
        return connection
    return connection.for_uploads()
