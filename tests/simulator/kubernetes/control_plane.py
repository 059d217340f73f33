"""The files of a simulated control plane, and the product's client for it."""

from __future__ import annotations

import base64
from pathlib import Path

from core.cluster.spec.blueprint import unit_file
from core.cluster.spec.layout import Node
from core.cluster.spec.pki import Leaf, Pki
from core.kube.client.api import Cluster
from core.model.schema.cluster import KubernetesCluster
from core.simulator.machine.machine import Machine
from tests.simulator.etcd.machines import prepare

UNIT = "kube-apiserver.service"
PKI = "/etc/kubernetes/pki"


def make_pki(directory: Path) -> Pki:
    """Create a cluster's authorities and the certificates that do not belong to a machine."""
    pki = Pki(directory)
    for name in ("ca", "etcd-ca", "front-proxy-ca"):
        pki.make_authority(name, name)
    pki.make_signing_pair("sa")
    for leaf in (
        Leaf("admin", "ca", "admin", "system:masters"),
        Leaf("apiserver-kubelet-client", "ca", "kubelet-client"),
        Leaf("front-proxy-client", "front-proxy-ca", "front-proxy-client"),
    ):
        pki.issue(leaf)
    return pki


def furnish(machine: Machine, pki: Pki) -> None:
    """Write all files that the units of etcd and the API server need."""
    prepare(machine, {machine.name: machine})
    pki.issue(Leaf("apiserver", "ca", "kube-apiserver", uses=("server",), names=(machine.address, "127.0.0.1")))
    for name in ("ca", "front-proxy-ca"):
        machine.files.write(f"{PKI}/{name}.crt", pki.authority(name))
    for name in ("apiserver", "apiserver-kubelet-client", "front-proxy-client"):
        machine.files.write(f"{PKI}/{name}.crt", pki.pair(name).certificate)
        machine.files.write(f"{PKI}/{name}.key", pki.pair(name).key, 0o600)
    for end in ("pub", "key"):
        machine.files.write(f"{PKI}/sa.{end}", (pki.directory / f"sa.{end}").read_bytes())
    machine.files.write(f"{PKI}/encryption.yaml", b"kind: EncryptionConfiguration\n")
    etcd = machine.files.read("/etc/kubernetes/network/etcd-client.crt") or b""
    machine.files.write(f"{PKI}/apiserver-etcd-client.crt", etcd)
    machine.files.write(f"{PKI}/apiserver-etcd-client.key", b"")
    machine.files.write("/usr/local/bin/kube-apiserver", b"\nkube-apiserver 1.35.7 amd64: stands in\n", 0o755)
    node = Node(machine.name, "control-plane", 1, machine.address)
    cluster = KubernetesCluster(name="alpha", version="1.35", service_cidr="10.96.0.0/16")
    unit = unit_file(UNIT, node=node, cluster=cluster, flags=(), several=False)
    machine.files.write(f"/etc/systemd/system/{UNIT}", unit.content)


def client(machine: Machine, pki: Pki) -> Cluster:
    """The product's client as an administrator."""
    pair = pki.pair("admin")
    texts = [base64.b64encode(pem).decode() for pem in (pki.authority("ca"), pair.certificate, pair.key)]
    server = {"server": f"https://{machine.address}:6443", "certificate-authority-data": texts[0]}
    keys = {"client-certificate-data": texts[1], "client-key-data": texts[2]}
    config = {
        "apiVersion": "v1",
        "kind": "Config",
        "current-context": "c",
        "contexts": [{"name": "c", "context": {"cluster": "c", "user": "c"}}],
        "clusters": [{"name": "c", "cluster": server}],
        "users": [{"name": "c", "user": keys}],
    }
    return Cluster(config, "alpha", timeout=5)
