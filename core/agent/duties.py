"""The one service that works for a document on its machines, with the folders that systemd provides.

Each duty that has settings runs in a thread of its own, so that none waits for another. In a cluster, every control
plane runs the service, and the duties act on the one that is elected.
"""

from __future__ import annotations

import json
import os
import signal
import ssl
import threading
from collections.abc import Iterator, Sequence
from concurrent.futures import FIRST_COMPLETED, ThreadPoolExecutor, wait
from pathlib import Path
from typing import Any, Protocol
from urllib.parse import urlsplit

from core.agent.alerts.alerts import Alerts
from core.agent.alerts.cluster import Cluster
from core.agent.alerts.docker import DockerHost
from core.agent.alerts.machine import AlertingMachine
from core.agent.alerts.settings import AlertSettings
from core.agent.certificates import settings as acme
from core.agent.certificates.election import Election, Lease
from core.agent.certificates.lego import Lego
from core.agent.certificates.machine import LocalMachine, Responder
from core.agent.certificates.renewal import Renewal
from core.agent.common import docker
from core.agent.common.kubernetes import AnyApi, api_at, client_tls

_API_PORT, _KUBELET_PORT = 6443, 10250


class Duty(Protocol):
    pause: float

    def tick(self) -> None:
        """Do what is due; what fails stays due."""


def serve(duties: Sequence[Duty], stopping: threading.Event) -> None:
    """Run the duties until `stopping` is set. A defect of one ends all, so that systemd starts the service anew."""

    def repeat(duty: Duty) -> None:
        while not stopping.is_set():
            duty.tick()
            stopping.wait(duty.pause)

    with ThreadPoolExecutor(len(duties)) as pool:
        ended, _ = wait([pool.submit(repeat, duty) for duty in duties], return_when=FIRST_COMPLETED)
        stopping.set()
    for future in ended:
        future.result()


def _read(file: Path) -> dict[str, Any]:
    return dict(json.loads(file.read_text(encoding="utf-8"))) if file.exists() else {}


def _duties(credentials: Path, webroot: Path, state: Path, stopping: threading.Event) -> Iterator[Duty]:
    ordering = acme.AcmeSettings(**fields) if (fields := _read(credentials / "settings.json")) else None
    alerting = AlertSettings(**fields) if (fields := _read(credentials / "alerts.json")) else None
    machine = AlertingMachine(state / "ledger.json")
    if alerting and not alerting.control_planes:
        yield Alerts(alerting, machine, DockerHost(alerting, machine, docker.SOCKET))
        return
    tls = client_tls(credentials / "ca.crt", credentials / "acme.crt", credentials / "acme.key")
    lease = _lease(ordering, alerting, tls)
    if ordering:
        threading.Thread(target=Responder((ordering.address, acme.PORT), webroot).serve_forever, daemon=True).start()
        records = LocalMachine(Lego(ordering, credentials, webroot), state / "records.json")
        yield Renewal(ordering, lease.api, records, lease=lease, stopping=stopping)
    if alerting:
        yield (election := Election(lease))
        account = ordering.account if ordering else ""
        site = Cluster(alerting, machine, election, lambda address: api_at(f"{address}:{_KUBELET_PORT}", tls), account)
        yield Alerts(alerting, machine, site)


def _lease(ordering: acme.AcmeSettings | None, alerting: AlertSettings | None, tls: ssl.SSLContext) -> Lease:
    """With alerts, any API server will do, the machine's own first: one that is down is not yet the cluster's end."""
    if alerting:
        planes = {alerting.node: "", **alerting.control_planes}
        return Lease(AnyApi([api_at(f"{address}:{_API_PORT}", tls) for address in planes.values()]), alerting.node)
    if ordering:
        return Lease(api_at(urlsplit(ordering.server).netloc, tls), ordering.node)
    raise SystemExit("there are settings for no duty")


def main() -> None:
    credentials, webroot, state = (
        Path(os.environ[f"{name}_DIRECTORY"]) for name in ("CREDENTIALS", "RUNTIME", "STATE")
    )
    stopping = threading.Event()
    # The interrupted thread may hold the event's lock.
    signal.signal(signal.SIGTERM, lambda *_: threading.Thread(target=stopping.set).start())
    serve(list(_duties(credentials, webroot, state, stopping)), stopping)
