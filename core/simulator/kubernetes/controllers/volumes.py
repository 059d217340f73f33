"""The controllers of claims and volumes, with the provisioners.

A class whose provisioner is a Deployment of local-path-provisioner gets directories on nodes, as in that program's
provisioner.go (0.0.37). Every other provisioner simulates a cloud's disks: bound at once, and reachable from any
node.
"""

from __future__ import annotations

import json
from collections.abc import Callable, Iterator
from dataclasses import dataclass

from core.simulator.errors import MachineError
from core.simulator.filesystem import Files
from core.simulator.kubernetes.controllers import claims
from core.simulator.kubernetes.controllers.changes import Change, Create, Delete, RequeueAfter, Update
from core.simulator.kubernetes.controllers.rows import ObjectChange
from core.simulator.kubernetes.controllers.view import ObjectRef, View
from core.simulator.kubernetes.pods import FINISHED
from core.simulator.kubernetes.storage import (
    CLAIMS,
    CLASSES,
    SELECTED_NODE,
    VOLUMES,
    annotation,
    claims_of,
    directory_of,
    node_terms,
    phase,
)
from core.simulator.kubernetes.unstructured import (
    Object,
    is_terminating,
    key_of,
    new_object,
    reference,
    uid_of,
    with_fields,
)

_PROVISIONED_BY = "pv.kubernetes.io/provisioned-by"
_LOCAL_PATH = "/local-path"
_RETRY = RequeueAfter(0.3)


@dataclass(frozen=True, slots=True)
class VolumeControllers:
    """`disk` returns the files of a node with a running kubelet, which could run the provisioner's helper pod."""

    disk: Callable[[str], Files | None]

    def claim(self, view: View, ref: ObjectRef) -> Iterator[Change]:
        """Protect a claim, and bind it to an existing volume or a new one."""
        claim = view.get(*ref)
        if claim is None:
            return
        volumes, in_use = view.objects(VOLUMES), is_terminating(claim) and _is_used(view, claim)
        changes = claims.protect(CLAIMS, claim, in_use=in_use)
        changes = changes or list(claims.reconcile_claim(claim, volumes, view.objects(CLASSES)))
        if changes or is_terminating(claim) or claim["spec"].get("volumeName"):
            yield from changes
        else:
            yield from self._provision(view, claim)

    def volume(self, view: View, ref: ObjectRef) -> Iterator[Change]:
        """Protect a volume, release it when its claim is gone, and delete it then if its policy says so."""
        volume = view.get(*ref)
        if volume is None:
            return
        if changes := claims.protect(VOLUMES, volume, in_use=phase(volume) == "Bound"):
            yield from changes
        elif phase(volume) == "Released" and volume["spec"]["persistentVolumeReclaimPolicy"] == "Delete":
            yield from self._reclaim(view, volume)
        else:
            owner = volume["spec"].get("claimRef") or {}
            claim = view.get(CLAIMS, (owner.get("namespace", ""), owner.get("name", "")))
            yield from claims.reconcile_volume(volume, claim)

    def _provision(self, view: View, claim: Object) -> Iterator[Change]:
        name = claim["spec"].get("storageClassName")
        storage_class = view.get(CLASSES, ("", name or "")) or {}
        provisioner = storage_class.get("provisioner", "")
        if provisioner.endswith(_LOCAL_PATH):
            yield from self._provision_directory(view, claim, storage_class)
        elif provisioner not in ("", "kubernetes.io/no-provisioner"):
            source = {"hostPath": {"path": f"/var/lib/simulated-volumes/pvc-{uid_of(claim)}"}}
            yield Create(VOLUMES, _new_volume(claim, storage_class, source))

    def _provision_directory(self, view: View, claim: Object, storage_class: Object) -> Iterator[Change]:
        node = annotation(claim, SELECTED_NODE)
        if not node:
            return
        if view.row("nodes", ("", node)) is None:
            yield Update(CLAIMS, with_fields(claim, {"metadata": {"annotations": {SELECTED_NODE: None}}}))
            return
        root = _configured_root(view, storage_class["provisioner"])
        path = f"{root}/pvc-{uid_of(claim)}_{'_'.join(key_of(claim))}"
        if not root or not self._on_disk(node, lambda files: _set_up(files, root, path)):
            yield _RETRY
            return
        on_node = {"key": "kubernetes.io/hostname", "operator": "In", "values": [node]}
        source = {
            "hostPath": {"path": path, "type": "DirectoryOrCreate"},
            "nodeAffinity": {"required": {"nodeSelectorTerms": [{"matchExpressions": [on_node]}]}},
        }
        annotations = {"metadata": {"annotations": {"local.path.provisioner/selected-node": node}}}
        yield Create(VOLUMES, with_fields(_new_volume(claim, storage_class, source), annotations))

    def _reclaim(self, view: View, volume: Object) -> Iterator[Change]:
        provisioner = annotation(volume, _PROVISIONED_BY)
        if provisioner.endswith(_LOCAL_PATH):
            node = node_terms(volume)[0]["matchExpressions"][0]["values"][0]
            node_deleted, path = view.row("nodes", ("", node)) is None, directory_of(volume["spec"])
            if not _configured_root(view, provisioner) or not (
                node_deleted or self._on_disk(node, lambda files: files.remove(path))
            ):
                yield _RETRY
                return
        if provisioner:
            yield Delete(VOLUMES, key_of(volume), uid_of(volume))

    def _on_disk(self, node: str, work: Callable[[Files], object]) -> bool:
        """Do what the helper pod does; returns whether it succeeded."""
        files = self.disk(node)
        if files is None:
            return False
        try:
            work(files)
        except MachineError:
            return False
        return True


