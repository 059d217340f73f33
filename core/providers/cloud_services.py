"""The interface of providers whose cloud gives volumes and load balancers to the software in a cluster."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Protocol, runtime_checkable

from core.engine.step import Report
from core.machines.state import File

FOLDER = "/etc/kubernetes/cloud"
"""Where control planes have the cloud's settings, and where the pods that use them see them."""

SETTINGS = f"{FOLDER}/cloud.conf"


@dataclass(frozen=True, slots=True)
class CloudClient:
    """What a cluster's pods need to use the cloud.

    `name` is in the marks of what they create. `zoned_volumes` is whether each zone of machines is one of volumes.
    """

    name: str = "unknown"
    files: tuple[File, ...] = ()
    zoned_volumes: bool = False
    file: str = SETTINGS


class CloudServices(Protocol):
    """A cloud as the clusters of one environment use it; each has a login of its own where the cloud can give one."""

    async def offered(self) -> frozenset[str]:
        """The names of the add-ons whose service the cloud has."""
        ...

    async def shares_login(self) -> bool:
        """Whether clusters get the operator's own login, because it cannot create others."""
        ...

    async def has_login(self, cluster: str) -> bool: ...

    async def create_login(self, cluster: str, secret: str, report: Report) -> None: ...

    async def remove_login(self, cluster: str, report: Report) -> None: ...

    async def client(self, cluster: str, secret: str, *, volumes: bool) -> CloudClient: ...


@runtime_checkable
class ServesClusters(Protocol):
    """A provider with such a cloud."""

    @property
    def services(self) -> CloudServices: ...
