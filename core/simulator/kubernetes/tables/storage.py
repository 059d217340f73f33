"""Columns for ConfigMaps, Secrets, service accounts and storage.

Source: k8s.io/kubernetes/pkg/printers/internalversion/printers.go.
"""

from __future__ import annotations

from core.simulator.kubernetes.tables.column import AGE, NAME, UNSET, TableColumn, at
from core.simulator.kubernetes.unstructured import Object

_MODES = {"ReadWriteOnce": "RWO", "ReadOnlyMany": "ROX", "ReadWriteMany": "RWX", "ReadWriteOncePod": "RWOP"}


def _modes(path: str) -> TableColumn:
    find = at(path, ())
    return TableColumn("Access Modes", lambda obj: ",".join(_MODES.get(mode, mode) for mode in find(obj)))  # type: ignore[attr-defined]


def _items(obj: Object) -> str:
    return str(len(obj.get("data") or ()) + len(obj.get("binaryData") or ()))


def _claim(volume: Object) -> str:
    reference = volume.get("spec", {}).get("claimRef")
    return f"{reference['namespace']}/{reference['name']}" if reference else ""


def _phase(obj: Object) -> object:
    return "Terminating" if "deletionTimestamp" in obj["metadata"] else at("status.phase")(obj)


_ATTRIBUTES = TableColumn("VolumeAttributesClass", at("spec.volumeAttributesClassName", UNSET))
_MODE = TableColumn("VolumeMode", at("spec.volumeMode", UNSET), priority=1)

CONFIG_MAP = (NAME, TableColumn("Data", _items), AGE)
SECRET = (NAME, TableColumn("Type", at("type")), TableColumn("Data", _items), AGE)
SERVICE_ACCOUNT = (NAME, AGE)
VOLUME = (
    NAME,
    TableColumn("Capacity", at("spec.capacity.storage")),
    _modes("spec.accessModes"),
    TableColumn("Reclaim Policy", at("spec.persistentVolumeReclaimPolicy")),
    TableColumn("Status", _phase),
    TableColumn("Claim", _claim),
    TableColumn("StorageClass", at("spec.storageClassName")),
    _ATTRIBUTES,
    TableColumn("Reason", at("status.reason")),
    AGE,
    _MODE,
)
CLAIM = (
    NAME,
    TableColumn("Status", _phase),
    TableColumn("Volume", at("spec.volumeName")),
    TableColumn("Capacity", at("status.capacity.storage")),
    _modes("status.accessModes"),
    TableColumn("StorageClass", at("spec.storageClassName")),
    _ATTRIBUTES,
    AGE,
    _MODE,
)
STORAGE_CLASS = (
    NAME,
    TableColumn("Provisioner", at("provisioner")),
    TableColumn("ReclaimPolicy", at("reclaimPolicy")),
    TableColumn("VolumeBindingMode", at("volumeBindingMode")),
    TableColumn("AllowVolumeExpansion", lambda obj: str(bool(obj.get("allowVolumeExpansion"))).lower()),
    AGE,
)
