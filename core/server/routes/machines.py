"""What needs SSH or a cluster's keys, as named calls: no key leaves the server but in an emergency kubeconfig."""

from __future__ import annotations

from collections.abc import AsyncGenerator, Sequence
from contextlib import aclosing
from dataclasses import dataclass
from typing import Annotated

from fastapi import APIRouter, Path, Query, Response
from pydantic import Field

from core.api.logs import LogRecord
from core.api.objects import ClusterRef
from core.api.views import EtcdView, GatewayView
from core.kube.client import paths
from core.kube.rows import PodRow
from core.model.schema.strings import DnsLabel, DnsName
from core.operations.home import NewEntry, UnitReport
from core.operations.journaling import recording
from core.server.routes.bodies import Body, Word
from core.server.routes.requests import EnvironmentRequest, Member, Viewer
from core.server.web.events import EventStream, described, event
from core.support.errors import NotFound

router = APIRouter(prefix="/environments/{environment}", tags=["machines"])

Name = Annotated[str, Path(pattern=r"^[a-z0-9][a-z0-9.-]{0,99}$")]
Unit = Annotated[str, Field(pattern=r"^[A-Za-z0-9][A-Za-z0-9@._-]{0,63}$")]
"""It becomes part of a command on the machine."""

_Since = Annotated[float | None, Query(ge=0, le=1e10, description="The maximum age in seconds.")]
_Tail = Annotated[int | None, Query(ge=0, le=10**9, description="The number of existing lines.")]
_Application = Annotated[str, Query(max_length=100)]
_RECORDS = described("`records` with a list of LogRecord, and at last `end`")


@dataclass(frozen=True, slots=True)
class Stopped:
    containers: int


@dataclass(frozen=True, slots=True)
class Kubeconfig:
    text: str


class Pod(Body):
    namespace: DnsLabel
    name: DnsName
    uid: Word


def _log(request: EnvironmentRequest, batches: AsyncGenerator[Sequence[LogRecord]]) -> Response:
    async def events() -> AsyncGenerator[bytes]:
        async with aclosing(batches):
            async for batch in batches:
                yield event("records", batch)
        yield event("end", None)

    return EventStream(request.parts.streams, request.caller, request.name, events())


@router.get("/components/{component}/logs", **_RECORDS)
async def read_logs(
    request: Viewer,
    component: Name,
    *,
    application: _Application = "",
    follow: bool = False,
    since: _Since = None,
    tail: _Tail = None,
) -> Response:
    """The log of a pod's replicas or of a Docker host's containers, oldest first."""

    async def batches() -> AsyncGenerator[Sequence[LogRecord]]:
        log = request.backend.applications.logs(
            request.name, f"{component}/{application}", follow, since=since, tail=tail
        )
        async with aclosing(log) as records:
            async for record in records:
                yield [record]

    return _log(request, batches())


@router.get("/components/{component}/host-logs", **_RECORDS)
async def follow_host_logs(
    request: Viewer, component: Name, application: _Application = "", since: _Since = None, tail: _Tail = None
) -> Response:
    """The log of a Docker host's containers in batches: first all existing lines, then new ones."""
    return _log(
        request, request.backend.applications.host_logs(request.name, component, application, since=since, tail=tail)
    )


@router.get("/machines/{machine}/units/{unit}/logs", **_RECORDS)
async def read_unit_logs(
    request: Viewer,
    machine: Name,
    unit: Annotated[Unit, Path()],
    *,
    cluster: _Application = "",
    follow: bool = False,
    since: _Since = None,
    tail: _Tail = None,
) -> Response:
    """The journal of a systemd unit; `cluster` only labels its records."""
    ref = ClusterRef(request.name, cluster)
    return _log(request, request.parts.machines.service_logs(ref, machine, unit, tail=tail, since=since, follow=follow))


@router.get("/machines/{machine}/units")
async def inspect_units(
    request: Viewer, machine: Name, unit: Annotated[list[Unit], Query(max_length=8)], cluster: _Application = ""
) -> list[UnitReport]:
    """The state and the recent journal of systemd units."""
    return list(await request.parts.machines.inspect_units(ClusterRef(request.name, cluster), machine, unit))


@router.get("/machines/{machine}/gateway")
async def get_gateway(request: Viewer, machine: Name) -> GatewayView:
    """The statistics of HAProxy and the published ports of a gateway."""
    return await request.parts.machines.gateway(ClusterRef(request.name, ""), machine)


@router.get("/clusters/{cluster}/etcd")
async def get_etcd(request: Viewer, cluster: Name) -> EtcdView:
    """The members and alarms of a cluster's etcd."""
    return await request.parts.machines.etcd(ClusterRef(request.name, cluster))


@router.post("/clusters/{cluster}/container-stops")
async def stop_containers(request: Member, cluster: Name, pod: Pod) -> Stopped:
    """Stop the containers of a pod in its node's runtime, so that the kubelet starts them again."""
    request.caller.require("restart-containers", request.name)
    ref = ClusterRef(request.name, cluster)
    async with recording(
        request.backend.journal, NewEntry("restart-instance", request.name, cluster, f"Pod {pod.namespace}/{pod.name}")
    ):
        await request.service.call(request.backend.records.require_writable, request.name)
        row = await (await request.parts.administrators.client(ref)).cluster.read(
            paths.pod(pod.namespace, pod.name), PodRow
        )
        if row is None or row.metadata.uid != pod.uid:
            raise NotFound(f"pod {pod.name} no longer exists", where=str(ref))
        return Stopped(await request.parts.machines.stop_containers(ref, row))


@router.post("/clusters/{cluster}/emergency-kubeconfig", status_code=201)
async def issue_emergency_kubeconfig(request: Member, cluster: Name) -> Kubeconfig:
    """An administrator's kubeconfig that works without the server, until the cluster's authorities are rotated."""
    request.caller.require("emergency", request.name)
    text = await request.backend.kubeconfigs.emergency(request.name, cluster)
    notice = f"{request.caller.name} has an emergency kubeconfig of {request.name}/{cluster}"
    await request.service.call(request.service.announce, "emergency", request.name, notice)
    return Kubeconfig(text)
