"""calico-node: registers the machine in the datastore, connects it to the pod network, serves health checks."""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import Sequence

from core.simulator.machine.program import Context, program
from core.simulator.network.calico import access, register, tunnels_of_others
from core.simulator.network.routes import open_pod_network
from core.simulator.network.store import NetworkStore, StoreErrors
from core.simulator.ports import Reader, Writer

FELIX_PORT = 9099
_POOL = "192.168.0.0/16"
"""Calico's own default."""
_PAUSE = 0.2
_MONITOR_INTERVAL = 60.0
"""Seconds between two checks of its own node (node/pkg/lifecycle/startup, the default poll interval)."""


@program("calico-node")
class CalicoNode:
    """Ready when the machine is registered. Felix serves the health checks on loopback from the start."""

    def __init__(self, context: Context) -> None:
        self._context = context
        self._environ = _environment(context)
        self._ready = False
        self._last_tunnels: Sequence[str] = ()
        self._monitor: asyncio.Task[None] | None = None

    async def start(self) -> None:
        """Wait for etcd and register there."""
        context, environ = self._context, self._environ
        ports = context.machine.ports
        ports.listen(int(environ.get("FELIX_HEALTHPORT", FELIX_PORT)), self._health, loopback=True)
        reported = ""
        while not self._ready:
            try:
                block = self._register()
            except StoreErrors as error:
                if str(error) != reported:
                    context.log(f"Failed to connect to the datastore, waiting: {error}")
                reported = str(error)
                await asyncio.sleep(_PAUSE * context.world.pace)
            else:
                open_pod_network(context.machine)
                context.machine.kernel.tunnels = self._tunnels
                self._ready = True
                self._monitor = context.machine.spawn(self._keep_registered(), context.unit)
                context.log(f"Calico node started successfully: {block}")

    def _register(self) -> str:
        address = self._environ.get("IP", self._context.machine.address)
        return register(self._store, self._node, address, self._environ.get("CALICO_IPV4POOL_CIDR", _POOL))

    def _tunnels(self) -> Sequence[str]:
        """The tunnels in the machine's ARP table; without etcd, Felix leaves it unchanged."""
        with contextlib.suppress(*StoreErrors):
            self._last_tunnels = tunnels_of_others(self._store, self._node)
        return self._last_tunnels

    @property
    def _node(self) -> str:
        return self._environ.get("NODENAME", self._context.machine.name)

    @property
    def _store(self) -> NetworkStore:
        return NetworkStore.open(self._context.world, self._context.machine, access(self._environ))

    async def _keep_registered(self) -> None:
        """Register again if the datastore has lost the machine (`calico-node -monitor-addresses`)."""
        while True:
            await asyncio.sleep(_MONITOR_INTERVAL * self._context.world.pace)
            # If etcd does not respond, the next check tries again.
            with contextlib.suppress(*StoreErrors):
                self._register()

    async def stop(self) -> None:
        """Stop serving health checks."""
        self._ready = False
        if self._monitor is not None:
            self._monitor.cancel()
        self._context.machine.ports.close(int(self._environ.get("FELIX_HEALTHPORT", FELIX_PORT)))

    async def _health(self, reader: Reader, writer: Writer) -> None:
        with contextlib.suppress(asyncio.IncompleteReadError):
            request = (await reader.readline()).split()
            ready = request[1:2] == [b"/liveness"] or self._ready
            writer.write(b"HTTP/1.0 204 No Content\r\n\r\n" if ready else b"HTTP/1.0 503 Service Unavailable\r\n\r\n")
            await writer.drain()


def _environment(context: Context) -> dict[str, str]:
    """The environment that `ctr run --env-file` gives to the container."""
    text = context.machine.files.text(context.option("env-file"))
    pairs = (line.partition("=") for line in text.splitlines() if "=" in line and not line.startswith("#"))
    return {name: value for name, _, value in pairs}
