"""Pods that got other addresses after a snapshot was taken have a network after it is restored."""

from __future__ import annotations

import json
import shlex
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from core.cluster.templates import TEMPLATES
from tests.consent import accepting
from tests.kubernetes.lab import Lab, document
from tests.kubernetes.probes import eventually

pytestmark = pytest.mark.long

SUBNET = "10.84.0.0/24"
_EXPIRE_LEASES = (
    "systemctl stop flanneld; etcdctl --endpoints=https://127.0.0.1:2379 --cacert=/etc/etcd/pki/ca.crt "
    "--cert=/etc/etcd/pki/operator.crt --key=/etc/etcd/pki/operator.key del --prefix /coreos.com/network/subnets/"
)
"""As after a day without power."""


@pytest.fixture
def single(lab: Lab, network: str) -> Iterator[Lab]:
    """Environment `single`: one machine, whose pods stay on it through a reboot."""
    addons = {"metrics": False, "storage": False}
    text = document(lab.registry, workers={"count": 0}, gateways={"count": 0}, network=network, addons=addons)
    declared = json.loads(text) | {"environment": "single", "provider": {"kind": "nspawn", "subnet": SUBNET}}
    file = lab.home / "single.yaml"
    file.write_text(json.dumps(declared))
    lab.run("apply", str(file))
    try:
        lab.run("deploy", "single")
        (lab.home / "single.kubeconfig").write_text(lab.run("kubeconfig", "single/alpha"))
        yield lab
    finally:
        lab.run("destroy", "single", "--yes")


def kubectl(lab: Lab, *words: str) -> str:
    return lab.kubectl(lab.home / "single.kubeconfig", *words)


def on_machine(lab: Lab, command: str) -> str:
    return lab.ssh("single", SUBNET.replace("0/24", "11"), command)


def snapshot(lab: Lab) -> Path:
    lab.run("maintain", "single")
    return max((lab.home / "snapshots/single").iterdir())


def sandboxes(lab: Lab, *options: str) -> set[str]:
    return set(on_machine(lab, " ".join(["crictl pods --quiet --state ready", *options])).split())


def answers(lab: Lab, pod: dict[str, Any]) -> bool:
    """Whether the pod itself serves at its address: the page has its name."""
    name = pod["metadata"]["name"]
    request = f"import urllib.request as r; print(r.urlopen('http://{pod['status'].get('podIP')}', timeout=2).read())"
    return "podIP" in pod["status"] and name in on_machine(lab, f'python3 -c "{request}" || true')


def wait_for_replicas(lab: Lab, count: int) -> None:
    def serving() -> int:
        return sum(answers(lab, pod) for pod in json.loads(kubectl(lab, "get", "pods", "-o", "json"))["items"])

    eventually(lambda: serving() == count, f"{count} pods serve", seconds=120)


@pytest.mark.parametrize("network", ["calico"])
def test_calico_restarts_only_the_pods_with_newer_addresses(single: Lab) -> None:
    before = snapshot(single)
    single.run("action", "single/alpha", "reboot")
    wait_for_replicas(single, 2)
    (of_host_network,) = sandboxes(single, "--name", "calico-kube-controllers")
    report = accepting(single.run, "restore", str(before), "--yes")
    wait_for_replicas(single, 2)
    assert "newer than the snapshot" in report
    exit_codes = "jsonpath={.items[*].status.containerStatuses[*].lastState.terminated.exitCode}"
    assert kubectl(single, "get", "pods", "-o", exit_codes).split() == ["0", "0"], "they were stopped gracefully"
    running = sandboxes(single)
    assert of_host_network in running

    report = accepting(single.run, "restore", str(snapshot(single)), "--yes")
    assert "newer than the snapshot" not in report
    assert "may have no network" not in report
    assert sandboxes(single) == running

    # Without a whole restore, in which another step might start containerd first.
    unknown = sandboxes(single, "--namespace", "default")
    assert len(unknown) == 2
    on_machine(single, "systemctl stop kubelet containerd")
    script = shlex.quote(TEMPLATES.joinpath("sandboxes.sh").read_text())
    assert set(on_machine(single, f"echo {' '.join(running - unknown)} | sh -c {script}").split()) == unknown


@pytest.mark.parametrize("network", ["flannel"])
def test_flannel_keeps_the_newer_subnet(single: Lab) -> None:
    before, show = snapshot(single), "grep FLANNEL_SUBNET /run/flannel/subnet.env"
    former = on_machine(single, show)
    # flanneld draws its subnet at random.
    while (newer := on_machine(single, show)) == former:
        on_machine(single, f"{_EXPIRE_LEASES}; rm /run/flannel/subnet.env; systemctl start flanneld")
        eventually(lambda: bool(on_machine(single, f"{show} || true")), "flanneld has a subnet")
    # The network namespace of an nspawn machine outlives its reboot.
    on_machine(single, "ip link delete cni0")
    single.run("action", "single/alpha", "reboot")
    wait_for_replicas(single, 2)
    running = sandboxes(single)
    accepting(single.run, "restore", str(before), "--yes")
    kubectl(single, "scale", "deployment/web", "--replicas=3")
    wait_for_replicas(single, 3)
    assert on_machine(single, show) == newer
    assert running < sandboxes(single)
