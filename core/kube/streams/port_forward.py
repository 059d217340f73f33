"""Port-forwards from the loopback to pods, which last while the console runs, even if the pods are replaced.

Each connection has its own WebSocket. Its two channels (data, errors) start with the port number as two bytes,
little-endian (kubelet's "v4.channel.k8s.io" port-forward).
"""

from __future__ import annotations

import asyncio
import os
from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING, Any

from core.api.objects import Target
from core.api.operations import Forward
from core.kube.client import paths
from core.kube.client.api import Cluster
from core.kube.client.transport import HEARTBEAT
from core.kube.objects.editing import read_object
from core.kube.rows import PodRow
from core.kube.rows.status_text import pod_ready
from core.support.errors import Refusal, Trouble
from core.support.listeners import open_listener

if TYPE_CHECKING:
    from aiohttp import ClientWebSocketResponse

LOOPBACK = "127.0.0.1"
_PROTOCOL = "v4.channel.k8s.io"
_DATA, _ERROR = 0, 1
_CHUNK = 32 * 1024
_HEADER = 2

TargetOpener = Callable[[Target], Awaitable[Cluster]]


@dataclass(frozen=True, slots=True)
class Destination:
    """The destination of a connection: a pod and its port."""

    namespace: str
    pod: str
    port: int


class Forwards:
    """All port-forwards of a console; every new connection selects a ready pod."""

    def __init__(self, open_cluster: TargetOpener) -> None:
        self._open_cluster = open_cluster
        self._active: dict[int, _Forward] = {}
        self._last_id = 0

    def list(self) -> Sequence[Forward]:
        """The active port-forwards, oldest first."""
        return [forward.state for forward in self._active.values()]

    async def add(self, target: Target, remote: int, local: int = 0) -> Forward:
        """Listen on a port of the loopback (0: any free port) and forward each connection to the target.

        Raises:
            Refusal: the local port is in use. Trouble: the target has no ready pod.
        """
        destination = await find_destination(await self._open_cluster(target), target, remote)
        self._last_id += 1
        forward = _Forward(self._last_id, target, remote, self._open_cluster)
        await forward.listen(local)
        forward.pod = destination.pod
        self._active[self._last_id] = forward
        return forward.state

    async def stop(self, id: int) -> None:
        """Stop a port-forward and its connections.

        Raises:
            Refusal: it does not exist.
        """
        forward = self._active.pop(id, None)
        if forward is None:
            raise Refusal(f"port-forward {id} does not exist")
        await forward.close()

    async def close(self) -> None:
        """Stop all port-forwards."""
        forwards, self._active = self._active, {}
        await asyncio.gather(*(forward.close() for forward in forwards.values()))


async def declared_ports(cluster: Cluster, target: Target) -> Sequence[int]:
    """The TCP ports that a pod, a workload or a service declares, in their order; it may listen on others, too.

    Raises:
        Trouble: it no longer exists.
    """
    spec = (await read_object(cluster, target)).get("spec", {})
    pod_spec = spec.get("template", {}).get("spec", spec)
    ports = [port for container in pod_spec.get("containers", ()) for port in container.get("ports", ())]
    ports += spec.get("ports", ())
    tcp = [port for port in ports if port.get("protocol", "TCP") == "TCP"]
    return list(dict.fromkeys(int(port.get("containerPort") or port["port"]) for port in tcp))


async def find_destination(cluster: Cluster, target: Target, remote: int) -> Destination:
    """The destination of a new connection to a pod, a workload or a service: its newest ready pod.

    Raises:
        Trouble: no pod is ready.
    """
    if target.kind.built_in == "Pod":
        return Destination(target.namespace, target.name, remote)
    manifest = await read_object(cluster, target)
    selector = _selector(manifest)
    if not selector:
        raise Trouble(f"{target} selects no pods", where=cluster.name, fix="forward to one of its pods")
    rows = await cluster.list(paths.pods(target.namespace), PodRow, labels=paths.selector(selector))
    ready = [row for row in rows if pod_ready(row)]
    if not ready:
        raise Trouble(f"no pod of {target} is ready", where=cluster.name, fix="check the status of its pods")
    chosen = max(ready, key=lambda row: (str(row.metadata.creation_timestamp), row.metadata.name))
    port = remote if target.kind.built_in != "Service" else await _target_port(cluster, manifest, chosen, remote)
    return Destination(target.namespace, chosen.metadata.name, port)


def _selector(manifest: dict[str, Any]) -> dict[str, str]:
    selector = manifest["spec"].get("selector") or {}
    labels: dict[str, str] = selector.get("matchLabels", selector)
    return labels