def deleted_claims(view: View, change: ObjectChange) -> Iterator[ObjectRef]:
    """The claims in a pod's namespace that wait to be deleted."""
    for key in view.keys(CLAIMS, change.key[0]):
        row = view.row(CLAIMS, key)
        if row is not None and row.metadata.deletion_timestamp:
            yield CLAIMS, key


def _is_used(view: View, claim: Object) -> bool:
    namespace, name = key_of(claim)
    pods = (pod for pod in view.objects("pods", namespace) if pod["spec"].get("nodeName"))
    return any(name in claims_of(pod["spec"]) and phase(pod) not in FINISHED for pod in pods)


def _set_up(files: Files, root: str, path: str) -> None:
    files.mkdir(root, 0o700)
    files.mkdir(path, 0o777)


def _configured_root(view: View, provisioner: str) -> str:
    """The directory in the configuration of a provisioner that runs; empty if it does not run."""
    for deployment in view.objects("deployments.apps"):
        arguments = deployment["spec"]["template"]["spec"]["containers"][0].get("args") or ()
        flags = dict(argument.partition("=")[::2] for argument in arguments)
        if flags.get("--provisioner-name") == provisioner and deployment.get("status", {}).get("readyReplicas"):
            settings = view.get("configmaps", (key_of(deployment)[0], flags.get("--configmap-name", "")))
            return str(json.loads(settings["data"]["config.json"])["nodePathMap"][0]["paths"][0]) if settings else ""
    return ""


def _new_volume(claim: Object, storage_class: Object, source: Object) -> Object:
    requested = claim["spec"]
    spec = {
        "accessModes": requested.get("accessModes", ["ReadWriteOnce"]),
        "capacity": requested.get("resources", {}).get("requests", {"storage": "1Gi"}),
        "claimRef": reference(CLAIMS, claim),
        "persistentVolumeReclaimPolicy": storage_class.get("reclaimPolicy", "Delete"),
        "storageClassName": requested.get("storageClassName", ""),
    }
    annotations = {_PROVISIONED_BY: storage_class["provisioner"]}
    return new_object(VOLUMES, {"name": f"pvc-{uid_of(claim)}", "annotations": annotations}, spec=spec | source)
