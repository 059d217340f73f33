"""A cluster of one machine and a Docker host tell a real ntfy of their faults, without a server.

The tests are one story: each finds the machines as the one before left them.
"""

from __future__ import annotations

import asyncio
import json
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest

from core.providers.nspawn.provider import NspawnCloud
from tests.kubernetes.lab import Lab, Wire, registry_running
from tests.kubernetes.probes import curl, eventually
from tests.mirror import ntfy, store
from tests.peers.programs import running

pytestmark = [pytest.mark.long, pytest.mark.timeout(1200)]

WIRE = Wire("alerts-registry", "alertreg0", "alertreg1", "10.78.6.1", "10.78.6.2")
NTFY, SUBNET = f"{WIRE.registry_address}:8090", "10.86.0.0/24"
BOTH = ("alpha", "box")
SITE = {
    "name": "site",
    "image": "nginx:1.30",
    "ports": [{"port": 80, "scope": "public"}],
    "probe": {"kind": "http", "port": 80, "path": "/"},
}


def messages(topic: str) -> list[dict[str, Any]]:
    """As a subscriber gets them."""
    return [json.loads(line) for line in curl(f"http://{NTFY}/hidden-{topic}/json?poll=1").splitlines()]


def beats(component: str) -> int:
    return len(messages(f"{component}-beat"))


@dataclass
class Site:
    """`read` counts the events of each component that the tests have seen."""

    lab: Lab
    addresses: dict[str, str]
    read: dict[str, int]

    def shell(self, component: str, command: str) -> str:
        return self.lab.ssh("site", self.addresses[component], command)

    def next_event(self, component: str) -> dict[str, Any]:
        eventually(lambda: len(messages(component)) > self.read[component], f"{component} sends an event", 240)
        self.read[component] += 1
        print(event := messages(component)[self.read[component] - 1])
        return event

    def recovers(self, component: str) -> None:
        assert self.next_event(component)["message"].startswith(f"site/{component} is well again after ")

    def is_quiet(self, *components: str) -> None:
        """Wait for two more heartbeats, in which time no event may come."""
        wanted = {name: beats(name) + 2 for name in components}
        eventually(lambda: all(beats(name) >= count for name, count in wanted.items()), "two heartbeats", 300)
        assert {name: messages(name)[count:] for name, count in self.read.items()} == {name: [] for name in BOTH}


def alerts(home: Path, component: str) -> dict[str, object]:
    """ntfy publishes a message for each GET of a topic's `trigger`."""
    (home / f"{component}.hook").write_text(f"http://{NTFY}/hidden-{component}\n")
    (home / f"{component}.beat").write_text(f"http://{NTFY}/hidden-{component}-beat/trigger\n")
    webhook, heartbeat = ({"file": f"{home}/{component}.{suffix}"} for suffix in ("hook", "beat"))
    return {"webhook": webhook, "format": "ntfy", "heartbeat": heartbeat}


def document(lab: Lab) -> str:
    box, alpha = (
        {"name": name, "registry": {"mirror": lab.registry}, "alerts": alerts(lab.home, name)} for name in BOTH[::-1]
    )
    alpha |= {"version": store.kubernetes(), "workers": {"count": 0}, "gateways": {"count": 0}}
    components = [
        {"kind": "KubernetesCluster", **alpha, "addons": {"metrics": False, "storage": False}},
        {"kind": "KubernetesPod", "name": "web", "cluster": "alpha", "replicas": 1, "applications": [SITE]},
        {"kind": "DockerStandaloneHost", **box, "applications": [SITE]},
    ]
    return json.dumps(
        {"environment": "site", "provider": {"kind": "nspawn", "subnet": SUBNET}, "components": components}
    )


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Site]:
    home = tmp_path_factory.mktemp("home")
    images = ("pause", "coredns", "calico-node", "calico-cni", "calico-kube-controllers", "nginx")
    serve = ["ip", "netns", "exec", WIRE.namespace, ntfy.ensure(), "serve", f"--listen-http={NTFY}"]
    # The tests poll more often than ntfy allows a visitor.
    serve += [f"--visitor-request-limit-exempt-hosts={WIRE.host_address}"]
    with registry_running(WIRE, images) as registry, running(serve, home / "ntfy.log"):
        (lab := Lab(home, registry)).configure()
        (home / "site.yaml").write_text(document(lab))
        try:
            print(report := lab.run("up", str(home / "site.yaml"), "--yes", timeout=1000))
            assert "hidden-" not in report
            addresses = {name: lab.component("site", name)["nodes"][0]["address"] for name in BOTH}
            yield Site(lab, addresses, dict.fromkeys(BOTH, 0))
        finally:
            lab.run("destroy", "site", "--yes", code=None)


def test_a_deployment_ends_in_heartbeats_and_no_event(site: Site) -> None:
    assert site.lab.plan("site") == []
    site.is_quiet(*BOTH)


def test_an_outage_of_an_application_and_its_end(site: Site) -> None:
    site.shell("alpha", "kubectl scale deployment web --replicas=0")
    container = site.shell("box", "docker stop $(docker ps --quiet)").strip()
    for component, cause in zip(BOTH, ("web/site at port 80: ", "site: exited"), strict=True):
        event = site.next_event(component)
        assert event["message"].startswith(f"site/{component}: down: {cause}") and event["priority"] == 4
    site.shell("alpha", "systemctl restart gondolier-acme; kubectl scale deployment web --replicas=1")
    site.shell("box", f"systemctl restart gondolier-alerts; docker start {container}")
    for component in BOTH:
        site.recovers(component)


def test_a_full_disk_and_its_end(site: Site) -> None:
    folders = {"alpha": "/var/lib/gondolier-data", "box": "/var/lib/docker/volumes"}
    for component, folder in folders.items():
        site.shell(component, f"mkdir -p {folder}; mount -t tmpfs -o size=8m disk {folder}; fallocate -l 8m {folder}/x")
    for component, folder in folders.items():
        assert f"the disk of {folder} has 0" in site.next_event(component)["message"]
        site.shell(component, f"umount {folder}")
    for component in BOTH:
        site.recovers(component)


def test_the_only_api_server_is_down(site: Site) -> None:
    site.shell("alpha", "systemctl stop kube-apiserver")
    assert "no API server works for kube-1" in site.next_event("alpha")["message"]
    before = beats("alpha")
    site.is_quiet("box")
    assert beats("alpha") == before
    site.shell("alpha", "systemctl start kube-apiserver")
    site.recovers("alpha")


def test_a_reboot_raises_no_alarm_and_nothing_has_logged_an_address(site: Site) -> None:
    for component in BOTH:
        assert "hidden-" not in site.shell(component, "journalctl -u 'gondolier-*'; ps -eo args")
        print(site.lab.run("action", f"site/{component}", "reboot"))
    site.is_quiet(*BOTH)


def test_the_heartbeat_stops_with_the_machine(site: Site) -> None:
    asyncio.run(NspawnCloud("site", site.lab.home, SUBNET).delete("kube-1", lambda text, level="info": print(text)))
    before = beats("alpha")
    site.is_quiet("box")
    assert beats("alpha") == before
