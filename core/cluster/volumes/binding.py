"""Binds a claim's volume to another node; the claim stays the same object.

A PersistentVolume's node affinity is immutable unless the alpha gate MutablePVNodeAffinity is on (kubernetes,
pkg/apis/core/validation, `ValidatePersistentVolumeUpdate`), so the object is deleted and created again. In between its
claim is Lost, and no pod can start with it, whatever controller it has and whatever it tolerates. The claim is bound
again as soon as a volume of the same name refers to its uid (pv_controller.go, `syncBoundClaim`).
"""

from __future__ import annotations

import asyncio
import json
from collections.abc import Sequence
from contextlib import suppress

from core.cluster.volumes.local import NOTE_LABEL, NOTES, VOLUMES, LocalVolume, node_affinity
from core.cluster.volumes.placement import is_active
from core.cluster.volumes.scheduling import Pod
from core.engine.step import Report
from core.kube.client import paths
from core.kube.client.api import Cluster, Object
from core.kube.client.errors import Conflict
from core.kube.client.waiting import wait_until_deleted
from core.support.errors import Trouble

_SELECTED_NODE = "volume.kubernetes.io/selected-node"
_PROVISIONERS_NODE = "local.path.provisioner/selected-node"

_TERMINATION_MARGIN = 60.0
"""Seconds that a pod may take to end, beyond its grace period."""


async def withdraw(api: Cluster, volume: LocalVolume) -> None:
    """Delete a PersistentVolume without its data; a ConfigMap keeps its manifest until `bind`."""
    metadata = {"name": _note_name(volume), "namespace": "kube-system", "labels": {NOTE_LABEL: "true"}}
    data = {"manifest": json.dumps(_manifest(volume))}
    await api.apply({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": data})
    await _delete(api, volume)


async def bind(api: Cluster, volume: LocalVolume, node: str) -> None:
    """Create a withdrawn PersistentVolume again, on a node."""
    manifest = _manifest(volume.annotated({_PROVISIONERS_NODE: node} if volume.annotation(_PROVISIONERS_NODE) else {}))
    manifest["spec"] |= {"nodeAffinity": node_affinity(node)}
    await api.create(VOLUMES, manifest)
    await _select_node(api, volume, node)
    await delete_note(api, volume)


async def delete_note(api: Cluster, volume: LocalVolume) -> None:
    """Delete the ConfigMap of a withdrawn volume, if there is one."""
    await api.delete(f"{NOTES}/{_note_name(volume)}")


async def is_unwanted(api: Cluster, volume: LocalVolume) -> bool:
    """Whether the volume's claim is gone and its reclaim policy is `Delete`."""
    if not volume.claim or volume.manifest["spec"].get("persistentVolumeReclaimPolicy") != "Delete":
        return False
    return await api.get(paths.item("v1", "persistentvolumeclaims", *volume.claim.split("/"))) is None


async def consumers_of(api: Cluster, volume: LocalVolume, *, exclude: str = "") -> list[Object]:
    """The pods that mount a volume on any node but `exclude`."""
    namespace = volume.claim.partition("/")[0]
    pods: Sequence[Object] = await api.list(paths.pods(namespace), dict) if namespace else []
    scheduled = (pod for pod in pods if is_active(pod) and pod["spec"].get("nodeName", exclude) != exclude)
    return [pod for pod in scheduled if volume.claim in Pod(namespace, {}, pod["spec"]).claims]


async def stop_consumers(api: Cluster, volume: LocalVolume, report: Report, *, exclude: str = "") -> list[Object]:
    """Delete the pods that mount a volume on any node but `exclude`, and return them."""
    namespace, consumers = volume.claim.partition("/")[0], await consumers_of(api, volume, exclude=exclude)
    for metadata in (pod["metadata"] for pod in consumers if "deletionTimestamp" not in pod["metadata"]):
        report(f"stopping pod {namespace}/{metadata['name']}, which uses {volume.title}")
        with suppress(Conflict):
            await api.delete(paths.pod(namespace, metadata["name"]), uid=metadata["uid"])
    return consumers


async def wait_for_termination(api: Cluster, pod: Object, volume: LocalVolume) -> None:
    """Wait until a deleted pod is gone. Raises `Trouble` if it stays."""
    namespace, name, uid = (pod["metadata"][key] for key in ("namespace", "name", "uid"))
    try:
        async with asyncio.timeout(pod["spec"].get("terminationGracePeriodSeconds", 30) + _TERMINATION_MARGIN):
            await wait_until_deleted(api, paths.pods(namespace), name, uid)
    except TimeoutError:
        message, node = (
            f"pod {namespace}/{name} does not terminate, and may still write to {volume.title}",
            pod["spec"]["nodeName"],
        )
        raise Trouble(message, where=node, fix="start the node's kubelet, or remove the pod's finalizers") from None


async def _delete(api: Cluster, volume: LocalVolume) -> None:
    path = f"{VOLUMES}/{volume.name}"
    live = await api.get(path)
    if live is None:
        return
    # Whatever becomes of the claim from now on, the provisioner does not delete the directory.
    await api.patch(path, {"spec": {"persistentVolumeReclaimPolicy": "Retain"}})
    await api.delete(path, uid=live["metadata"]["uid"])
    try:
        # Before the deletion, the protection controller would add its finalizer again.
        await api.patch(path, {"metadata": {"finalizers": None}})
    except Trouble:
        if await api.get(path) is not None:
            raise


async def _select_node(api: Cluster, volume: LocalVolume, node: str) -> None:
    """Update the claim's selected node, which also makes the controller sync it at once."""
    namespace, _, name = volume.claim.partition("/")
    path = paths.item("v1", "persistentvolumeclaims", namespace, name)
    claim = await api.get(path) if name else None
    if claim and claim["spec"].get("volumeName") == volume.name:
        await api.patch(path, {"metadata": {"annotations": {_SELECTED_NODE: node}}})


def _manifest(volume: LocalVolume) -> Object:
    """The PersistentVolume without what the server has added."""
    metadata = volume.manifest["metadata"]
    copied = {key: metadata[key] for key in ("name", "labels", "annotations", "ownerReferences") if key in metadata}
    return {"apiVersion": "v1", "kind": "PersistentVolume", "metadata": copied, "spec": dict(volume.manifest["spec"])}


def _note_name(volume: LocalVolume) -> str:
    return f"gondolier-volume-{volume.name}"
