"""Uploads a program: uncompressed at first, and compressed once the uplink turns out to be slow."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from contextlib import suppress
from pathlib import Path

from core.engine.metering import Meter
from core.machines.artifacts import Program
from core.machines.difference import PROGRAM_MODE
from core.machines.ssh.connection import Connection
from core.machines.ssh.file_operations import WrongChecksum, encode_upload
from core.machines.ssh.line_speed import LineSpeed
from core.machines.transfer.compression import break_even, compressed
from core.support.errors import Trouble

UPLOAD_TIMEOUT = 200
"""Seconds in which a machine must take more of an upload; less than a step's deadline, so that it is named."""


async def upload(connection: Connection, program: Program, cache: Path, rank: int) -> int:
    """Upload a program when its rank's turn comes; returns the size of the file that has arrived."""
    if await _send_while_fast(connection, program, rank):
        return program.size
    file = await _smallest(connection, cache, program, rank)
    try:
        return await _send(connection, program, file, rank)
    except WrongChecksum:
        if file == program.local:
            raise
    # The compressed copy is corrupt.
    file.unlink(missing_ok=True)
    return await _send(connection, program, await _smallest(connection, cache, program, rank), rank)


async def _send_while_fast(connection: Connection, program: Program, rank: int) -> bool:
    """Upload a program uncompressed for as long as the uplink is fast; returns whether all of it has arrived.

    The machine discards an incomplete upload.
    """
    speed = connection.shared.speed
    if speed.is_slow:
        return False
    chunks = encode_upload(program.local, program.path, PROGRAM_MODE, program.sha256, operation="last")
    async with connection.shared.uplink.turn(program.size, rank) as release:
        if not connection.shared.speed.is_slow:
            with suppress(WrongChecksum):
                await _carry(connection, program.path, program.size, _then(_until_slow(chunks, speed), release))
                return True
    return False


def _until_slow(chunks: Iterable[bytes], speed: LineSpeed) -> Iterator[bytes]:
    """Yield chunks until the uplink turns out to be slow.

    The first chunk, which announces the checksum, is always sent.
    """
    for chunk in chunks:
        yield chunk
        if speed.is_slow:
            return


async def _smallest(connection: Connection, cache: Path, program: Program, rank: int) -> Path:
    try:
        # Compress one program after another, so that the uplink starts early, with the program that is needed first.
        async with connection.shared.compression.turn(program.size, rank):
            if not connection.shared.speed.is_slow:
                return program.local
            with connection.shared.speed.compressing(program.size):
                return await compressed(cache, program)
    except OSError:
        # A cache that somebody else has filled may be read-only.
        return program.local


async def _send(connection: Connection, program: Program, file: Path, rank: int) -> int:
    chunks = encode_upload(
        file, program.path, PROGRAM_MODE, program.sha256, operation="last" if file == program.local else "packed"
    )
    async with connection.shared.uplink.turn(size := file.stat().st_size, rank) as release:
        await _carry(connection, program.path, size, _then(chunks, release))
    return size


async def _carry(connection: Connection, path: str, size: int, chunks: Iterable[bytes]) -> None:
    shared, carrier = connection.shared, await _carrier(connection)
    meter = Meter(f"{connection.name}: uploading {path}", size, remark=shared.uplink.describe_backlog)
    measured = shared.speed.measuring(meter.counting(chunks), break_even())
    await carrier.run_file_operations(measured, timeout=UPLOAD_TIMEOUT)


def _then(chunks: Iterable[bytes], release: Callable[[], None]) -> Iterator[bytes]:
    """Free the uplink after the last chunk, so that it is not idle while the machine verifies and syncs the file."""
    yield from chunks
    release()


async def _carrier(connection: Connection) -> Connection:
    """The connection for uploads, or the usual one if the machine allows no second login."""
    second = connection.for_uploads()
    try:
        if not second.has_run:
            await second.run("true")
    except Trouble:
        return connection
    return second
