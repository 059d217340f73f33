"""What a Docker host must be told of its applications for a rehearsal, because their containers do not have it."""

from __future__ import annotations

from typing import Any

from core.model.schema.container import Application, CommandProbe, HostPathVolume, HttpProbe, Probe
from core.model.schema.container_settings import file_owners
from core.model.schema.docker_host import DockerStandaloneHost


def declared_applications(host: DockerStandaloneHost) -> dict[str, dict[str, Any]]:
    """The applications with claims or host paths, with probes and ports as a pod has them; no variable's value."""
    described = {application.name: _described(application) for application in host.applications}
    return {name: fields for name, fields in described.items() if fields["claims"] or fields["paths"]}


def _described(application: Application) -> dict[str, Any]:
    probes = {"readinessProbe": application.probe, "livenessProbe": application.liveness}
    return {
        "claims": sorted(application.claims),
        "paths": sorted(volume.path for volume in application.volumes.values() if isinstance(volume, HostPathVolume)),
        "ports": [{"containerPort": port.port, "protocol": str(port.protocol)} for port in application.ports],
        "secrets": sorted(name for name, value in application.env.items() if not isinstance(value, str)),
        "files": application.file_texts,
        "secret_files": list(application.secret_files),
        "file_modes": application.file_modes,
        "file_owners": file_owners(application.files),
    } | {key: _probe(probe) for key, probe in probes.items() if probe}


def _probe(probe: Probe) -> dict[str, Any]:
    timing = {
        "initialDelaySeconds": probe.delay,
        "periodSeconds": probe.period,
        "timeoutSeconds": probe.timeout,
        "failureThreshold": probe.failures,
    }
    if isinstance(probe, CommandProbe):
        return timing | {"exec": {"command": list(probe.command)}}
    if isinstance(probe, HttpProbe):
        return timing | {"httpGet": {"port": probe.port, "path": probe.path}}
    return timing | {"tcpSocket": {"port": probe.port}}
