"""The manifests of what workloads expect of a cluster: metrics, storage, an ingress controller; no API."""

from __future__ import annotations

import base64
import hashlib
from collections.abc import Mapping
from dataclasses import dataclass

import yaml

from core.cluster.blueprint import Blueprint, render
from core.cluster.node_labels import CONTROL_PLANE_TAINT
from core.cluster.objects import LABELS, Manifest
from core.model.node_groups import taint_object

ADDON = "gondolier.io/addon"
"""Label of an add-on's objects; its value is the add-on's name."""

_LOADER = getattr(yaml, "CSafeLoader", yaml.SafeLoader)


@dataclass(frozen=True, slots=True)
class Addon:
    """An add-on; `default_mark` is the annotation that makes one class of its kind the cluster's default."""

    name: str
    title: str
    images: tuple[str, ...]
    default_mark: str = ""

    def owns(self, thing: Manifest) -> bool:
        return bool((thing["metadata"].get("labels") or {}).get(ADDON) == self.name)

    def is_default(self, thing: Manifest) -> bool:
        return bool((thing["metadata"].get("annotations") or {}).get(self.default_mark) == "true")


ADDONS = (
    Addon("metrics", "metrics-server", ("metrics-server",)),
    Addon(
        "storage", "storage class local-path", ("local-path", "busybox"), "storageclass.kubernetes.io/is-default-class"
    ),
    Addon("ingress", "ingress controller", ("traefik",), "ingressclass.kubernetes.io/is-default-class"),
)


def addon_objects(addon: Addon, blueprint: Blueprint, *, default: bool = True) -> list[Manifest]:
    """The objects of an add-on: the last one offers it to the cluster, the one before it is its Deployment."""
    text = render(f"addon-{addon.name}.yaml.j2", name=f"gondolier-{addon.name}", default=default, **_values(blueprint))
    objects: list[Manifest] = list(yaml.load_all(text, _LOADER))
    for metadata in (one["metadata"] for one in objects):
        metadata["labels"] = metadata.get("labels", {}) | LABELS | {ADDON: addon.name}
    return objects


def _values(blueprint: Blueprint) -> Mapping[str, object]:
    planes, pair = blueprint.cluster.control_plane, blueprint.pair("metrics-server")
    keys = {"ca.crt": blueprint.authority("ca"), "tls.crt": pair.certificate, "tls.key": pair.key}
    taints = dict.fromkeys([CONTROL_PLANE_TAINT, *(taint_object(taint)["key"] for taint in planes.taints or ())])
    return {
        "image": blueprint.image,
        "pod_cidr": blueprint.cluster.pod_cidr,
        "spare": min(2, planes.count),
        "tolerations": [{"key": key, "operator": "Exists"} for key in taints],
        "keys": {name: base64.b64encode(content).decode() for name, content in keys.items()},
        # Their clients read the authority only at start, so new keys must cause a rollout.
        "digest": hashlib.sha256(keys["ca.crt"] + pair.certificate).hexdigest(),
    }
