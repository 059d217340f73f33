"""Flannel's published manifest as the pod network; each test finds the cluster as the one before left it."""

from __future__ import annotations

import json
import shlex
from collections.abc import Iterator
from contextlib import suppress

import pytest

from core.environment.access.cleanup import _SCRIPT as RETIRE
from tests.consent import accepting
from tests.kubernetes.lab import Lab, document, lab_running, public_url
from tests.kubernetes.probes import assert_nothing_is_left, eventually, fetch
from tests.manual.pages import blocks
from tests.mirror import flannel_manifest

pytestmark = pytest.mark.long

_FLANNEL = {"kind": "KubernetesManifest", "name": "flannel", "cluster": "alpha", "pod_network": True}


@pytest.fixture(scope="module")
def deployed(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Lab]:
    """A lab of its own, to which the first test deploys."""
    with lab_running(Lab, tmp_path_factory.mktemp("home"), ("pause", "coredns", "nginx", "local-path")) as lab:
        flannel_manifest.push_images(lab.registry)
        (lab.home / "config.toml").write_text(blocks("docs/guides/pod-networks.md", "toml")[0])
        (lab.home / "kube-flannel.yml").write_text(flannel_manifest.manifest())
        yield lab


def deploy(lab: Lab, workers: int) -> None:
    """The control plane is the gateway."""
    sizes = {"workers": {"count": workers}, "gateways": {"count": 0}}
    declaration = json.loads(document(lab.registry, network="none", addons={"metrics": False}, **sizes))
    declaration["components"].append(_FLANNEL | {"files": ["kube-flannel.yml"]})
    (lab.home / "lab.yaml").write_text(json.dumps(declaration))
    lab.run("apply", str(lab.home / "lab.yaml"))
    print(lab.run("deploy", "lab"))


def kubectl(lab: Lab, *arguments: str) -> str:
    file = lab.home / "kubeconfig"
    if not file.exists():
        file.write_text(lab.run("kubeconfig", "lab/alpha"))
    return lab.kubectl(file, *arguments)


def range_of_worker(lab: Lab) -> str:
    return kubectl(lab, "get", "node", "kube-2", "-o", "jsonpath={.spec.podCIDR}")


def assert_serves(lab: Lab) -> None:
    url = public_url(lab.json("endpoints", "lab"))

    def answers() -> bool:
        with suppress(OSError):
            return "web-" in fetch(url)
        return False

    eventually(answers, "the gateway reaches a pod", 120)


def test_one_deployment_brings_a_page_from_another_machine(deployed: Lab) -> None:
    deploy(deployed, workers=1)
    assert_serves(deployed)
    messages = [condition["message"] for condition in deployed.component("lab", "alpha")["conditions"]]
    assert "kube-flannel/kube-flannel-ds on 2 of 2 nodes" in messages
    assert deployed.plan("lab") == []


def test_a_worker_gets_another_range_and_a_restore_brings_back_the_first(deployed: Lab) -> None:
    first = range_of_worker(deployed)
    deployed.run("maintain", "lab")
    snapshot = max((deployed.home / "snapshots/lab").iterdir())
    kubectl(deployed, "delete", "node", "kube-2")
    # Kubernetes would do so a minute later.
    kubectl(deployed, "delete", "pods", "--all-namespaces", "--field-selector=spec.nodeName=kube-2", "--force")
    print(deployed.run("deploy", "lab"))
    assert range_of_worker(deployed) != first
    assert_serves(deployed)
    print(accepting(deployed.run, "restore", str(snapshot), "--yes"))
    assert range_of_worker(deployed) == first
    assert_serves(deployed)


def test_the_network_is_back_after_a_reboot(deployed: Lab) -> None:
    deployed.run("action", "lab/alpha/kube-2", "reboot")
    assert_serves(deployed)


def test_one_machine_is_enough_and_nothing_is_left(deployed: Lab) -> None:
    deploy(deployed, workers=0)
    assert_serves(deployed)
    # As an inventory releases its machines.
    [node] = deployed.component("lab", "alpha")["nodes"]
    release = f"touch -d 2020-01-01 /etc/cni/net.d/87-older.conflist; sh -c {shlex.quote(RETIRE)} >&2"
    assert deployed.ssh("lab", node["address"], f"{release} && ls /etc/cni/net.d").split() == ["87-older.conflist"]
    deployed.run("destroy", "lab", "--yes")
    assert_nothing_is_left(deployed, "lab")
