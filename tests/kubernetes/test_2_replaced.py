"""A worker, the gateway and the only control plane get new machines; the application and its data in etcd stay."""

from __future__ import annotations

import time
from pathlib import Path

import pytest

from tests.kubernetes.lab import Lab, public_url
from tests.kubernetes.probes import fetch

pytestmark = pytest.mark.long


@pytest.mark.parametrize("node", ["kube-2", "gateway-1", "kube-1"])
def test_a_machine_is_replaced(deployed: Lab, kubeconfig: Path, node: str) -> None:
    deployed.kubectl(kubeconfig, "create", "configmap", f"before-{node}")
    machine_id = _machine_id(deployed, kubeconfig, node)
    started = time.monotonic()
    deployed.run("action", f"lab/alpha/{node}", "replace-node")
    print(f"{node} replaced in {time.monotonic() - started:.1f} s")
    assert _machine_id(deployed, kubeconfig, node) != machine_id
    assert f"before-{node}" in deployed.kubectl(kubeconfig, "get", "configmaps", "-o", "name")
    assert "web-" in fetch(public_url(deployed.json("endpoints", "lab")))
    assert deployed.plan("lab") == []


def test_a_replacement_starts_the_daemons_that_it_needs(deployed: Lab, kubeconfig: Path) -> None:
    machine_id = _machine_id(deployed, kubeconfig, "kube-2")
    addresses = {node["name"]: node["address"] for node in deployed.component("lab", "alpha")["nodes"]}
    deployed.ssh("lab", addresses["kube-2"], "systemctl stop kubelet")
    deployed.ssh("lab", addresses["kube-1"], "systemctl stop kube-apiserver")
    report = deployed.run("action", "lab/alpha/kube-2", "replace-node")
    assert "it is started before a machine is replaced" in report
    assert "the stopped kubelet of kube-2, which was started" in report
    assert _machine_id(deployed, kubeconfig, "kube-2") != machine_id
    assert deployed.plan("lab") == []


def _machine_id(lab: Lab, kubeconfig: Path, node: str) -> str:
    return lab.kubectl(kubeconfig, "get", "node", node, "-o", "jsonpath={.status.nodeInfo.machineID}")
