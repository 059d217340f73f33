"""The agent's loop: wait for changes, serve, write the status."""

from __future__ import annotations

import contextlib
import json
import os
import queue
import signal
import socket
import time
from collections.abc import Iterable
from dataclasses import replace
from pathlib import Path

from core.agent.common.files import read_file, write_file
from core.agent.common.records import JSON
from core.agent.gateway.decisions import Publication, publications, status_row
from core.agent.gateway.machine import Failure
from core.agent.gateway.objects import GATEWAYS_NAME, GATEWAYS_PATH, Gateways, gateways_of, service_of, slice_of
from core.agent.gateway.reports import now, reports
from core.agent.gateway.servers import Haproxy, Nftables
from core.agent.gateway.settings import GatewaySettings, read_settings
from core.agent.gateway.watching import Reporter, Watch

STOP = "\0stop"


def collect(changes: queue.SimpleQueue[str], settings: GatewaySettings) -> list[str] | None:
    """Wait for changes until they pause (at most ten such pauses); empty after a tick without any, None to stop."""
    reasons: list[str] = []
    with contextlib.suppress(queue.Empty):
        reasons.append(changes.get(timeout=settings.tick))
        end = time.monotonic() + 10 * settings.quiet
        while time.monotonic() < end and reasons[-1] != STOP:
            reasons.append(changes.get(timeout=settings.quiet))
    return None if STOP in reasons else reasons


def summary(reasons: Iterable[str]) -> str:
    """Reasons for a reload in one line."""
    distinct = sorted(set(reasons) - {""}) or ["what is in force was not what it should be"]
    return "; ".join(distinct[:3]) + (f" and {len(distinct) - 3} more" if len(distinct) > 3 else "")


class Gateway:
    """Turns what the watches hold into what this machine serves, and says so in the status file."""

    def __init__(self, settings: GatewaySettings) -> None:
        self.settings = settings
        self.changes: queue.SimpleQueue[str] = queue.SimpleQueue()
        self.services = Watch(settings, "/api/v1/services", service_of, self.changes)
        self.slices = Watch(settings, "/apis/discovery.k8s.io/v1/endpointslices", slice_of, self.changes)
        self.gateways = Watch(
            settings, GATEWAYS_PATH, gateways_of, self.changes, fieldSelector=f"metadata.name={GATEWAYS_NAME}"
        )
        self.watches = self.services, self.slices, self.gateways
        self.reporter = Reporter(settings)
        self.path = Path(settings.state_dir) / "status.json"
        self.status: JSON = self._last_status()
        self.haproxy = Haproxy(settings, self.status["applied"])
        self.nftables = Nftables(settings)
        self._rules_due = 0.0

    def run(self) -> None:
        """Work until STOP comes."""
        self.haproxy.prepare()
        for thread in (*self.watches, self.reporter):
            thread.start()
        notify("READY=1")
        while (reasons := collect(self.changes, self.settings)) is not None:
            if all(watch.synced for watch in self.watches):
                self.serve(summary(reasons))
            self.write_status()

    def serve(self, reason: str) -> None:
        """One pass: decide, put in force, report."""
        gateways = next(iter(self.gateways.snapshot()), Gateways({}))
        services, addresses, self.status["errors"] = gateways.view(self.services.snapshot()), gateways.addresses, []
        reserved, taken = self.settings.reserved_ports, self.haproxy.taken()
        decided = publications(
            services, self.slices.snapshot(), reserved, taken, bool(addresses), open_ports=self.settings.open_ports
        )
        shown = self._publish(decided, reason)
        self.status["services"] = [
            status_row(each) for each in sorted(shown, key=lambda p: (p.namespace, p.name, p.port))
        ]
        self.reporter.tell(reports(services, shown, self.settings.node, addresses))

    def _publish(self, entries: list[Publication], reason: str) -> list[Publication]:
        """Give each server its part; the answer is what became of all."""
        if time.monotonic() >= self._rules_due:
            # Whatever else on the machine flushes rules takes ours along.
            self.nftables.applied, self._rules_due = None, time.monotonic() + self.settings.resync
        wanted = self.haproxy.bindable([each for each in entries if each.has_port and each.protocol == "TCP"])
        tcp = self._put_in_force(self.haproxy, wanted, reason)
        udp = [each for each in entries if each.state == "served" and each.protocol == "UDP"]
        ruled = self._put_in_force(self.nftables, udp + [each for each in tcp if each.state == "no endpoints"])
        rest = [each for each in entries if not each.has_port or (each.protocol == "UDP" and each.state != "served")]
        return [*tcp, *(each for each in ruled if each.protocol == "UDP"), *rest]

    def _put_in_force(
        self, server: Haproxy | Nftables, wanted: list[Publication], reason: str = ""
    ) -> list[Publication]:
        try:
            good, bad = server.judge(wanted)
            if server.install(good) and reason:
                self._note_reload(reason)
            return good + bad
        except (Failure, OSError) as error:
            print(f"error: {error}", flush=True)
            self.status["errors"].append(str(error))
            return [
                each if server.serves(each) else replace(each, state="invalid", message=str(error)) for each in wanted
            ]

    def _note_reload(self, reason: str) -> None:
        print(f"reload: {reason}", flush=True)
        self.status["reloads"] += 1
        self.status["last_reload"] = {"at": now(), "reason": reason}

    def write_status(self) -> None:
        """Say what is; `since` is when the API was last lost or found."""
        api = self.status["api"]
        connected = all(watch.connected for watch in self.watches)
        if connected != api["connected"] or not api["since"]:
            api.update(connected=connected, since=now())
            print(
                "the API is connected" if connected else "the API is away: the last good configuration stays",
                flush=True,
            )
        api["error"] = self.services.error or self.slices.error or self.gateways.error
        self.status.update(updated=now(), node=self.settings.node, applied=self.haproxy.applied)
        write_file(self.path, json.dumps(self.status) + "\n")

    def _last_status(self) -> JSON:
        """What the process before us knew: it still holds until the API has been heard."""
        fresh: JSON = {"services": [], "reloads": 0, "last_reload": None, "applied": "", "errors": []}
        self.path.parent.mkdir(parents=True, exist_ok=True)
        with contextlib.suppress(ValueError):
            known: JSON = json.loads(read_file(self.path))
            fresh.update({name: known[name] for name in fresh if name in known})
        return {**fresh, "api": {"connected": False, "since": "", "error": ""}}


def notify(text: str) -> None:
    """Tell systemd, where it started us; once, for HAProxy's check would speak up there too."""
    if place := os.environ.pop("NOTIFY_SOCKET", ""):
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as channel:
            channel.sendto(text.encode(), "\0" + place[1:] if place.startswith("@") else place)


def main(settings: str) -> None:
    """Run until SIGTERM; what is served then stays served."""
    gateway = Gateway(read_settings(settings))
    for number in (signal.SIGTERM, signal.SIGINT):
        signal.signal(number, lambda *_: gateway.changes.put(STOP))
    gateway.run()
