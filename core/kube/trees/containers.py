"""The columns of containers, which trees and the table of a pod's containers share."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from typing import Any

from core.agent.common.quantities import parse_quantity
from core.api.tables import Bound, Column, LiveRow, Resource
from core.kube.rows import Container, ContainerStatus, Part, PodRow, PodSpec, reserved
from core.kube.rows.status_text import restarts_text

_UNSET = "-"


class _Port(Part, frozen=True):
    container_port: int = 0
    protocol: str = "TCP"
    name: str = ""

    def __str__(self) -> str:
        return f"{self.name}:{self.container_port}/{self.protocol}".removeprefix(":").removesuffix("/TCP")


class _Container(Container, frozen=True):
    ports: tuple[_Port, ...] = ()
    liveness_probe: Part | None = None
    readiness_probe: Part | None = None
    startup_probe: Part | None = None


class _Spec(PodSpec, frozen=True):
    containers: tuple[_Container, ...] = ()
    init_containers: tuple[_Container, ...] = ()
    ephemeral_containers: tuple[_Container, ...] = ()


class DetailedPodRow(PodRow, frozen=True):
    """A pod with its ports and probes, which a table of ten thousand pods does not need."""

    spec: _Spec = _Spec()


def reserved_by(line: LiveRow, resource: Resource, bound: Bound) -> float:
    """The request or limit of the container or pod in a row; 0 if it has none."""
    if (container := _container(line)) is not None:
        return parse_quantity(getattr(getattr(container.resources, bound), resource) or "0")
    return reserved.of_pod(line, resource, bound) if isinstance(line.row, PodRow) else 0


def _container(line: Any) -> _Container | None:
    if not line.container:
        return None
    spec: _Spec = line.row.spec
    containers = (*spec.containers, *spec.init_containers, *spec.ephemeral_containers)
    return next(container for container in containers if container.name == line.container)


def _status(line: Any) -> ContainerStatus | None:
    return line.row.status.of_container(line.container) if line.container else None


def _restart_count(line: LiveRow, now: float = 0) -> int:
    return status.restart_count if (status := _status(line)) else 0


def _restarts(line: LiveRow, now: float) -> str:
    if (status := _status(line)) is None:
        return ""
    ended = status.last_state.terminated
    return restarts_text(
        status.restart_count, now - ended.finished_at.timestamp() if ended and ended.finished_at else None
    )


def _probes(container: _Container) -> str:
    probes = {"start": container.startup_probe, "live": container.liveness_probe, "ready": container.readiness_probe}
    return ",".join(name for name, probe in probes.items() if probe is not None)


def _column(title: str, value: Callable[[_Container], str]) -> Column:
    def text(line: LiveRow, now: float) -> str:
        return "" if (container := _container(line)) is None else value(container)

    return Column(title, text, lambda line: (text(line, 0),))


def _bound_column(bound: Bound) -> Column:
    """CPU and memory as "100m/64Mi", sorted by the memory."""

    def amounts(container: _Container) -> str:
        both = getattr(container.resources, bound)
        return f"{both.cpu or _UNSET}/{both.memory or _UNSET}" if both.cpu or both.memory else ""

    column = _column(bound.upper(), amounts)
    return replace(column, sort=lambda line: (reserved_by(line, "memory", bound), reserved_by(line, "cpu", bound)))


RESTARTS = Column("RESTARTS", _restarts, lambda line: (_restart_count(line),), ages=True, amount=_restart_count)
IMAGE = _column("IMAGE", lambda container: container.image)
SETTINGS = (
    _bound_column("requests"),
    _bound_column("limits"),
    _column("PROBES", _probes),
    _column("PORTS", lambda container: ",".join(map(str, container.ports))),
)
