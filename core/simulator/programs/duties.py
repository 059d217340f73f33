"""The service with a document's duties. It is Gondolier's real one, in a world with a stand-in for DNS and authorities.

Nothing leaves that world: a call of a webhook or a heartbeat address is a line in the machine's journal.
"""

from __future__ import annotations

import asyncio
import json
import threading
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from functools import partial
from http.client import HTTPSConnection
from typing import Any
from urllib.parse import urlsplit

from core.agent.alerts import settings as alerting
from core.agent.alerts.alerts import Alerts
from core.agent.alerts.cluster import Cluster
from core.agent.alerts.docker import DockerHost
from core.agent.certificates.election import Election, Lease
from core.agent.certificates.records import Record, Records, certificate_name
from core.agent.certificates.renewal import Renewal
from core.agent.certificates.settings import AcmeSettings
from core.agent.common.disk_space import Disk
from core.agent.common.kubernetes import AnyApi, Api
from core.agent.common.probe import Answer, Request
from core.simulator.addresses import host_of, socket_url
from core.simulator.gateway.watching import client_context
from core.simulator.machine.machine import Machine
from core.simulator.machine.probing import answer_of
from core.simulator.machine.program import Context, program
from core.simulator.network.tls import LIFETIME, new_pair
from core.simulator.programs.agent_services import AgentService, ThreadMachine, Work

_FOLDER, _HOST_SETTINGS = "/etc/kubernetes/acme", "/etc/gondolier/alerts.json"
_KEYS = (f"{_FOLDER}/ca.crt", "/etc/kubernetes/pki/acme.crt", "/etc/kubernetes/pki/acme.key")
_TICK = 1.0


class _Ordering:
    """A machine for the duty that orders certificates; they are self-signed.

    Every name leads to the gateways, except those below `.invalid`, which never exist (RFC 6761).
    """

    def __init__(self, settings: AcmeSettings) -> None:
        self._settings = settings
        self._records: Records = {}

    def load(self) -> Records:
        return self._records

    def save(self, records: Records) -> None:
        self._records = records

    def resolve(self, host: str) -> list[str]:
        return []

    def is_reached(self, host: str, gateway: str = "") -> bool:
        return not host.endswith(".invalid")

    def run_lego(self, host: str, records: Records) -> tuple[Records, str]:
        if not self.is_reached(host):
            return {}, "the simulated authority finds no such name"
        files = dict(zip(("host.crt", "host.key"), map(bytes.decode, new_pair(host)), strict=True))
        record = Record(self._settings.account, files, now := time.time(), now + LIFETIME.total_seconds())
        return {certificate_name(self._settings.directory, host): record}, ""


class _Watched(ThreadMachine):
    """Implements `WatchedMachine`."""

    def __init__(self, context: Context, ledger: str) -> None:
        super().__init__(context)
        self._ledger = ledger

    def load(self) -> str:
        return self.read(self._ledger)

    def save(self, ledger: str) -> None:
        self.write(self._ledger, ledger)

    def disks(self, paths: Sequence[str]) -> list[Disk]:
        return [_disk(self._machine, tuple(paths))]

    def probe(self, requests: Sequence[Request]) -> list[Answer]:
        return [self._on_loop(partial(answer_of, self._machine, request)) for request in requests]

    def is_alive(self, address: str) -> bool:
        return (peer := self._context.world.machine_at(address)) is not None and peer.powered

    def call(self, url: str, body: bytes | None, headers: Mapping[str, str]) -> int:
        self.log("simulated: GET of the heartbeat" if body is None else f"simulated: POST {body.decode()}")
        return 200


class _Kubelet(Api):
    """The summary of a machine's kubelet."""

    def __init__(self, machine: Machine | None) -> None:
        self._machine = machine

    def get(self, path: str) -> dict[str, Any]:
        if self._machine is None or not self._machine.units.is_active("kubelet"):
            raise ConnectionRefusedError
        disk = _disk(self._machine, ())
        sizes = {"capacityBytes": disk.size, "availableBytes": disk.free}
        return {"node": {"fs": sizes | {"inodes": disk.inodes, "inodesFree": disk.free_inodes}}}


def _disk(machine: Machine, paths: tuple[str, ...]) -> Disk:
    size = machine.record.spec.disk
    return Disk(paths, size, 0 if machine.world.faults.active("disk-full", machine) else size * 9 // 10, 0, 0)


@program("agent-duties", "core.cluster.agent.duties", "gondolier_acme")
class Duties(AgentService):
    """Runs each duty in a thread, because their requests block."""

    def _work(self) -> Work:
        return map(_run, list(self._of_host() if "alerts" in self._context.unit else self._of_control_plane()))

    def _of_host(self) -> Iterator[Any]:
        self._context.require_files(_HOST_SETTINGS)
        settings = alerting.AlertSettings(**json.loads(self._files.text(_HOST_SETTINGS)))
        machine = _Watched(self._context, "/var/lib/gondolier-alerts/ledger.json")
        yield Alerts(settings, machine, DockerHost(settings, machine, self._engine), machine.log)

    def _of_control_plane(self) -> Iterator[Any]:
        self._context.require_files(*_KEYS)
        machine, account = _Watched(self._context, "/var/lib/private/gondolier-acme/ledger.json"), ""
        if text := self._files.text(f"{_FOLDER}/settings.json"):
            settings = AcmeSettings(**json.loads(text))
            account = settings.account
            api = Api(self._connector(settings.server))
            yield Renewal(settings, api, _Ordering(settings), machine.log)
        if text := self._files.text(f"{_FOLDER}/alerts.json"):
            yield from self._alerting(alerting.AlertSettings(**json.loads(text)), machine, account)

    def _alerting(self, settings: alerting.AlertSettings, machine: _Watched, account: str) -> Iterator[Any]:
        addresses, world = {settings.node: "", **settings.control_planes}.values(), self._context.world
        api = AnyApi([Api(self._connector(f"https://{address}:6443")) for address in addresses])
        yield (election := Election(Lease(api, settings.node)))
        site = Cluster(settings, machine, election, lambda at: _Kubelet(world.machine_at(at)), account)
        yield Alerts(settings, machine, site, machine.log)

    def _connector(self, url: str) -> Callable[[], HTTPSConnection]:
        tls = client_context(*(self._files.read(path) or b"" for path in _KEYS))
        # From the machine's own address, so that the connection does not count as use of the world.
        server, source = urlsplit(socket_url(url)).netloc, (host_of(self._context.machine.address), 0)
        return lambda: HTTPSConnection(server, timeout=10, source_address=source, context=tls)


async def _run(duty: Any) -> None:
    try:
        while True:
            await asyncio.to_thread(duty.tick)
            await asyncio.sleep(_TICK)
    finally:
        getattr(duty, "stopping", threading.Event()).set()
