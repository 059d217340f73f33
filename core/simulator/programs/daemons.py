"""Programs that only run: containerd and sshd."""

from __future__ import annotations

import asyncio

from core.simulator.machine.program import Context, program

READY_SECONDS = 0.02


class Daemon:
    """Runs until it is stopped; needs the files that `files` returns."""

    ready = "ready"

    def __init__(self, context: Context) -> None:
        self.context = context

    async def start(self) -> None:
        self.context.require_files(*self.files())
        await asyncio.sleep(READY_SECONDS * self.context.world.pace)
        self.context.log(self.ready)

    async def stop(self) -> None:
        """Nothing remains to be cleaned up."""

    def files(self) -> tuple[str, ...]:
        """The files that it needs to start."""
        return ()


@program("sshd")
class Sshd(Daemon):
    """Does not listen itself: the machine's SSH server listens while the machine is on."""

    ready = "Server listening on 0.0.0.0 port 22."


@program("containerd")
class Containerd(Daemon):
    """The container runtime: needs its configuration and creates its socket."""

    ready = "containerd successfully booted in 0.020000s"

    def files(self) -> tuple[str, ...]:
        return (self.context.option("config", "/etc/containerd/config.toml"), "/usr/local/bin/containerd-shim-runc-v2")

    async def start(self) -> None:
        await super().start()
        self.context.machine.files.write("/run/containerd/containerd.sock", b"", 0o660)

    async def stop(self) -> None:
        self.context.machine.files.remove("/run/containerd/containerd.sock")
