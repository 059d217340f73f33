"""The documents of the suites that are rendered, and the kinds of machines that they run on."""

from __future__ import annotations

from dataclasses import dataclass, replace
from typing import Any

from core.cluster.spec.blueprint import Quirks
from tests.conformance.cis import STRICT
from tests.conformance.documents import cluster_document
from tests.vms.documents import cluster_components, docker_components
from tests.vms.network import MTU, ROUTER, SUBNET

Document = dict[str, Any]

REGISTRY = "http://registry.test:5000"

_CONTAINER = Quirks(
    conntrack_unwritable=True,
    modules_loadable=False,
    mtu=1500,
    interface="host0",
    processors=2,
    memory=24 * 2**30,
    shared_disk=True,
)

CONTAINERS = {
    "an ordinary host": _CONTAINER,
    "a restricted host with cgroup v1": replace(
        _CONTAINER, cgroup_driver="cgroupfs", cgroup_v1=True, restrict_oom_score_adj=True
    ),
}
"""An nspawn machine on each kind of host that may run a suite."""

_VIRTUAL_MACHINE = Quirks(
    nameservers=(ROUTER,),
    resolv_conf="/run/systemd/resolve/resolv.conf",
    mtu=MTU,
    interface="ens3",
    processors=2,
    memory=3 * 2**30,
)


@dataclass(frozen=True)
class Suite:
    """A suite's documents, in the order of their deployment; `virtual` names its machine that is no container."""

    documents: tuple[Document, ...]
    virtual: str = ""

    def quirks(self, container: Quirks, machine: str) -> Quirks:
        """The quirks of a machine, on a host whose containers have those of `container`."""
        if not self.virtual:
            return container
        return _VIRTUAL_MACHINE if machine == self.virtual else replace(container, mtu=MTU, nameservers=(ROUTER,))


def _on_virtual_machine(machine: str, components: list[Document]) -> Suite:
    """With the provider nspawn in the inventory's place, because its addresses are known without asking a machine."""
    provider = {"kind": "nspawn", "subnet": SUBNET}
    return Suite(({"environment": "site", "provider": provider, "components": components},), machine)


SUITES = {
    "cis": Suite((cluster_document(REGISTRY, "calico"), cluster_document(REGISTRY, "calico", **STRICT))),
    "conformance": Suite((cluster_document(REGISTRY, "calico"),)),
    "conformance-flannel": Suite((cluster_document(REGISTRY, "flannel"),)),
    "vm-docker": _on_virtual_machine("box", docker_components(REGISTRY)),
    "vm-calico": _on_virtual_machine("kube-2", cluster_components(REGISTRY, "calico")),
    "vm-flannel": _on_virtual_machine("kube-2", cluster_components(REGISTRY, "flannel")),
}
"""By their names in `.ci/long.toml`."""
