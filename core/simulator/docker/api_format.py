"""An engine's records in the format of its API (Docker Engine API 1.45)."""

from __future__ import annotations

import time
from collections.abc import Sequence
from datetime import UTC, datetime
from typing import TYPE_CHECKING

from core.simulator.docker.engine import volumes_of
from core.simulator.docker.networks import gateway_of
from core.simulator.docker.records import Body, DockerContainer, DockerVolume, Image, Network, NetworkEndpoint
from core.simulator.docker.store import ROOT

if TYPE_CHECKING:
    from core.simulator.docker.engine import Engine
    from core.simulator.docker.published_ports import PortBinding

_NEVER = "0001-01-01T00:00:00Z"
_HEALTH_START_SECONDS = 0.3
"""Seconds from the start of a container until its health check succeeds."""


def format_time(seconds: float) -> str:
    """A time in the engine's format."""
    if not seconds:
        return _NEVER
    return datetime.fromtimestamp(seconds, UTC).strftime("%Y-%m-%dT%H:%M:%S.%f") + "000Z"


def row(engine: Engine, container: DockerContainer) -> Body:
    """A container as an entry of a list."""
    command = [*(container.body.get("Entrypoint") or []), *(container.body.get("Cmd") or [])]
    return {
        "Id": container.id,
        "Names": [f"/{container.name}"],
        "Image": container.reference,
        "ImageID": container.image,
        "Command": " ".join(command) or "/docker-entrypoint.sh",
        "Created": int(container.created),
        "Ports": _row_ports(container, engine.lifecycle.published.of(container)),
        "Labels": container.labels,
        "State": container.state,
        "Status": status(container, engine.machine.clock()),
        "HostConfig": {"NetworkMode": container.mode},
        "NetworkSettings": {"Networks": _networks(engine, container)},
        "Mounts": _mounts(container),
    }


def container_details(engine: Engine, container: DockerContainer) -> Body:
    """The details of a container."""
    command = [*(container.body.get("Entrypoint") or ["/docker-entrypoint.sh"]), *(container.body.get("Cmd") or [])]
    config = {key: value for key, value in container.body.items() if key not in ("HostConfig", "NetworkingConfig")}
    defaults = {"Hostname": container.id[:12], "Tty": False, "OpenStdin": False, "Env": [], "Cmd": None}
    return {
        "Id": container.id,
        "Created": format_time(container.created),
        "Path": command[0],
        "Args": command[1:],
        "State": _state(container, engine.machine.clock()),
        "Image": container.image,
        "Name": f"/{container.name}",
        "RestartCount": container.restarts,
        "Driver": "overlay2",
        "Platform": "linux",
        "LogPath": f"{ROOT}/containers/{container.id}/{container.id}-json.log",
        "HostConfig": {"NetworkMode": container.mode} | container.host,
        "Mounts": _mounts(container),
        "Config": defaults | config | {"Labels": container.labels, "Entrypoint": container.body.get("Entrypoint")},
        "NetworkSettings": _network_settings(engine, container),
    }


def status(container: DockerContainer, now: float) -> str:
    """A container's state as `docker ps` shows it: "Up 3 minutes (healthy)", "Exited (1) 2 seconds ago"."""
    run = container.last
    match container.state:
        case "created":
            return "Created"
        case "running" | "paused":
            health_status = health(container, now)
            suffix = (
                f" ({'health: starting' if health_status == 'starting' else health_status})" if health_status else ""
            )
            suffix += " (Paused)" if container.state == "paused" else ""
            return f"Up {_ago(now - run.started)}{suffix}"
        case "restarting":
            return f"Restarting ({run.code}) {_ago(now - run.finished)} ago"
    return f"Exited ({run.code}) {_ago(now - run.finished)} ago"


def health(container: DockerContainer, now: float) -> str:
    """The state of a container's health check, empty if it has none."""
    test = (container.body.get("Healthcheck") or {}).get("Test") or ["NONE"]
    if test[0] == "NONE" or not container.running:
        return ""
    return "healthy" if now - container.last.started >= _HEALTH_START_SECONDS else "starting"


def image_row(image: Image, containers: Sequence[DockerContainer]) -> Body:
    """An image as an entry of a list."""
    users = sum(container.image == image.id for container in containers)
    return {
        "Id": image.id,
        "ParentId": "",
        "RepoTags": image.tags,
        "RepoDigests": image.digests,
        "Created": int(image.created),
        "Size": image.size,
        "SharedSize": -1,
        "Labels": {},
        "Containers": users,
    }


def image_details(image: Image) -> Body:
    """The details of an image."""
    return {
        "Id": image.id,
        "RepoTags": image.tags,
        "RepoDigests": image.digests,
        "Created": format_time(image.created),
        "Architecture": "amd64",
        "Os": "linux",
        "Size": image.size,
        "Config": {"Env": [], "Cmd": None, "Entrypoint": None, "Labels": {}, "ExposedPorts": {}} | image.settings,
        "RootFS": {"Type": "layers", "Layers": image.layers or [image.id]},
    }


