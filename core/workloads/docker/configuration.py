"""Builds the configuration of an application's container on a Docker host; deterministic, and without I/O."""

from __future__ import annotations

import hashlib
import io
import tarfile
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import Any

import msgspec

from core.agent.common.quantities import memory_bytes, nano_processors
from core.model.schema.container import (
    Application,
    ApplicationPort,
    ClaimVolume,
    CommandProbe,
    HostPathVolume,
    HttpProbe,
    Probe,
    TemporaryVolume,
)
from core.model.schema.container_settings import DEFAULT_MODE, file_owners
from core.model.schema.scope import Protocol, Scope
from core.store.vault import MarkedSecret
from core.support.errors import Refusal
from core.workloads.docker import labels
from core.workloads.variable_expansion import expand_non_secret, expand_variables, referenced_variables
from core.workloads.variables import Value, is_file, text_of

Configuration = dict[str, Any]

_SECOND = 10**9
_LOGS = {"Type": "json-file", "Config": {"max-size": "10m", "max-file": "3"}}


@dataclass(frozen=True, slots=True)
class Placement:
    """An application's address on the host's container network, and the host port of each published port."""

    address: str
    ports: Mapping[ApplicationPort, int]


def container_configuration(
    owner: labels.Owner,
    application: Application,
    values: Mapping[str, Value],
    placement: Placement,
    cgroup_parent: str = "",
) -> Configuration:
    """The request body that creates the application's container, labelled with the declaration's digest.

    Raises:
        Refusal: an argument refers to a secret, which every user of the machine could read there; or an
            `owner` is a name.
    """
    _check_owners(application)
    files, values = _file_marks(application, values), expand_variables(values)
    body: Configuration = {
        "Image": application.image,
        "Hostname": application.name,
        "Env": [f"{name}={text_of(value)}" for name, value in sorted(values.items())],
        "ExposedPorts": {_key(port): {} for port in application.ports},
        "HostConfig": _host_configuration(application, placement, cgroup_parent),
        "NetworkingConfig": {
            "EndpointsConfig": {
                labels.NETWORK: {"IPAMConfig": {"IPv4Address": placement.address}, "Aliases": [application.name]}
            }
        },
    }
    body |= _process(application)
    if application.entrypoint:
        body["Entrypoint"] = [_argument(word, application.name, values) for word in application.entrypoint]
    if application.command:
        body["Cmd"] = [_argument(argument, application.name, values) for argument in application.command]
    if check := _health(_expanded_probe(application.probe, values)):
        body["Healthcheck"] = check
    if liveness := _expanded_probe(application.liveness, values):
        body["Labels"] = {labels.LIVENESS: liveness.model_dump_json()}
    container_labels = _labels(owner, application, placement, digest(body, values, files))
    return body | {"Labels": body.get("Labels", {}) | container_labels}


def _check_owners(application: Application) -> None:
    """The engine takes only numbers from an archive."""
    for path, volume in application.volumes.items():
        if isinstance(volume, ClaimVolume) and isinstance(volume.owner, str):
            fix = "write its number; without `owner`, a new volume has the owner that the image has at that path"
            raise Refusal(
                f"the `owner` of {path} is a name, which Docker cannot look up", where=application.name, fix=fix
            )


def digest(body: Configuration, values: Mapping[str, Value], files: Mapping[str, object]) -> str:
    """The digest of the whole declaration; secrets are represented by their marks."""
    marks = {name: value.mark if isinstance(value, MarkedSecret) else value for name, value in values.items()}
    content = body | {"Env": sorted(marks.items()), "Files": sorted(files.items())}
    return hashlib.sha256(msgspec.json.encode(content, order="sorted")).hexdigest()[:16]


def _file_marks(application: Application, values: Mapping[str, Value]) -> dict[str, object]:
    """What identifies each file in the digest."""
    marks = {path: value.mark for path, value in values.items() if is_file(path) and isinstance(value, MarkedSecret)}
    contents: dict[str, object] = {**application.file_texts, **marks}
    contents |= {path: (contents[path], mode) for path, mode in application.file_modes.items()}
    return contents | {path: (contents[path], ids) for path, ids in file_owners(application.files).items()}


def _process(application: Application) -> Configuration:
    settings = {
        "User": application.user,
        "WorkingDir": application.working_directory,
        "StopTimeout": application.grace_period,
    }
    return {key: value for key, value in settings.items() if value}


def _permissions(application: Application) -> Configuration:
    settings = {
        "CapAdd": list(application.capabilities.add),
        "CapDrop": list(application.capabilities.drop),
        "ShmSize": application.shared_memory and memory_bytes(application.shared_memory),
    }
    return {key: value for key, value in settings.items() if value}


def archive(application: Application, values: Mapping[str, Value]) -> bytes:
    """The application's files as a tar archive for a container's root directory."""
    secrets = {path: value.data for path, value in values.items() if is_file(path) and isinstance(value, MarkedSecret)}
    files = {path: text.encode() for path, text in application.file_texts.items()} | secrets
    packed, owners = io.BytesIO(), file_owners(application.files)
    with tarfile.open(fileobj=packed, mode="w") as tar:
        for directory in _writable_directories(application):
            tar.addfile(directory)
        for path, content in sorted(files.items()):
            entry = tarfile.TarInfo(path.lstrip("/"))
            entry.size, entry.mode = len(content), application.file_modes.get(path, DEFAULT_MODE)
            entry.uid, entry.gid = owners.get(path, (0, 0))
            tar.addfile(entry, io.BytesIO(content))
    return packed.getvalue()