async def _target_port(cluster: Cluster, service: dict[str, Any], pod: PodRow, remote: int) -> int:
    """The container port behind a port of a service; a named port is looked up in the pod."""
    ports = service["spec"].get("ports") or ()
    entry = next((entry for entry in ports if entry["port"] == remote), None)
    if entry is None:
        available = ", ".join(str(entry["port"]) for entry in ports)
        raise Trouble(f"{service['metadata']['name']} has no port {remote}; it has {available}", where=cluster.name)
    target_port = entry.get("targetPort", remote)
    if isinstance(target_port, int):
        return target_port
    manifest = await cluster.get(paths.pod(pod.metadata.namespace, pod.metadata.name)) or {}
    for container in manifest.get("spec", {}).get("containers", ()):
        for port in container.get("ports", ()):
            if port.get("name") == target_port:
                return int(port["containerPort"])
    raise Trouble(f"pod {pod.metadata.name} has no port named {target_port}", where=cluster.name)


class _Forward:
    """A port-forward: a listening port with its connections."""

    def __init__(self, id: int, target: Target, remote: int, open_cluster: TargetOpener) -> None:
        self.pod = ""
        self._id = id
        self._target = target
        self._remote = remote
        self._open_cluster = open_cluster
        self._trouble = ""
        self._server: asyncio.Server | None = None
        self._tasks: set[asyncio.Task[None]] = set()

    @property
    def state(self) -> Forward:
        """The state of the port-forward for the front end."""
        sockets = self._server.sockets if self._server else ()
        local = int(sockets[0].getsockname()[1]) if sockets else 0
        count = len(self._tasks)
        return Forward(
            self._id, self._target.cluster, self._target, local, self._remote, self.pod, count, self._trouble
        )

    async def listen(self, local: int) -> None:
        try:
            self._server = await open_listener(asyncio.start_server(self._accept, LOOPBACK, local))
        except OSError as error:
            # asyncio repeats the address in `strerror`.
            why = os.strerror(error.errno) if error.errno else str(error)
            message = f"port {local} of {LOOPBACK} cannot be used: {why}"
            raise Refusal(message, fix="choose another port, or 0 for any free port") from None

    async def close(self) -> None:
        if self._server is not None:
            self._server.close()
        for task in list(self._tasks):
            task.cancel()
        await asyncio.gather(*self._tasks, return_exceptions=True)

    def _accept(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        task = asyncio.create_task(self._serve(reader, writer))
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)

    async def _serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        try:
            cluster = await self._open_cluster(self._target)
            # A port-forward outlasts its object, but never changes to another cluster.
            destination = await find_destination(cluster, replace(self._target, uid=""), self._remote)
            self.pod = destination.pod
            path = paths.pod(destination.namespace, destination.pod, "portforward")
            # A client that pauses also stops the answers to pings, which must not close the connection.
            async with cluster.socket(path, [("ports", str(destination.port))], [_PROTOCOL], heartbeat=None) as socket:
                self._trouble = ""
                await _relay(reader, writer, socket)
        except Trouble as error:
            self._trouble = str(error)
        except (ConnectionError, OSError) as error:
            self._trouble = str(error) or type(error).__name__
        finally:
            writer.close()


async def _relay(reader: asyncio.StreamReader, writer: asyncio.StreamWriter, socket: ClientWebSocketResponse) -> None:
    """Forward data in both directions until the pod closes the connection, or the client does."""
    senders = [asyncio.create_task(_to_pod(reader, socket)), asyncio.create_task(_send_pings(socket))]
    try:
        await _from_pod(socket, writer)
    finally:
        for task in senders:
            task.cancel()
        await asyncio.gather(*senders, return_exceptions=True)


async def _send_pings(socket: ClientWebSocketResponse) -> None:
    """Send pings, so that no firewall or load balancer drops an idle connection."""
    while not socket.closed:
        await asyncio.sleep(HEARTBEAT)
        await socket.ping()


async def _to_pod(reader: asyncio.StreamReader, socket: ClientWebSocketResponse) -> None:
    while chunk := await reader.read(_CHUNK):
        await socket.send_bytes(bytes([_DATA]) + chunk)
    # The protocol cannot close only one direction.
    await socket.close()


async def _from_pod(socket: ClientWebSocketResponse, writer: asyncio.StreamWriter) -> None:
    open_channels: set[int] = set()
    async for message in socket:
        frame = message.data
        if not isinstance(frame, bytes) or not frame:
            continue
        channel, content = frame[0], frame[1:]
        if channel not in open_channels:
            open_channels.add(channel)
            content = content[_HEADER:]
        if channel == _ERROR and content:
            raise Trouble(f"the pod refused the connection: {content.decode(errors='replace').strip()}")
        if channel == _DATA and content:
            writer.write(content)
            await writer.drain()