def network(engine: Engine, record: Network) -> Body:
    """A network and its running containers."""
    pools = [{"Subnet": record.subnet, "Gateway": gateway_of(record)}] if record.subnet else []
    attached = {
        container.id: {"Name": container.name, "IPv4Address": f"{container.endpoints[record.name].address}/16"}
        for container in engine.containers.values()
        if container.running and record.name in container.endpoints
    }
    return {
        "Id": record.id,
        "Name": record.name,
        "Created": format_time(record.created),
        "Scope": "local",
        "Driver": record.driver,
        "EnableIPv6": False,
        "Internal": False,
        "IPAM": {"Driver": "default", "Config": pools},
        "Containers": attached,
        "Options": {},
        "Labels": record.labels,
    }


def volume(record: DockerVolume) -> Body:
    """A volume."""
    return {
        "Name": record.name,
        "Driver": "local",
        "Mountpoint": f"{ROOT}/volumes/{record.name}/_data",
        "CreatedAt": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(record.created)),
        "Labels": record.labels,
        "Options": {},
        "Scope": "local",
    }


def _state(container: DockerContainer, now: float) -> Body:
    run = container.last
    state: Body = {
        "Status": container.state,
        "Running": container.running,
        "Paused": container.state == "paused",
        "Restarting": container.state == "restarting",
        "OOMKilled": False,
        "Dead": False,
        "Pid": 1000 + int(container.id[:4], 16) if container.running else 0,
        "ExitCode": run.code,
        "Error": container.error,
        "StartedAt": format_time(run.started),
        "FinishedAt": format_time(run.finished),
    }
    health_status = health(container, now)
    return state | ({"Health": {"Status": health_status, "FailingStreak": 0, "Log": []}} if health_status else {})


def _network_settings(engine: Engine, container: DockerContainer) -> Body:
    ports: Body = dict.fromkeys(container.body.get("ExposedPorts") or {})
    for binding in engine.lifecycle.published.of(container):
        host_binding = {"HostIp": "127.0.0.1" if binding.loopback else "0.0.0.0", "HostPort": str(binding.host)}
        ports[binding.key] = [*(ports.get(binding.key) or []), host_binding]
    networks = _networks(engine, container)
    bridge = networks.get("bridge") or {}
    return {"Ports": ports, "Networks": networks, "IPAddress": bridge.get("IPAddress", "")}


def _networks(engine: Engine, container: DockerContainer) -> Body:
    return {
        name: _endpoint(engine.networks.find(name), container, endpoint)
        for name, endpoint in container.endpoints.items()
    }


def _endpoint(record: Network, container: DockerContainer, endpoint: NetworkEndpoint) -> Body:
    running = container.running
    return {
        "IPAMConfig": {"IPv4Address": endpoint.requested_address} if endpoint.requested_address else None,
        "Links": None,
        "Aliases": [*endpoint.aliases, container.id[:12]],
        "NetworkID": record.id,
        "EndpointID": container.id[::-1] if running else "",
        "Gateway": gateway_of(record) if running else "",
        "IPAddress": endpoint.address if running else "",
        "IPPrefixLen": int(record.subnet.rpartition("/")[2]) if running and record.subnet else 0,
    }


def _row_ports(container: DockerContainer, bindings: Sequence[PortBinding]) -> list[Body]:
    published: list[Body] = [
        {
            "IP": "127.0.0.1" if binding.loopback else "0.0.0.0",
            "PrivatePort": binding.inside,
            "PublicPort": binding.host,
            "Type": binding.protocol,
        }
        for binding in bindings
    ]
    bound = {binding.key for binding in bindings}
    exposed = (key for key in container.body.get("ExposedPorts") or {} if key not in bound and container.running)
    unpublished = (key.partition("/") for key in exposed)
    return published + [{"PrivatePort": int(number), "Type": kind or "tcp"} for number, _, kind in unpublished]


def _mounts(container: DockerContainer) -> list[Body]:
    mounts: list[Body] = [
        {
            "Type": "volume",
            "Name": name,
            "Source": f"{ROOT}/volumes/{name}/_data",
            "Destination": path,
            "Driver": "local",
            "RW": True,
        }
        for path, name in volumes_of(container).items()
    ]
    for bind in container.host.get("Binds") or ():
        source, _, rest = bind.partition(":")
        target, _, mode = rest.partition(":")
        if source.startswith("/"):
            mounts.append({"Type": "bind", "Source": source, "Destination": target, "Mode": mode, "RW": mode != "ro"})
    return mounts


def _ago(seconds: float) -> str:
    for size, name in ((86400, "days"), (3600, "hours"), (60, "minutes")):
        if seconds >= 2 * size:
            return f"{int(seconds // size)} {name}"
    if seconds < 1:
        return "Less than a second"
    return "1 second" if seconds < 2 else f"{int(seconds)} seconds"
