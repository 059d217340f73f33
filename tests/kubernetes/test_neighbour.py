"""A neighbour in the machines' network gets exactly what the plans said was open.

The tests of the cluster are one story: each finds the machines as the one before left them.
"""

from __future__ import annotations

import json
import socket
import subprocess
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path
from typing import Any

import pytest

from tests.firewall.judge import Judge, Ports, promised
from tests.firewall.network import switched
from tests.kubernetes.inventory_machines import Entry, cut_power, machines, power_on
from tests.kubernetes.lab import Lab, Wire, registry_running
from tests.kubernetes.probes import eventually
from tests.kubernetes.sudo_user import PASSWORD, add_ada
from tests.mirror import store as mirror

pytestmark = [pytest.mark.long, pytest.mark.timeout(900)]

WIRE = Wire("judged-registry", "judgedreg0", "judgedreg1", "10.78.31.1", "10.78.31.2")
OWNER, SUBNET, MEMORY = "judged", "10.151.0.0/24", "3G"
OPERATOR, NEIGHBOUR, NEIGHBOUR_6 = "10.151.0.1", "10.151.0.200", "fd00:151::200"
IN_TUNNEL, NODE_PORT = "10.200.250.1", 30080

Part = dict[str, Any]


def nginx(name: str, *ports: Part) -> Part:
    return {"name": name, "image": "nginx:1.30", "ports": list(ports)}


WEB = nginx("site", {"port": 80, "scope": "public"}, {"port": 5353, "protocol": "UDP", "scope": "public"})
STAFF = nginx("staff", {"port": 80, "scope": "cloud"})
_NODE_PORT = {
    "apiVersion": "v1",
    "kind": "Service",
    "metadata": {"name": "side-door"},
    "spec": {
        "type": "NodePort",
        "selector": {"id": "admin"},
        "ports": [{"port": 81, "targetPort": 80, "nodePort": NODE_PORT}],
    },
}
APPLICATIONS = [
    *(
        {"kind": "KubernetesPod", "name": name, "cluster": "alpha", "applications": [application]}
        for name, application in {"web": WEB, "staff": STAFF, "admin": nginx("admin", {"port": 80})}.items()
    ),
    {"kind": "KubernetesManifest", "name": "door", "cluster": "alpha", "manifests": [_NODE_PORT]},
]

MINIMAL = """\
environment: site
provider: {kind: inventory, machines: [%(machine)s]}
components:
  - kind: KubernetesCluster
    name: alpha
    version: "%(version)s"
    workers: {count: 0}
    gateways: {count: 0%(gateways)s}
    registry: {mirror: "%(mirror)s"}
  - {kind: KubernetesPod, name: db, cluster: alpha, applications: [{name: db, catalogue: postgresql}]}
  - {kind: HelmRelease, name: admin, cluster: alpha, chart: ./chart}
"""
CHART = """\
apiVersion: apps/v1
kind: Deployment
metadata: {name: admin}
spec:
  selector: {matchLabels: {app: admin}}
  template: {metadata: {labels: {app: admin}}, spec: {containers: [{name: admin, image: "nginx:1.30"}]}}
---
{apiVersion: v1, kind: Service, metadata: {name: admin}, spec: {selector: {app: admin}, ports: [{port: 80}]}}
"""


