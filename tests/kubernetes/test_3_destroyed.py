"""Destroying an environment leaves nothing of it on this box."""

from __future__ import annotations

from tests.kubernetes.lab import Lab
from tests.kubernetes.probes import assert_nothing_is_left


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
    assert_nothing_is_left(deployed, "lab")
