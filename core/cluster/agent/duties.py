"""The one service that works for a document on its machines, with the folders that systemd provides.

Each duty that has settings runs in a thread of its own, so that none waits for another. In a cluster, every control
plane runs the service, and the duties act on the one that is elected.
It needs only the standard library of Python 3.10.
"""

from __future__ import annotations

import json
import os
import signal
import ssl
import threading
from collections.abc import Iterator, Sequence
from concurrent.futures import FIRST_COMPLETED, ThreadPoolExecutor, wait
from http.client import HTTPSConnection
from pathlib import Path
from typing import Any, Protocol
from urllib.parse import urlsplit

from .gondolier_acme import settings as acme
from .gondolier_acme.agent import Agent
from .gondolier_acme.api import AnyApi, Api, Election, Lease
from .gondolier_acme.lego import Lego
from .gondolier_acme.machine import LocalMachine, Responder
from .gondolier_alarms.alerts import Alerts
from .gondolier_alarms.cluster import Cluster
from .gondolier_alarms.docker import DockerHost
from .gondolier_alarms.machine import ThisMachine
from .gondolier_alarms.settings import Settings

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
    ordering = acme.Settings(**fields) if (fields := _read(credentials / "settings.json")) else None
    alerting = Settings(**fields) if (fields := _read(credentials / "alerts.json")) else None
    machine = ThisMachine(state / "ledger.json")
    if alerting and not alerting.control_planes:
        yield Alerts(alerting, machine, DockerHost(alerting, machine, "/run/docker.sock"))
        return
    tls = ssl.create_default_context(cafile=credentials / "ca.crt")
    tls.load_cert_chain(credentials / "acme.crt", credentials / "acme.key")
    lease = _lease(ordering, alerting, tls)
    if ordering:
        threading.Thread(target=Responder((ordering.address, acme.PORT), webroot).serve_forever, daemon=True).start()
        records = LocalMachine(Lego(ordering, credentials, webroot), state / "records.json")
        yield Agent(ordering, lease.api, records, lease=lease, stopping=stopping)
    if alerting:
        yield (election := Election(lease))
        account = ordering.account if ordering else ""
        site = Cluster(alerting, machine, election, lambda address: _api(f"{address}:{_KUBELET_PORT}", tls), account)
        yield Alerts(alerting, machine, site)


def _lease(ordering: acme.Settings | None, alerting: Settings | None, tls: ssl.SSLContext) -> Lease:
    """With alerts, any API server will do, the machine's own first: one that is down is not yet the cluster's end."""
    if alerting:
        planes = {alerting.node: "", **alerting.control_planes}
        return Lease(AnyApi([_api(f"{address}:{_API_PORT}", tls) for address in planes.values()]), alerting.node)
    if ordering:
        return Lease(_api(urlsplit(ordering.server).netloc, tls), ordering.node)
    raise SystemExit("there are settings for no duty")


def _api(place: str, tls: ssl.SSLContext) -> Api:
    return Api(lambda: HTTPSConnection(place, timeout=10, context=tls))


def main() -> None:
    credentials, webroot, state = (
        Path(os.environ[f"{name}_DIRECTORY"]) for name in ("CREDENTIALS", "RUNTIME", "STATE")
    )
    stopping = threading.Event()
    # The interrupted thread may hold the event's lock.
    signal.signal(signal.SIGTERM, lambda *_: threading.Thread(target=stopping.set).start())
    serve(list(_duties(credentials, webroot, state, stopping)), stopping)


if __name__ == "__main__":
    main()
