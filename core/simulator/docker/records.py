"""The stored records of containers, images, networks and volumes. Times are seconds since 1970."""

from __future__ import annotations

import secrets
from typing import Any, Literal

import msgspec

Body = dict[str, Any]
State = Literal["created", "running", "paused", "restarting", "exited"]

KILLED, TERMINATED = 137, 143
"""The exit status after SIGKILL, and after a SIGTERM that the process does not handle."""


def new_id() -> str:
    """A new id in the engine's format."""
    return secrets.token_hex(32)


class Run(msgspec.Struct):
    """A run of a container. `finished` is 0 while it is running. Only a job's has an `output` and a `result`."""

    started: float
    finished: float = 0.0
    code: int = 0
    output: str | None = None
    result: int | None = None


class NetworkEndpoint(msgspec.Struct):
    """A container's endpoint in a network; `requested_address` is empty for any address."""

    address: str = ""
    requested_address: str = msgspec.field(name="asked", default="")  # its key in the records of all releases
    aliases: list[str] = []


class DockerContainer(msgspec.Struct):
    """A container. `body` is its creation request, `boot` the id of the machine's boot in which it was last started.

    `stopped` means stopped by a user; `endpoints` are by network, `volumes` are its anonymous volumes by path.
    """

    id: str
    name: str
    created: float
    body: Body
    image: str
    state: State = "created"
    runs: list[Run] = []
    stopped: bool = False
    restarts: int = 0
    boot: str = ""
    error: str = ""
    endpoints: dict[str, NetworkEndpoint] = msgspec.field(
        name="places", default_factory=dict
    )  # its key in all releases
    volumes: dict[str, str] = {}

    @property
    def host(self) -> Body:
        """Its HostConfig."""
        host_config: Body = self.body.get("HostConfig") or {}
        return host_config

    @property
    def reference(self) -> str:
        """The image's name, as given in the request."""
        return str(self.body["Image"])

    @property
    def labels(self) -> dict[str, str]:
        """Its labels."""
        return dict(self.body.get("Labels") or {})

    @property
    def running(self) -> bool:
        """Whether its process exists."""
        return self.state in ("running", "paused")

    @property
    def last(self) -> Run:
        """Its current or last run."""
        return self.runs[-1] if self.runs else Run(0.0)

    @property
    def policy(self) -> tuple[str, int]:
        """Its restart policy and the largest number of restarts (0: no limit)."""
        policy = self.host.get("RestartPolicy") or {}
        return str(policy.get("Name") or "no"), int(policy.get("MaximumRetryCount") or 0)

    @property
    def mode(self) -> str:
        """Its network mode."""
        mode = str(self.host.get("NetworkMode") or "default")
        return "bridge" if mode == "default" else mode

    @property
    def tty(self) -> bool:
        """Whether it has a terminal, so that its output is a single stream."""
        return bool(self.body.get("Tty"))


class Image(msgspec.Struct):
    """An image and its names; only one from an archive has `layers`. `settings` are those of its configuration."""

    id: str
    created: float
    size: int
    tags: list[str] = []
    layers: list[str] = []
    settings: Body = {}
    digests: list[str] = []


class Network(msgspec.Struct):
    """A network. `subnet` is empty for "host" and "none"."""

    id: str
    name: str
    created: float
    driver: str = "bridge"
    subnet: str = ""
    labels: dict[str, str] = {}


class DockerVolume(msgspec.Struct):
    """A volume."""

    name: str
    created: float
    labels: dict[str, str] = {}


class DockerResources(msgspec.Struct):
    """All other records: images, networks and volumes."""

    images: list[Image] = []
    networks: list[Network] = []
    volumes: list[DockerVolume] = []
