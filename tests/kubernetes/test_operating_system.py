"""Real packages are upgraded and real machines rebooted while an application is asked. The tests run in order."""

from __future__ import annotations

import json
import re
import shlex
import time
import urllib.request
from collections.abc import Iterator
from dataclasses import dataclass

import pytest

from tests.kubernetes.lab import Lab, document, public_url
from tests.kubernetes.package_repository import REPOSITORY
from tests.kubernetes.steady_requests import Requests

pytestmark = [pytest.mark.long, pytest.mark.timeout(900)]

NODES = ["kube-1", "kube-2", "kube-3", "gateway-1"]


@dataclass(frozen=True)
class Machines:
    """The machines of environment years, by name; the Docker host's is "box"."""

    lab: Lab
    addresses: dict[str, str]

    def run(self, name: str, command: str) -> str:
        return self.lab.ssh("years", self.addresses[name], command).strip()

    def boots(self) -> dict[str, str]:
        return {name: self.run(name, "cat /proc/sys/kernel/random/boot_id") for name in self.addresses}

    def rebooted_since(self, before: dict[str, str]) -> list[str]:
        return [name for name, boot in self.boots().items() if boot != before[name]]

    def version(self, name: str, package: str = "probe") -> str:
        return self.run(name, f"dpkg-query --show --showformat='${{Version}}' {package}")

    def act(self, place: str, action: str) -> str:
        report = self.lab.run("action", f"years/{place}", action)
        print(report)
        return report

    def url(self, component: str) -> str:
        return public_url([row for row in self.lab.json("endpoints", "years") if row["component"] == component])

    def notice(self) -> str:
        conditions = self.lab.component("years", "alpha")["conditions"]
        return "".join(condition["message"] for condition in conditions if condition["type"] == "RebootRequired")


@pytest.fixture(scope="module")
def years(lab: Lab) -> Iterator[Lab]:
    """The sample cluster, and a Docker host."""
    declaration = json.loads(document(lab.registry)) | {"environment": "years"}
    declaration["provider"]["subnet"] = "10.80.0.0/24"
    page = {"name": "page", "image": "nginx:1.29", "ports": [{"port": 80, "scope": "public"}]}
    host = {"kind": "DockerStandaloneHost", "name": "box", "registry": {"mirror": lab.registry}}
    declaration["components"].append(host | {"applications": [page]})
    file = lab.home / "years.yaml"
    file.write_text(json.dumps(declaration))
    lab.run("apply", str(file))
    lab.run("deploy", "years")
    yield lab
    lab.run("destroy", "years", "--yes", code=None)


@pytest.fixture(scope="module")
def machines(years: Lab) -> Machines:
    """Each has a repository with newer packages."""
    alpha, _, box = years.json("status", "years")["components"]
    addresses = {node["name"]: node["address"] for node in alpha["nodes"]} | {"box": box["nodes"][0]["address"]}
    prepared = Machines(years, addresses)
    for name in addresses:
        prepared.run(name, f"sh -c {shlex.quote(REPOSITORY)}")
    return prepared


def test_packages_are_upgraded_under_requests(years: Lab, machines: Machines) -> None:
    """kube-2 runs the program that is replaced, kube-3's apt is busy, and gateway-1 holds the package."""
    machines.run("kube-2", "systemctl start probe")
    machines.run("gateway-1", "apt-mark hold probe")
    before, requests = machines.boots(), Requests(machines.url("web"))
    machines.run("kube-3", "systemd-run dpkg --install /srv/slow.deb; until [ -e /run/slow-began ]; do sleep 0.1; done")
    requests.start()
    report = machines.act("alpha", "update-system")
    requests.finish()
    assert requests.failures == []
    assert re.findall(r"draining (\S+):", report) == NODES[:3]
    assert "not upgraded, as they are held or would remove others: probe" in report
    assert [machines.version(name) for name in NODES] == ["2", "2", "2", "1"]
    assert [machines.run(name, "cat /etc/probe.conf") for name in NODES] == ["mine"] * 4
    assert machines.rebooted_since(before) == ["kube-2"]
    assert "draining" not in machines.act("alpha", "update-system")


def test_a_killed_reboot_is_continued_and_only_the_gateway_is_missed(years: Lab, machines: Machines) -> None:
    machines.run("kube-3", "touch /run/reboot-required; echo dbus >/run/reboot-required.pkgs")
    assert machines.notice().startswith("kube-3 (dbus);")
    before, url = machines.boots(), machines.url("web")
    requests = Requests(url)
    requests.start()
    first = follow(years, until="kube-1 is back with boot id")
    second = follow(years, until="kube-3 is back with boot id")
    requests.finish()
    reports = first + second + machines.act("alpha", "reboot")
    assert requests.failures == []
    assert re.findall(r"rebooting (\S+) as asked", reports) == NODES
    assert "etcd: 2 of 3 voters are healthy without kube-3, 2 needed" in reports
    assert machines.rebooted_since(before) == NODES
    assert status_at(url) == 200
    alpha = years.component("years", "alpha")
    assert [(node["ready"], node["note"]) for node in alpha["nodes"]] == [(True, "")] * 4
    assert machines.notice() == ""


def follow(lab: Lab, until: str) -> str:
    """Reboot the cluster, and kill the run when it reports something; returns its report."""
    report = ""
    with lab.start("action", "years/alpha", "reboot") as process:
        assert process.stdout is not None
        while until not in report and (line := process.stdout.readline()):
            report += line
        process.kill()
    print(f"{report}killed at {time.strftime('%T')}")
    assert until in report
    return report


def status_at(url: str) -> int:
    with urllib.request.urlopen(url, timeout=10) as answer:
        return int(answer.status)


def test_docker_is_upgraded_under_its_containers_and_they_outlive_a_reboot(years: Lab, machines: Machines) -> None:
    url, container = machines.url("box"), machines.run("box", "docker ps --quiet")
    machines.act("box", "update-system")
    assert machines.version("box", "docker.io").endswith("+newer")
    assert "(deleted)" not in machines.run("box", "readlink /proc/$(systemctl show -P MainPID docker)/exe")
    assert status_at(url) == 200
    before = machines.boots()
    machines.act("box", "reboot")
    assert machines.rebooted_since(before) == ["box"]
    assert machines.run("box", "docker ps --quiet") == container
    assert status_at(url) == 200


def test_a_deployment_finds_nothing_to_do(years: Lab, machines: Machines) -> None:
    assert years.plan("years") == []
