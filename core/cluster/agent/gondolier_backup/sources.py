"""What a machine has to save, and where a Docker host has it."""

from __future__ import annotations

import http.client
import json
import os
import socket
from contextlib import closing
from dataclasses import dataclass, field
from pathlib import Path

from .settings import JSON, Settings

_HOST, _ENVIRONMENT = "gondolier.io/host", "gondolier.io/environment"


@dataclass(frozen=True)
class Source:
    """A volume on this machine. The fields are those of a `SavedVolume`."""

    kind: str
    name: str
    directory: str
    persistent_volume: str = ""
    stamp: int = 0

    @property
    def key(self) -> str:
        return f"{self.kind} {self.name}"

    @property
    def place(self) -> str:
        """Its directory without links."""
        return os.path.realpath(self.directory)

    @property
    def awaits_restore(self) -> bool:
        """Whether it is empty only because a restore or a move, which has begun to unpack its data, was interrupted."""
        directory = Path(self.directory)
        if self.kind == "host-path":
            return [entry.name for entry in directory.iterdir()] == [".gondolier.incoming"]
        return directory.with_name(f".{directory.name}.incoming").exists() and not any(directory.iterdir())


@dataclass
class Found:
    """`omitted` has, by name, why a volume can be in no backup. `declared` are the keys of those that should exist."""

    sources: list[Source] = field(default_factory=list)
    omitted: dict[str, str] = field(default_factory=dict)
    declared: list[str] = field(default_factory=list)


def host_paths(settings: Settings) -> list[Source]:
    return [Source("host-path", name, path) for name, path in settings.host_paths.items()]


def docker_volumes(settings: Settings, engine: str = "/run/docker.sock") -> Found:
    """The same as `host_volumes` of `core/workloads/docker/volumes.py`."""
    found = Found(declared=[f"volume {name}" for name in settings.claims])
    for volume in _ask_engine(engine, "/volumes").get("Volumes") or ():
        labels = volume.get("Labels") or {}
        owner = (labels.get(_ENVIRONMENT, settings.environment), labels.get(_HOST))
        if volume["Name"] not in settings.claims and owner != (settings.environment, settings.component):
            continue
        if volume["Driver"] == "local" and not volume.get("Options"):
            found.sources.append(Source("volume", volume["Name"], volume["Mountpoint"]))
        else:
            found.omitted[volume["Name"]] = "it has another driver, or mount options"
    return found


def _ask_engine(engine: str, path: str) -> JSON:
    try:
        with closing(connection := http.client.HTTPConnection("docker")):
            connection.sock = socket.socket(socket.AF_UNIX)
            connection.sock.settimeout(60)
            connection.sock.connect(engine)
            connection.request("GET", path)
            if (answer := connection.getresponse()).status != 200:
                raise OSError(f"HTTP {answer.status}")
            return dict(json.load(answer))
    except (OSError, ValueError, http.client.HTTPException) as error:
        raise OSError(f"the Docker engine does not answer: {error}") from error
