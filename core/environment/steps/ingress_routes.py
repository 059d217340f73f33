"""Lets a pod's steps end only when the ingress controller has followed them, so that its page answers after a run."""

from __future__ import annotations

import asyncio
import ssl
from collections.abc import Iterable, Sequence
from contextlib import closing, suppress
from dataclasses import replace

from core.cluster.context import ClusterContext
from core.cluster.spec.layout import Node
from core.engine.step import Change, Report, Step
from core.model.phases import Phase
from core.model.schema.pod import KubernetesPod
from core.support.backoff import Backoff
from core.support.errors import Trouble, Unknown

_TIMEOUT = 10.0
_MAX_RESPONSE = 1024

_NO_REPLICA, _NO_ROUTE = b"no available server\n", b"404 page not found\n"
"""The bodies of Traefik 3.7's own 503 and 404; it takes up changes only after its `providersThrottleDuration`."""

_STALE_BODIES = {Phase.APPLICATION_READY: {_NO_REPLICA}, Phase.ENDPOINTS: {_NO_REPLICA, _NO_ROUTE}}
"""By phase, the answers which show that Traefik has not followed yet.

Applications in Go have the same 404, so it counts only when a host name may be new.
"""


def awaiting_routes(cluster: ClusterContext, pods: Iterable[KubernetesPod], steps: Sequence[Step]) -> list[Step]:
    """The steps of pods, of which those with host names also wait for the ingress controller when they apply.

    Probes stay as they are: a plan sends no request to an application.
    """
    hosted = {pod.name: pod for pod in pods if pod.has_hosts}
    return [
        _awaiting(cluster, hosted[step.component], step)
        if step.component in hosted and step.phase in _STALE_BODIES
        else step
        for step in steps
    ]


def _awaiting(cluster: ClusterContext, pod: KubernetesPod, step: Step) -> Step:
    hosts = [port.host for application in pod.applications for port in application.ports if port.host]

    async def apply(changes: Sequence[Change], report: Report) -> None:
        await step.apply(changes, report)
        gateways = [node for node in cluster.blueprint.layout.of("gateway") if node.name in cluster.boot_ids]
        await asyncio.gather(*(_wait(cluster, node, hosts, _STALE_BODIES[step.phase]) for node in gateways))

    return replace(step, apply=apply)


async def _wait(cluster: ClusterContext, gateway: Node, hosts: Sequence[str], stale: set[bytes]) -> None:
    """Wait a short while until a gateway gives none of the `stale` answers for these host names.

    The requests go through SSH, which needs neither DNS nor an open port. Other steps report a gateway that fails.
    """
    with suppress(Trouble, Unknown, OSError):
        async with asyncio.timeout(_TIMEOUT):
            port = await (await cluster.connect(gateway)).forward_port(cluster.blueprint.address(gateway), 443)
            for host in hosts:
                pauses = Backoff()
                # A gateway alternates between the controller's two replicas.
                while stale & {await _body(port, host), await _body(port, host)}:
                    await pauses.wait()


async def _body(port: int, host: str) -> bytes:
    """The start of a host's page; its certificate may be self-signed, and nothing secret is sent."""
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    tls.check_hostname, tls.verify_mode = False, ssl.CERT_NONE
    reader, writer = await asyncio.open_connection("127.0.0.1", port, ssl=tls, server_hostname=host)
    with closing(writer):
        writer.write(f"GET / HTTP/1.0\r\nHost: {host}\r\nUser-Agent: gondolier\r\n\r\n".encode())
        return (await reader.read(_MAX_RESPONSE)).partition(b"\r\n\r\n")[2]
