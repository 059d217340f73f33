"""Destroying an environment leaves nothing of it on this box."""

from __future__ import annotations

import subprocess
from pathlib import Path

from tests.kubernetes.lab import Lab


def _traces() -> dict[str, str]:
    """Where an environment could leave something: mounts, interfaces, firewall rules, cgroups, processes."""
    return {
        "mounts": Path("/proc/self/mountinfo").read_text(),
        "links": _output("ip", "-o", "link"),
        "rules": _output("iptables-save"),
        "cgroups": "\n".join(str(path) for path in Path("/sys/fs/cgroup").glob("*/gondolier*")),
        "processes": _output("ps", "-eo", "args"),
    }


def _output(*command: str) -> str:
    return subprocess.run(command, capture_output=True, text=True, check=True).stdout


def test_the_api_server_stops_gracefully_despite_open_watches(deployed: Lab) -> None:
    address = deployed.component("lab", "alpha")["nodes"][0]["address"]
    stop = "systemctl stop kube-apiserver; systemctl show -p Result kube-apiserver; systemctl start kube-apiserver"
    assert deployed.ssh("lab", address, stop).split() == ["Result=success"]


def test_destroy_without_confirmation_removes_nothing(deployed: Lab) -> None:
    assert "lab" in deployed.run("destroy", "lab", code=None)
    assert [entry["environment"] for entry in deployed.json("environments")] == ["lab"]
    assert len(deployed.machines("lab")) == 4


def test_destroy_leaves_nothing(deployed: Lab) -> None:
    deployed.run("destroy", "lab", "--yes")
    assert deployed.json("environments") == []
    home = str(deployed.home)
    for name, text in _traces().items():
        assert home not in text, f"{name} still name the home"
        assert "gondolier:lab" not in text, f"{name} still name the environment"
    assert "gnd-" not in _traces()["links"]
    assert not (deployed.home / "keys" / "lab").exists()
    assert deployed.machines("lab") == set()
    assert "no environment lab" in deployed.run("status", "lab", code=5)