@dataclass
class Site:
    """`opened` has what all plans so far have opened."""

    lab: Lab
    folder: Path
    entries: dict[str, Entry]
    judge: Judge
    firewall: Part = field(default_factory=dict)
    opened: list[Part] = field(default_factory=list)

    def shell(self, name: str, command: str) -> str:
        return self.lab.shell(self.entries[name], command)

    def address(self, name: str) -> str:
        return str(self.entries[name]["address"])

    def declare(self, components: list[Part], entries: list[Entry] | None = None) -> list[str]:
        """Make this the draft; returns its plan's warnings."""
        provider = {"kind": "inventory", "machines": entries or list(self.entries.values())}
        document = {"environment": "site", "provider": provider, "firewall": self.firewall, "components": components}
        (file := self.folder / "site.yaml").write_text(json.dumps(document))
        self.lab.run("apply", str(file))
        steps = self.lab.json("plan", "site")
        self.opened += (opening for step in steps for opening in step["opens"])
        return [text for step in steps for text in step["advice"]]

    def declare_cluster(self, size: int, **fields: object) -> list[str]:
        cluster = {"kind": "KubernetesCluster", "name": "alpha", "version": mirror.kubernetes(), "network": "flannel"}
        counts = {"control_plane": {"count": size}, "workers": {"count": 0}, "gateways": {"count": 0}}
        rest = {"registry": {"mirror": self.lab.registry}, "addons": {"metrics": False, "storage": False}}
        return self.declare([cluster | counts | rest | fields, *APPLICATIONS])

    def scan(self, name: str) -> tuple[Ports, Ports]:
        """What the neighbour gets through to over IPv4, and over IPv6."""
        address, shell = self.address(name), partial(self.shell, name)
        other = f"fd00:151::{address.rpartition('.')[2]}"
        shell(f"ip address replace {other}/64 dev host0 nodad")
        self.judge.host.run("ip neighbour flush all")
        return self.judge.scan(address, shell), self.judge.scan(other, shell)

    def check_ports(self, name: str) -> None:
        assert self.scan(name) == (promised(self.opened, NEIGHBOUR), promised(self.opened, NEIGHBOUR_6))

    def ways_in(self, name: str) -> list[bool]:
        """Whether the neighbour reaches the internal pod by a route, and gets through the tunnel.

        The tests' own fence drops packets for Services on this bridge, so `tests/firewall` tries the route to those.
        """
        address, host, shell = self.address(name), self.judge.host, partial(self.shell, name)
        pod = shell("kubectl get pods -l id=admin -o jsonpath={.items[0].status.podIP}")
        host.run(f"ip route replace 10.200.0.0/16 via {address}")
        routed = host.reaches(pod, 80)
        host.run(
            f"""ip link add tunnel up type vxlan id 1 dstport 8472 remote {address}
            ip address add {IN_TUNNEL}/32 dev tunnel; ip route replace 10.200.0.0/16 dev tunnel
            ip neighbour add {pod} dev tunnel lladdr {shell("cat /sys/class/net/flannel.1/address")}"""
        )
        tunnelled = self.judge.arriving(shell, IN_TUNNEL, lambda: self.judge.send_datagrams(pod, [53]))
        host.run("ip link delete tunnel")
        return [routed, bool(tunnelled)]

    def check(self, *names: str) -> None:
        for name in names:
            self.check_ports(name)
            assert not any(self.ways_in(name))
            eventually(partial(self.judge.host.reaches, self.address(name), 80), f"the page on {name}", 120)

    def answers(self, name: str, command: str = "true") -> bool:
        with suppress(subprocess.CalledProcessError):
            self.shell(name, command)
            return True
        return False


def open_site(folder: Path, names: tuple[str, ...]) -> Iterator[Site]:
    with (
        registry_running(WIRE) as registry,
        machines(OWNER, folder, SUBNET, names, MEMORY) as entries,
        switched() as switch,
    ):
        (folder / "operator").mkdir()
        (lab := Lab(folder / "operator", registry)).configure()
        host, bridge = switch.host(), subprocess.check_output(["ip", "route", "show", SUBNET], text=True).split()[2]
        cable = f"ip link add judge0 master {bridge} up type veth peer name eth0 netns {host.pid}"
        subprocess.run(cable.split(), check=True)
        host.run(f"ip link set eth0 up; for a in {NEIGHBOUR}/24 {NEIGHBOUR_6}/64; do ip address add $a dev eth0; done")
        yield Site(lab, folder, entries, Judge(host, (NEIGHBOUR, NEIGHBOUR_6)))


