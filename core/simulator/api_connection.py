"""A component's connection to the API server in its kubeconfig."""

from __future__ import annotations

import base64
import time
from collections.abc import Sequence
from typing import TYPE_CHECKING, Any
from urllib.parse import urlsplit

import yaml

from core.simulator.certificates import is_trusted
from core.simulator.etcd.cluster import EtcdCluster
from core.simulator.machine.program import ProgramFailed
from core.simulator.ports import LOOPBACK

if TYPE_CHECKING:
    from core.simulator.kubernetes.settings import ServerSettings
    from core.simulator.machine.machine import Machine
    from core.simulator.world import World

API_SERVER = "kube-apiserver"
BALANCER = "gondolier-balancer"
_CACHE_SECONDS = 0.1
"""Seconds for which a result is cached: components check the connection at every step."""


class ApiConnection:
    """The API server named in a kubeconfig, or one behind the balancer on the machine's loopback.

    Nothing is sent: components and objects live in one process.

    Raises:
        ProgramFailed: the kubeconfig does not exist or cannot be parsed.
    """

    def __init__(self, world: World, machine: Machine, kubeconfig: str) -> None:
        self._world = world
        cluster, user = _entries(machine, kubeconfig)
        self._machine = machine
        self._server = urlsplit(str(cluster["server"]))
        self._authority = base64.b64decode(cluster.get("certificate-authority-data", ""))
        self._certificate = base64.b64decode(user.get("client-certificate-data", ""))
        self._checked_at = -1.0
        self._cached: EtcdCluster | None = None

    def etcd_cluster(self) -> EtcdCluster | None:
        """The etcd cluster behind the API server, None while the server does not answer."""
        now = time.monotonic()
        if now > self._checked_at + _CACHE_SECONDS:
            self._checked_at, self._cached = now, self._find_etcd_cluster()
        return self._cached

    def usable(self) -> bool:
        """Whether the API server answers."""
        return self.etcd_cluster() is not None

    def _find_etcd_cluster(self) -> EtcdCluster | None:
        machine = api_server_behind(self._world, self._machine, self._server.hostname or "")
        return served_by(machine) if machine is not None and self._trusts(machine) else None

    def _trusts(self, machine: Machine) -> bool:
        """Whether both sides accept the other's certificate."""
        settings: ServerSettings | None = getattr(machine.units.service(API_SERVER).program, "settings", None)
        if settings is None:
            return False
        now = self._machine.clock()
        accepted = not self._certificate or is_trusted(self._certificate, settings.client_ca, now)
        return accepted and (not self._authority or is_trusted(settings.certificate, self._authority, now))


def served_by(machine: Machine) -> EtcdCluster | None:
    """The etcd cluster behind a machine's API server, None while it does not answer."""
    if not machine.powered:
        return None
    serving: EtcdCluster | None = getattr(machine.units.service(API_SERVER).program, "serving", None)
    return serving


def api_server_behind(world: World, machine: Machine, host: str) -> Machine | None:
    """The machine with the API server that the host in a client's kubeconfig resolves to."""
    if host not in LOOPBACK:
        return world.machine_at(host)
    balancer = machine.units.service(BALANCER).program
    hosts: Sequence[str] = getattr(balancer, "hosts", ())
    candidates = (world.machine_at(backend_host) for backend_host in hosts)
    return next(
        (candidate for candidate in candidates if candidate is not None and served_by(candidate) is not None), None
    )


def _entries(machine: Machine, path: str) -> tuple[dict[str, Any], dict[str, Any]]:
    """The cluster and the user in a kubeconfig."""
    content = machine.files.read(path)
    if content is None:
        raise ProgramFailed(f'error loading config file "{path}": open {path}: no such file or directory')
    try:
        kubeconfig = yaml.safe_load(content)
        user = (kubeconfig.get("users") or [{"user": {}}])[0]["user"]
        return {"server": kubeconfig["clusters"][0]["cluster"]["server"], **kubeconfig["clusters"][0]["cluster"]}, user
    except (yaml.YAMLError, LookupError, TypeError) as error:
        raise ProgramFailed(f'error loading config file "{path}": {error}') from error
