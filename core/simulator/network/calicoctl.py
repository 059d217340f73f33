"""The simulated `calicoctl`: reads, applies and deletes resources."""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence
from typing import Any

import yaml

from core.simulator.etcd.etcdctl.client import ClientMachine, ClientWorld
from core.simulator.etcd.etcdctl.printing import EtcdctlOutput
from core.simulator.network.calico import access, delete_node, resource, resource_key
from core.simulator.network.store import Access, NetworkStore, StoreErrors

KINDS = {
    "node": ("nodes", "Node"),
    "kubecontrollersconfiguration": ("kubecontrollersconfigurations", "KubeControllersConfiguration"),
    "ippool": ("ippools", "IPPool"),
    "felixconfiguration": ("felixconfigurations", "FelixConfiguration"),
}
"""The names of each kind: in commands, in keys, and in documents."""


async def calicoctl(
    world: ClientWorld, machine: ClientMachine, arguments: Sequence[str], environ: Mapping[str, str], document: str
) -> EtcdctlOutput:
    """Run calicoctl on a machine; `document` is its standard input."""
    store = NetworkStore.open(world, machine, _configured(machine) or access(environ))
    try:
        match list(arguments):
            case ["get", kind, name, "-o", "json"] if _is_known(kind):
                return _get(store, kind, name)
            case ["apply", "-f", "-"]:
                return _apply(store, json.loads(document))
            case ["delete", kind, name, *flags] if _is_known(kind):
                return _delete(store, kind, name, "--skip-not-exists" in flags)
    except StoreErrors as error:
        return EtcdctlOutput(stderr=f"Failed to execute command: {error}\n", status=1)
    return EtcdctlOutput(stderr=f"gondolier simulator: unknown command: calicoctl {' '.join(arguments)}\n", status=127)


def _configured(machine: ClientMachine) -> Access | None:
    """The etcd access from the default configuration file, if it exists. The file takes precedence over variables."""
    document = yaml.safe_load(machine.files.read("/etc/calico/calicoctl.cfg") or b"")
    names = ("etcdEndpoints", "etcdCACertFile", "etcdCertFile", "etcdKeyFile")
    return Access(*(document["spec"].get(name, "") for name in names)) if document else None


def _is_known(kind: str) -> bool:
    return _singular(kind) in KINDS


def _singular(kind: str) -> str:
    return kind.lower().removesuffix("s") if kind.lower().removesuffix("s") in KINDS else kind.lower()


def _get(store: NetworkStore, kind: str, name: str) -> EtcdctlOutput:
    plural, title = KINDS[_singular(kind)]
    value = store.get(resource_key(plural, name))
    if value is None:
        return EtcdctlOutput(stderr=f"resource does not exist: {title}({name}) with error: <nil>\n", status=1)
    return EtcdctlOutput(json.dumps(json.loads(value), indent=2) + "\n")


def _apply(store: NetworkStore, document: dict[str, Any]) -> EtcdctlOutput:
    plural, title = KINDS[document["kind"].lower()]
    name = document["metadata"]["name"]
    existing = store.get(resource_key(plural, name))
    desired = resource(title, name, document["spec"])
    if existing is not None:
        desired["metadata"] = json.loads(existing)["metadata"]
    store.put(resource_key(plural, name), desired)
    return EtcdctlOutput(f"Successfully applied 1 '{title}' resource(s)\n")


def _delete(store: NetworkStore, kind: str, name: str, skip_missing: bool) -> EtcdctlOutput:
    plural, title = KINDS[_singular(kind)]
    deleted = delete_node(store, name) if plural == "nodes" else bool(store.delete(resource_key(plural, name)))
    if deleted or skip_missing:
        return EtcdctlOutput(f"Successfully deleted {int(deleted)} '{title}' resource(s)\n")
    text = f"resource does not exist: {title}({name}) with error: <nil>"
    return EtcdctlOutput(stderr=f"Failed to delete '{title}' resource: {text}\n", status=1)