class TestCluster:
    @pytest.fixture(scope="class")
    @classmethod
    def site(cls, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Site]:
        yield from open_site(tmp_path_factory.mktemp(OWNER), ("one", "two", "three", "spare"))

    def test_one_machine(self, site: Site) -> None:
        site.shell("one", "systemd-run --unit=stray python3 -m http.server 8000")
        eventually(partial(site.judge.host.reaches, site.address("one"), 8000), "the stray server", 60)
        limited = {"port": 9100, "end_port": 9102, "protocol": "UDP", "sources": [f"{NEIGHBOUR_6}/128"]}
        site.firewall = {"api": [f"{OPERATOR}/32"], "ports": [limited]}
        site.declare_cluster(1)
        refusal = site.lab.run("deploy", "site", code=4)
        assert "the firewall closes port 8000 (python3)" in refusal and site.lab.json("history", "site") == []
        site.lab.run("deploy", "site", "--accept-loss", "alpha/kube-1:8000/TCP")
        assert promised(site.opened, NEIGHBOUR) == {("TCP", 22), ("TCP", 80), ("UDP", 5353)}
        site.check("one")
        assert site.lab.plan("site") == []
        site.lab.run("status", "site", "--check")

    def test_a_network_that_is_admitted_gets_in(self, site: Site) -> None:
        site.declare_cluster(1, internal_networks=[f"{NEIGHBOUR}/32", "10.200.250.0/24"])
        site.lab.run("deploy", "site")
        assert site.ways_in("one") == [True, True]

    def test_while_it_grows_to_three(self, site: Site) -> None:
        site.declare_cluster(3)
        with site.lab.start("deploy", "site") as run:
            report = []
            for line in run.stdout or ():
                report.append(line)
                if "firewall on kube-1: finished" in line:
                    site.check_ports("one")
        assert run.returncode == 0 and "firewall on kube-1: finished" in "".join(report), "".join(report)
        assert "cannot reach" not in "".join(report)
        site.check("one", "two", "three")
        assert site.answers("two", f"socat /dev/null TCP:{site.address('one')}:1025,connect-timeout=10"), "cloud port"
        assert site.lab.plan("site") == []

    def test_after_a_reboot(self, site: Site) -> None:
        cut_power(OWNER, site.folder, SUBNET, "two")
        power_on(OWNER, site.folder, SUBNET, "two", MEMORY)
        site.check_ports("two")
        eventually(partial(site.answers, "two", "kubectl get nodes && ip link show flannel.1"), "its daemons", 180)
        site.check("two")

    def test_after_a_flush(self, site: Site) -> None:
        site.shell("three", "nft flush ruleset")
        listing = "nft list table inet gondolier_firewall && nft list table inet gondolier_internal"
        eventually(partial(site.answers, "three", listing), "the tables", 60)
        site.check("three")

    def test_after_a_machine_was_replaced(self, site: Site) -> None:
        node = site.shell("one", "kubectl get nodes -o wide").partition(site.address("three"))[0].splitlines()[-1]
        site.lab.run("action", f"site/alpha/{node.split()[0]}", "replace-node")
        site.check("one", "spare")
        assert "gondolier" not in site.shell("three", "nft list tables; ls /usr/local/sbin")
        assert site.address("three") not in site.shell("one", "nft list ruleset | sed -n '/gondolier_/,/^}/p'")
        assert site.lab.plan("site") == []


