"""The container images of a cluster's own software; their tags come from the version table."""

from __future__ import annotations

from collections.abc import Mapping

_IMAGES = {
    "pause": "registry.k8s.io/pause:{pause}",
    "coredns": "registry.k8s.io/coredns/coredns:v{coredns}",
    "calico-node": "quay.io/calico/node:v{calico}",
    "calico-cni": "quay.io/calico/cni:v{calico}",
    "calico-controllers": "quay.io/calico/kube-controllers:v{calico}",
    "metrics-server": "registry.k8s.io/metrics-server/metrics-server:v{metrics-server}",
    "local-path": "docker.io/rancher/local-path-provisioner:v{local-path}",
    "busybox": "docker.io/library/busybox:{busybox}",
    "traefik": "docker.io/library/traefik:v{traefik}",
    "cinder": "registry.k8s.io/provider-os/cinder-csi-plugin:v{openstack}",
    "octavia": "registry.k8s.io/provider-os/openstack-cloud-controller-manager:v{openstack}",
    "csi-provisioner": "registry.k8s.io/sig-storage/csi-provisioner:v{csi-provisioner}",
    "csi-attacher": "registry.k8s.io/sig-storage/csi-attacher:v{csi-attacher}",
    "csi-resizer": "registry.k8s.io/sig-storage/csi-resizer:v{csi-resizer}",
    "csi-snapshotter": "registry.k8s.io/sig-storage/csi-snapshotter:v{csi-snapshotter}",
    "snapshot-controller": "registry.k8s.io/sig-storage/snapshot-controller:v{csi-snapshotter}",
    "csi-node-driver-registrar": "registry.k8s.io/sig-storage/csi-node-driver-registrar:v{csi-registrar}",
    "livenessprobe": "registry.k8s.io/sig-storage/livenessprobe:v{csi-liveness}",
}


def system_image(name: str, versions: Mapping[str, str]) -> str:
    """The full name of an image, with the tag for these versions."""
    return _IMAGES[name].format_map(versions)


def image_version(image: str) -> dict[str, str]:
    """The component and version of a system image, from any registry; empty for other images."""
    name, _, tag = image.rpartition(":")
    for template in _IMAGES.values():
        repository, _, field = template.rpartition(":")
        if name.endswith(f"/{repository.partition('/')[2]}"):
            return {field.removeprefix("v").strip("{}"): tag.removeprefix("v")}
    return {}
