"""The machines and applications of a server's environments."""

from __future__ import annotations

from collections.abc import AsyncGenerator, AsyncIterator, Sequence
from contextlib import aclosing, asynccontextmanager
from dataclasses import asdict
from typing import Any

from core.api.jobs import JobRequest
from core.api.logs import LogRecord, LogSource
from core.api.objects import ClusterRef
from core.api.terminal import Terminal
from core.api.views import EtcdView, GatewayView
from core.kube.rows import PodRow
from core.operations.home import UnitReport
from core.remote.client import Client, path_of
from core.remote.guardrails import refuse_guarded
from core.support.startup import module_command


async def _batches(client: Client, path: str, **query: Any) -> AsyncGenerator[Sequence[LogRecord]]:
    """Records of one source share it, as `LogRecord` promises."""
    sources: dict[LogSource, LogSource] = {}
    async with aclosing(client.events(path, **query)) as events:
        async for event in events:
            if event.name == "records":
                records = client.decode(event.content, list[LogRecord])
                for record in records:
                    record.source = sources.setdefault(record.source, record.source)
                yield records


class ServerMachines:
    """Implements `MachinesApi` and `NodeAccess`."""

    def __init__(self, client: Client) -> None:
        self._client = client

    def service_logs(
        self,
        cluster: ClusterRef,
        machine: str,
        unit: str,
        *,
        tail: int | None = 200,
        since: float | None = None,
        follow: bool = True,
    ) -> AsyncGenerator[Sequence[LogRecord]]:
        path = path_of(cluster.environment, "machines", machine, "units", unit, "logs")
        return _batches(self._client, path, cluster=cluster.cluster, tail=tail, since=since, follow=follow)

    async def ssh(self, cluster: ClusterRef, machine: str) -> Sequence[str]:
        """The key stays on the server, so the command is a relay to a shell that the server opens."""
        await self._client.message("GET", path_of(cluster.environment, "machines", machine, "shell"))
        return module_command("core.remote.shell", str(self._client.home), cluster.environment, machine)

    async def gateway(self, cluster: ClusterRef, machine: str) -> GatewayView:
        return await self._client.get(path_of(cluster.environment, "machines", machine, "gateway"), GatewayView)

    async def etcd(self, cluster: ClusterRef) -> EtcdView:
        return await self._client.get(path_of(cluster.environment, "clusters", cluster.cluster, "etcd"), EtcdView)

    async def inspect_units(self, cluster: ClusterRef, node: str, units: Sequence[str]) -> Sequence[UnitReport]:
        path = path_of(cluster.environment, "machines", node, "units")
        return await self._client.get(path, list[UnitReport], unit=list(units), cluster=cluster.cluster)

    async def stop_containers(self, cluster: ClusterRef, pod: PodRow) -> int:
        path, metadata = path_of(cluster.environment, "clusters", cluster.cluster, "container-stops"), pod.metadata
        body = {"namespace": metadata.namespace, "name": metadata.name, "uid": metadata.uid}
        return (await self._client.post(path, dict[str, int], body))["containers"]


class ServerApplications:
    """The calls of `ApplicationsApi` that are not in the table."""

    def __init__(self, client: Client) -> None:
        self._client = client

    async def logs(
        self, environment: str, place: str, follow: bool = True, *, since: float | None = None, tail: int | None = None
    ) -> AsyncGenerator[LogRecord]:
        component, _, application = place.partition("/")
        path = path_of(environment, "components", component, "logs")
        async with aclosing(
            _batches(self._client, path, application=application, follow=follow, since=since, tail=tail)
        ) as log:
            async for batch in log:
                for record in batch:
                    yield record

    def host_logs(
        self, environment: str, host: str, application: str, *, since: float | None = None, tail: int | None = None
    ) -> AsyncGenerator[Sequence[LogRecord]]:
        path = path_of(environment, "components", host, "host-logs")
        return _batches(self._client, path, application=application, since=since, tail=tail)

    @asynccontextmanager
    async def shell(self, environment: str, place: str) -> AsyncIterator[Terminal]:
        component, _, application = place.partition("/")
        path = path_of(environment, "components", component, "applications", application, "shell")
        # Ask with a plain request first, because a refused WebSocket does not give the reason.
        await self._client.message("GET", path)
        from core.remote.terminal import SocketTerminal

        async with self._client.socket(path) as socket:
            terminal = SocketTerminal(socket)
            await terminal.started()
            yield terminal

    @asynccontextmanager
    async def run(self, environment: str, place: str, request: JobRequest) -> AsyncIterator[Terminal]:
        component, _, application = place.partition("/")
        path = path_of(environment, "components", component, "job" if request.job else "command")
        await refuse_guarded(self._client, "run", environment, place)
        await self._client.message("GET", path)
        from core.remote.terminal import SocketTerminal

        async with self._client.socket(path, application=application) as socket:
            await socket.send_json(asdict(request))
            terminal = SocketTerminal(socket)
            await terminal.started()
            yield terminal