class TestMinimalDocument:
    @pytest.fixture(scope="class")
    @classmethod
    def site(cls, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Site]:
        yield from open_site(tmp_path_factory.mktemp(OWNER), ("one",))

    def declare(self, site: Site, gateways: str = "") -> str:
        (site.folder / "chart/templates").mkdir(parents=True, exist_ok=True)
        (site.folder / "chart/Chart.yaml").write_text("{apiVersion: v2, name: admin, version: 1.0.0}")
        (site.folder / "chart/templates/all.yaml").write_text(CHART)
        values = {"machine": json.dumps(site.entries["one"]), "version": mirror.kubernetes(), "gateways": gateways}
        (file := site.folder / "site.yaml").write_text(MINIMAL % (values | {"mirror": site.lab.registry}))
        return str(file)

    def test_only_ssh_and_the_api_are_reached(self, site: Site) -> None:
        site.lab.run("up", "--yes", self.declare(site))
        for words in ("--name plain --port 8081", "--name side --port 8082 --type NodePort"):
            site.shell("one", f"kubectl expose deployment admin --target-port 80 {words}")
        address = site.shell("one", "kubectl get service plain -o jsonpath={.spec.clusterIP}")
        eventually(
            partial(site.answers, "one", f"socat /dev/null TCP:{address}:8081,connect-timeout=3"), "its page", 60
        )
        assert site.scan("one") == ({("TCP", 22), ("TCP", 6443)},) * 2
        assert not site.shell("one", "ss -Hltnp | grep haproxy || true"), "not even behind the firewall"

    def test_an_open_port_publishes_its_service(self, site: Site) -> None:
        report = site.lab.run("up", "--yes", self.declare(site, ", open_ports: [{port: 8081}]"))
        assert "opens Service default/plain at 8081/TCP to everybody" in report
        eventually(partial(site.judge.host.reaches, site.address("one"), 8081), "the page", 60)
        assert site.scan("one")[0] == {("TCP", 22), ("TCP", 6443), ("TCP", 8081)}
        report = site.lab.run("up", "--yes", self.declare(site))
        assert "closes gateways.open_ports at 8081/TCP to everybody" in report
        assert site.scan("one")[0] == {("TCP", 22), ("TCP", 6443)}


class TestDockerHost:
    @pytest.fixture(scope="class")
    @classmethod
    def site(cls, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Site]:
        yield from open_site(tmp_path_factory.mktemp(OWNER), ("box",))

    def declare(self, site: Site) -> list[str]:
        """With a user who needs sudo, which hides the login's addresses."""
        (file := site.folder / "password").write_text(PASSWORD)
        host = {"kind": "DockerStandaloneHost", "name": "box", "registry": {"mirror": site.lab.registry}}
        entry = site.entries["box"] | {"user": "ada", "sudo_password": {"file": str(file)}}
        return site.declare([host | {"applications": [WEB, STAFF]}], [entry])

    def test_its_ports_obey(self, site: Site) -> None:
        add_ada(site.lab, site.entries["box"])
        self.declare(site)
        site.lab.run("deploy", "site")
        assert promised(site.opened, NEIGHBOUR) == {("TCP", 22), ("TCP", 80), ("UDP", 5353)}
        site.check_ports("box")
        host, address = site.judge.host, site.address("box")
        host.run(f"ip route add 172.29.240.0/24 via {address}")
        assert host.reaches(address, 80) and not host.reaches("172.29.240.11", 80)
        site.lab.run("status", "site", "--check")

        site.firewall = {"cloud": [f"{NEIGHBOUR}/32"]}
        self.declare(site)
        site.lab.run("deploy", "site")
        site.check_ports("box")
        assert host.reaches(address, 1025)

    def test_rules_that_would_cut_ssh_go_back(self, site: Site) -> None:
        sound, before = site.firewall, site.shell("box", "nft -s list table inet gondolier_firewall")
        site.firewall = sound | {"ssh": [f"{NEIGHBOUR}/32"]}
        assert any(f"lacks {OPERATOR}" in text for text in self.declare(site))
        assert f"add {OPERATOR} to `firewall.ssh`" in site.lab.run("deploy", "site", code=1)
        assert site.shell("box", "nft -s list table inet gondolier_firewall") == before

        with site.lab.start("deploy", "site") as run:
            eventually(lambda: not can_connect(site.address("box")), "the trial", 120)
            run.kill()
        eventually(partial(can_connect, site.address("box")), "the end of the trial", 120)
        assert site.shell("box", "nft -s list table inet gondolier_firewall") == before

        site.firewall = sound
        self.declare(site)
        site.lab.run("deploy", "site")
        site.lab.run("destroy", "site", "--yes")
        assert "gondolier" not in site.shell("box", "nft list tables; ls /usr/local/sbin")


def can_connect(address: str) -> bool:
    with suppress(TimeoutError), socket.create_connection((address, 22), timeout=2):
        return True
    return False
