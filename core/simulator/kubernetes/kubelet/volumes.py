"""Sets up the volumes of a pod, and finds the directories behind a container's mounts."""

from __future__ import annotations

import hashlib
from collections.abc import Iterator

from core.simulator.errors import MachineError
from core.simulator.filesystem import Files, canonical
from core.simulator.kubernetes.kubelet.images import settings_of
from core.simulator.kubernetes.kubelet.mounts import Mount
from core.simulator.kubernetes.objects import Objects
from core.simulator.kubernetes.storage import CLAIMS, VOLUMES, claims_of, directory_of
from core.simulator.kubernetes.unstructured import Object


def set_up_volumes(pod: Object, objects: Objects, disk: Files | None) -> str:
    """Create the missing directories of claims. Returns why a volume cannot be mounted, in the kubelet's words."""
    namespace = pod["metadata"]["namespace"]
    for volume, resource, kind, name in _required_objects(pod):
        if objects.raw(resource, namespace, name) is None:
            return f'MountVolume.SetUp failed for volume "{volume}" : {kind} "{name}" not found'
    for claim in claims_of(pod["spec"]):
        bound = _bound_volume(objects, namespace, claim)
        if bound is None:
            return f"Unable to attach or mount volumes: error processing PVC {namespace}/{claim}: PVC is not bound"
        if disk is not None and (problem := _set_up_directory(bound["spec"], disk)):
            return f'MountVolume.SetUp failed for volume "{bound["metadata"]["name"]}" : {problem}'
    return ""


def mounts_of(pod: Object, container: Object, objects: Objects) -> Iterator[Mount]:
    """The mounts of a container that are backed by its node's disk."""
    volumes = {volume["name"]: volume for volume in pod["spec"].get("volumes") or ()}
    for mount in container.get("volumeMounts") or ():
        source = volumes.get(mount["name"], {})
        claim = source.get("persistentVolumeClaim") or {}
        if claim:
            source = (_bound_volume(objects, pod["metadata"]["namespace"], claim["claimName"]) or {}).get("spec", {})
        if directory := directory_of(source):
            read_only = bool(mount.get("readOnly") or claim.get("readOnly"))
            yield Mount(mount["mountPath"], f"{directory}/{mount.get('subPath', '')}", read_only)


def anonymous_mounts(container: Object, container_id: str) -> Iterator[Mount]:
    """Each container gets a new directory for every volume of its image that has no mount at exactly its path."""
    mounted = {canonical(mount["mountPath"]) for mount in container.get("volumeMounts") or ()}
    for path in (path for path in settings_of(container["image"])["Volumes"] if path not in mounted):
        name = hashlib.sha256(path.encode()).hexdigest()
        yield Mount(path, f"/var/lib/containerd/io.containerd.grpc.v1.cri/containers/{container_id}/volumes/{name}")


def _bound_volume(objects: Objects, namespace: str, name: str) -> Object | None:
    claim = objects.get(CLAIMS, namespace, name)
    return objects.get(VOLUMES, "", claim["spec"].get("volumeName", "")) if claim else None


def _set_up_directory(spec: Object, disk: Files) -> str:
    """Rules: kubernetes/pkg/volume/hostpath, `checkType`."""
    path = directory_of(spec)
    if not path or disk.is_directory(path):
        return ""
    if "local" in spec or spec["hostPath"].get("type") == "Directory":
        return f"hostPath type check failed: {path} is not a directory"
    try:
        disk.mkdir(path)
    except MachineError as error:
        return f"mkdir {path}: {error.strerror}"
    return ""


def _required_objects(pod: Object) -> Iterator[tuple[str, str, str, str]]:
    """The volume, resource, kind in messages, and name of every required ConfigMap and Secret of a pod."""
    for volume in pod["spec"].get("volumes") or ():
        config, secret = volume.get("configMap"), volume.get("secret")
        if config and not config.get("optional"):
            yield volume["name"], "configmaps", "configmap", config["name"]
        if secret and not secret.get("optional"):
            yield volume["name"], "secrets", "secret", secret["secretName"]
