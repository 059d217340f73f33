"""The simulator's daemon, one for each home: `python -m core.simulator`, started by `core.simulator.client`."""

from __future__ import annotations

import argparse
import asyncio
import gc
import os
import signal
from collections.abc import AsyncGenerator
from contextlib import asynccontextmanager
from pathlib import Path
from typing import TYPE_CHECKING

from core.simulator.lock import open_lock
from core.simulator.messages import READY, control_socket, simulator_directory
from core.store.home import home_directory, prepare, private_directory
from core.support.file_lock import try_lock
from core.support.unix_sockets import socket_address

if TYPE_CHECKING:
    from core.simulator.control import Control
    from core.simulator.world import World

IDLE_SECONDS = 600.0
"""The daemon stops after this many seconds without a connection. All state is kept."""

_POLL_INTERVAL = 0.02
_MAX_WAIT = 30.0


def main() -> None:
    """Run the simulator of $GONDOLIER_HOME until it is stopped or unused for a while."""
    # As in the command line: the simulator creates many long-lived objects.
    gc.set_threshold(50_000, 20, 100)
    parser = argparse.ArgumentParser(prog="python -m core.simulator", description=main.__doc__)
    parser.add_argument(
        "--idle", type=float, default=IDLE_SECONDS, help="stop after this many seconds without a connection; 0: never"
    )
    parser.add_argument("--ready", type=int, help="a file descriptor to notify when the daemon accepts requests")
    options = parser.parse_args()
    home = home_directory()
    prepare(home)
    private_directory(simulator_directory(home))
    asyncio.run(_run(home, options.idle, options.ready))


async def _run(home: Path, idle: float, ready: int | None) -> None:
    async with _exclusive_lock(home) as acquired:
        if acquired:
            await _serve(home, idle, ready)


async def _serve(home: Path, idle: float, ready: int | None) -> None:
    from core.simulator.control import Control
    from core.simulator.world import World

    world = await World.open(home)
    control = Control(world, home, idle)
    for number in (signal.SIGTERM, signal.SIGINT, signal.SIGHUP):
        asyncio.get_running_loop().add_signal_handler(number, control.stop)
    try:
        await control.open()
        if ready is not None:
            os.write(ready, READY)
            os.close(ready)
        await _until_unused(control, world)
    finally:
        await control.close()
        await world.close()


async def _until_unused(control: Control, world: World) -> None:
    while not control.stopping and control.is_reachable():
        remaining = control.idle_limit - world.usage.idle if control.idle_limit else _MAX_WAIT
        if remaining <= 0:
            return
        try:
            # By then, the world may have been used or the home removed, so both are checked again.
            control.changed.clear()
            async with asyncio.timeout(min(remaining, _MAX_WAIT)):
                await control.changed.wait()
        except TimeoutError:
            continue


@asynccontextmanager
async def _exclusive_lock(home: Path) -> AsyncGenerator[bool, None]:
    """Hold the home's lock; yields False if another daemon holds it and accepts requests."""
    handle = open_lock(home)
    try:
        while not try_lock(handle):
            if await _accepts_connections(home):
                yield False
                return
            # The other daemon is starting or stopping.
            await asyncio.sleep(_POLL_INTERVAL)
        yield True
    finally:
        os.close(handle)


async def _accepts_connections(home: Path) -> bool:
    try:
        with socket_address(control_socket(home)) as address:
            _, writer = await asyncio.open_unix_connection(address)
    except OSError:
        return False
    writer.close()
    return True


if __name__ == "__main__":
    main()