def _writable_directories(application: Application) -> Iterator[tarfile.TarInfo]:
    """Docker gives a new volume the owner that the image has there, which another `user` is not.

    As in a pod, everybody may write to a temporary volume, and a claim belongs to its `owner`.
    """
    for path, volume in sorted(application.volumes.items()) if application.user else ():
        entry = tarfile.TarInfo(path.strip("/"))
        entry.type, entry.mode = tarfile.DIRTYPE, 0o777
        if isinstance(volume, TemporaryVolume):
            yield entry
        elif isinstance(volume, ClaimVolume) and isinstance(volume.owner, int) and not volume.read_only:
            entry.uid, entry.mode = volume.owner, 0o755
            yield entry


def container_name(application: str) -> str:
    """The name of an application's container: the application's name, which is unique on its host."""
    return application


def _labels(
    owner: labels.Owner, application: Application, placement: Placement, declaration_digest: str
) -> dict[str, str]:
    allocated = ",".join(f"{number}:{_key(port)}" for port, number in placement.ports.items())
    return owner.labels | {
        labels.APPLICATION: application.name,
        labels.DIGEST: declaration_digest,
        labels.ALLOCATED: allocated,
        **({labels.LISTENS: str(port)} if (port := _port_to_await(application)) else {}),
    }


def _port_to_await(application: Application) -> int | None:
    if application.probe:
        return None if isinstance(application.probe, CommandProbe) else application.probe.port
    return next((port.port for port in application.ports if port.protocol is Protocol.TCP and port.check), None)


def beside(body: Configuration, address: str) -> Configuration:
    """The body of a second container of an application, which no client finds: it has another address.

    Docker forwards connections only to published ports, so it publishes them on loopback, under any free number.
    """
    network = {"EndpointsConfig": {labels.NETWORK: {"IPAMConfig": {"IPv4Address": address}}}}
    ports = {port: [{"HostIp": "127.0.0.1", "HostPort": ""}] for port in body["HostConfig"]["PortBindings"]}
    host_config = body["HostConfig"] | {"PortBindings": ports}
    # The network's DNS also answers for a host name (`buildEndpointDNSNames` in moby's container_operations.go).
    return body | {"Hostname": "", "HostConfig": host_config, "NetworkingConfig": network}


def _host_configuration(application: Application, placement: Placement, cgroup_parent: str) -> Configuration:
    host_config: Configuration = {
        "PortBindings": {_key(port): [{"HostPort": str(number)}] for port, number in placement.ports.items()},
        # Binds, not mounts, because the engine then creates missing directories on the machine.
        "Binds": [
            f"{volume.path}:{path}{':ro' * volume.read_only}"
            for path, volume in sorted(application.volumes.items())
            if isinstance(volume, HostPathVolume)
        ],
        "Mounts": [
            _mount(path, volume)
            for path, volume in sorted(application.volumes.items())
            if not isinstance(volume, HostPathVolume)
        ],
        "RestartPolicy": {"Name": "unless-stopped"},
        "Privileged": application.privileged,
        "LogConfig": _LOGS,
        "NetworkMode": labels.NETWORK,
        **_limits(application),
        **_permissions(application),
    }
    return host_config | ({"CgroupParent": cgroup_parent} if cgroup_parent else {})


def _mount(path: str, volume: TemporaryVolume | ClaimVolume) -> Configuration:
    if isinstance(volume, ClaimVolume):
        return {"Type": "volume", "Source": volume.claim, "Target": path, "ReadOnly": volume.read_only}
    return {"Type": "volume", "Target": path}


def _limits(application: Application) -> Configuration:
    limits, requests = application.resources.limits, application.resources.requests
    settings: Configuration = {}
    if limits.cpu:
        settings["NanoCpus"] = nano_processors(limits.cpu)
    if limits.memory:
        settings["Memory"] = memory_bytes(limits.memory)
    if requests.memory:
        settings["MemoryReservation"] = memory_bytes(requests.memory)
    return settings


def _health(probe: Probe | None) -> Configuration:
    """Docker's health check. It runs inside the container, so only commands use it; other probes run outside."""
    if not isinstance(probe, CommandProbe):
        return {}
    return {"Test": ["CMD", *probe.command]} | _timing(probe)


def _timing(probe: Probe) -> Configuration:
    return {
        "StartPeriod": probe.delay * _SECOND,
        "Interval": probe.period * _SECOND,
        "Timeout": probe.timeout * _SECOND,
        "Retries": probe.failures,
    }


def external_probe(application: Application) -> tuple[int, str | None] | None:
    """The container port to probe from outside, and the path for an HTTP probe; None if there is no such probe."""
    probe = application.probe
    if isinstance(probe, HttpProbe):
        return probe.port, probe.path
    if probe is None or isinstance(probe, CommandProbe):
        return None
    return probe.port, None


def host_ports(application: Application) -> list[ApplicationPort]:
    """The application's ports that are published on the host, because they are used from outside it.

    A Docker host is not a cluster, so a port of scope `internal` is visible only to the host's own containers.
    """
    return [port for port in application.ports if port.scope.includes(Scope.CLOUD)]


def _key(port: ApplicationPort) -> str:
    return f"{port.port}/{str(port.protocol).lower()}"


def _argument(argument: str, application: str, values: Mapping[str, Value]) -> str:
    """An argument with `$(VARIABLE)` replaced, as in Kubernetes; references to unknown variables are kept."""
    for name, value in referenced_variables(argument, values).items():
        if isinstance(value, MarkedSecret):
            raise Refusal(
                f"the arguments refer to the secret variable {name}",
                where=application,
                fix="read the variable in a shell inside the container instead",
            )
    return expand_non_secret(argument, values)


def _expanded_probe(probe: Probe | None, values: Mapping[str, Value]) -> Probe | None:
    if not isinstance(probe, CommandProbe):
        return probe
    return probe.model_copy(
        update={"command": tuple(expand_non_secret(argument, values) for argument in probe.command)}
    )
