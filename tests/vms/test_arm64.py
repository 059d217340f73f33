"""An emulated arm64 machine joins a cluster of amd64 as a worker, and serves a page. The tests run in order."""

from __future__ import annotations

import json
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from core.environment.access.ssh_keys import host_key, login_key
from tests.kubernetes.inventory_machines import Entry, machines
from tests.kubernetes.lab import Lab, publishers_address
from tests.mirror import arm64, publishers, registry, store
from tests.vms.config_drive import NAME, USER
from tests.vms.deployment import ENVIRONMENT, deploy, logged, until
from tests.vms.image import KERNEL_OPTIONS
from tests.vms.machine import DISK_SIZE, VirtualMachine, booted
from tests.vms.network import MTU, NAMESPACE, ROUTER, SUBNET, cloud_network

pytestmark = [pytest.mark.long, pytest.mark.skipif(not arm64.is_built(), reason="python -m tests.mirror.arm64")]

# $1 is the system, $2 the login key.
_INSTALL = f"""\
cp -a "$1" root
useradd --prefix "$PWD/root" --create-home --no-user-group {USER}
echo '{USER} ALL=(ALL) NOPASSWD:ALL' >root/etc/sudoers.d/{USER}
mkdir root/home/{USER}/.ssh && echo "$2" >root/home/{USER}/.ssh/authorized_keys
rm root/etc/ssh/ssh_host_* && cp hosts/{NAME} root/etc/ssh/ssh_host_ed25519_key
echo {NAME} >root/etc/hostname && echo 127.0.0.1 localhost {NAME} >root/etc/hosts
echo nameserver {ROUTER} >root/etc/resolv.conf
printf '[Match]\\nName=en*\\n[Network]\\nDHCP=ipv4\\n[DHCPv4]\\nUseMTU=yes\\n' >root/etc/systemd/network/port.network
systemctl --root=root enable systemd-networkd
mkfs.ext4 -q -d root disk {DISK_SIZE} && rm -r root
"""

_SERVE = "busybox uname -m >/dev/shm/index.html; exec busybox httpd -f -p 8080 -h /dev/shm"
_NAMED = {"apiVersion": "v1", "metadata": {"name": "page", "labels": {"app": "page"}}}
_POD = {
    "nodeSelector": {"kubernetes.io/arch": "arm64"},
    "tolerations": [{"operator": "Exists"}],
    "containers": [{"name": "page", "image": "busybox:1.36", "command": ["busybox", "sh", "-c", _SERVE]}],
}
_PAGE = [
    {**_NAMED, "kind": "Pod", "spec": _POD},
    {**_NAMED, "kind": "Service", "spec": {"selector": {"app": "page"}, "ports": [{"port": 8080}]}},
]


@pytest.fixture(scope="module")
def first(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Entry]:
    home = tmp_path_factory.mktemp("first")
    with machines("vms", home, SUBNET, ["first"]) as entries:
        Lab(home, "").shell(
            entries["first"], f"echo nameserver {ROUTER} >/etc/resolv.conf; ip link set host0 mtu {MTU}"
        )
        yield entries["first"] | {"roles": ["control-plane"]}


@pytest.fixture(scope="module")
def machine(first: Entry, tmp_path_factory: pytest.TempPathFactory) -> Iterator[VirtualMachine]:
    folder, system = tmp_path_factory.mktemp("vm"), arm64.SYSTEM.root
    host_key(folder, NAME)
    subprocess.run(["sh", "-ec", _INSTALL, "install", system, login_key(folder)], cwd=folder, check=True)
    with cloud_network(folder) as network, booted(folder, network, _hardware(system)) as running:
        yield running


def _hardware(system: Path) -> list[str]:
    kernel = ["-kernel", f"{system}/vmlinuz", "-initrd", f"{system}/initrd.img"]
    options = f"root=/dev/vda rw console=ttyAMA0 {KERNEL_OPTIONS}"
    return ["qemu-system-aarch64", "-machine", "virt", "-cpu", "cortex-a72", "-smp", "2", *kernel, "-append", options]


@pytest.fixture(scope="module")
def lab(machine: VirtualMachine, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Lab]:
    with registry.serving(f"{ROUTER}:5000", NAMESPACE) as url, publishers.serving(publishers_address(url), NAMESPACE):
        arm64.push_images(f"{ROUTER}:5000", NAMESPACE)
        yield Lab(tmp_path_factory.mktemp("home"), url, machine.network.enter)


def cluster(lab: Lab, **fields: object) -> dict[str, Any]:
    alpha = {"kind": "KubernetesCluster", "name": "alpha", "version": store.kubernetes(), "network": "flannel"}
    return {**alpha, "workers": {"count": 0}, "gateways": {"count": 0}, "registry": {"mirror": lab.registry}, **fields}


def page(lab: Lab, gateway: Entry) -> str:
    return lab.shell(gateway, f"curl -s --max-time 30 http://{gateway['address']}:8080/ || true").strip()


def test_it_joins_and_serves_a_page(lab: Lab, first: Entry, machine: VirtualMachine) -> None:
    """The taint keeps away the pods whose images the tests have only for amd64."""
    deploy(lab, [first], [cluster(lab)])
    manifest = {"kind": "KubernetesManifest", "name": "page", "cluster": "alpha", "manifests": _PAGE}
    pool = {"name": "arm", "taints": ["arch=arm64:NoSchedule"]}
    deploy(lab, [first, machine.entry("worker")], [cluster(lab, pools=[pool]), manifest])
    until(lambda: page(lab, first) == "aarch64", "the page is served")
    nodes = json.loads(lab.shell(first, "kubectl get nodes --output=json"))["items"]
    architectures = {node["metadata"]["name"]: node["status"]["nodeInfo"]["architecture"] for node in nodes}
    assert architectures == {"kube-1": "amd64", "arm-1": "arm64"}
    assert lab.plan(ENVIRONMENT) == []


def test_destroy_releases_it(lab: Lab, machine: VirtualMachine) -> None:
    assert machine.run("pgrep -c kubelet") == "1"
    logged(lab, "destroy", ENVIRONMENT, "--yes")
    assert machine.run("pgrep -l 'kube|containerd|flannel|busybox' || true") == ""
