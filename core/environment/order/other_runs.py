"""The order of the runs, or stages of runs, that are no deployment. `deployment` says how to read a rule."""

from __future__ import annotations

from core.environment.order import node_filters as on
from core.environment.order import sequences
from core.environment.order.rule import AFTER, BEHIND, REQUIRES, Only, Rule
from core.model.phases import Extent
from core.model.phases import Phase as P

# fmt: off
REPLACEMENT_RULES = (
    Rule(P.MOVE_VOLUMES, REQUIRES, P.DRAIN,
         "The drain first evicts all pods, except those that may run while their volumes are copied."),
    Rule(P.STOP_API_SERVER, REQUIRES, P.MOVE_VOLUMES,
         "The kubelet needs its API server to stop the pods that have volumes."),
    Rule(P.LEAVE_ETCD, REQUIRES, (P.MOVE_VOLUMES, P.STOP_API_SERVER), "The machine's API server uses this member."),
    Rule(P.DELETE_NODE, REQUIRES, P.LEAVE_ETCD, "The node goes only when its data and its vote are gone."),
    Rule(P.FREE_POD_ADDRESSES, REQUIRES, P.DELETE_NODE, "Until the node is deleted, pods may have these addresses."),
    Rule(P.DELETE_MACHINE, REQUIRES, (P.LEAVE_ETCD, P.FREE_POD_ADDRESSES),
         "The machine's record goes last, so that the next run can finish a removal that was killed."),
    Rule((P.DRAIN, P.MOVE_VOLUMES), REQUIRES, P.DELETE_MACHINE,
         "etcd takes one change of its members at a time.", pairs=sequences.dead_nodes),
)
"""The removal of machines whose nodes stay declared; a deployment follows, and creates them again."""

DESTRUCTION_RULES = (
    Rule(P.DELETE_MACHINE, REQUIRES, P.LAST_SNAPSHOT, across=Extent.ENVIRONMENT,
         why="A snapshot needs its cluster's machines, and any other machine may be the jump host to them."),
    Rule(P.REMOVE_OBJECTS, REQUIRES, P.REMOVE_PODS, "Pods may use the objects of manifests and releases."),
    Rule(P.REMOVE_CLAIMS, REQUIRES, P.REMOVE_OBJECTS, "Kubernetes keeps a claim for as long as a pod uses it."),
    Rule(P.REMOVE_PULL_SECRET, REQUIRES, P.REMOVE_CLAIMS, "A release's hooks may need the pull secret."),
    Rule(P.REMOVE_NAMESPACE, REQUIRES, P.REMOVE_PULL_SECRET, "The namespace goes only if nothing is left in it."),
    Rule(P.REMOVE_THE_REST, REQUIRES, (P.DELETE_MACHINE, P.REMOVE_NAMESPACE),
         "The last step moves the keys, which the other steps need, to the trash."),
)

_PREPARATIONS = (P.SSH, P.DOWNLOAD_PACKAGES)
_CHANGES = (P.UPGRADE_PACKAGES, P.REBOOT)

UPKEEP_RULES = (
    Rule(P.DOWNLOAD_PACKAGES, REQUIRES, P.SSH, "The SSH step checks that the machine is ours."),
    Rule((P.NODE_UPDATE, _CHANGES), REQUIRES, _PREPARATIONS, "What disturbs nothing comes first."),
    Rule(P.NODE_UPDATE, REQUIRES, Only(_PREPARATIONS, on.reachable),
         "No node is drained until every machine that answers has its upgrades.", across=Extent.COMPONENT),
    Rule(_CHANGES, REQUIRES, P.NODE_UPDATE, "An update first marks the node, and drains it."),
    Rule(P.REBOOT, REQUIRES, P.UPGRADE_PACKAGES, "The upgrades say whether the machine needs a reboot."),
    Rule((P.NODE_READY, P.HOST_READY), REQUIRES, P.REBOOT, "After its reboot, the machine must serve again."),
    Rule((P.NODE_UPDATE, _CHANGES, P.NODE_READY), BEHIND, P.NODE_READY,
         "No batch begins until the nodes of the one before are ready again.", pairs=sequences.batches),
    Rule(P.SPREAD_REPLICAS, REQUIRES, P.NODE_READY, "Spreading evicts pods, which needs a sound cluster."),
)
"""`update-system` and `reboot`."""

VOLUME_RULES = (
    Rule(P.RECORD_UNPACKED, REQUIRES, P.UNPACK_VOLUMES, "The record is the point of no return for the volume."),
    Rule((P.SECRETS_AND_FILES, P.SWAP_VOLUMES), REQUIRES, P.RECORD_UNPACKED,
         "The record replaces the credentials, and lets any later run finish the restore."),
    Rule(P.SWAP_VOLUMES, REQUIRES, P.SECRETS_AND_FILES, "No container starts on the data without its credentials."),
    Rule((P.WORKLOAD, P.CONTAINER, P.RESUME_VOLUMES), REQUIRES, (P.SECRETS_AND_FILES, P.SWAP_VOLUMES),
         "What starts now must find the restored data and its credentials."),
    Rule(P.RESUME_VOLUMES, AFTER, P.WORKLOAD, "Pods wait for their claim until then, and so start only once."),
    Rule(P.RECORD_SWAPPED, REQUIRES, P.RESUME_VOLUMES, "Until the users may start, later runs must know of them."),
    Rule((P.APPLICATION_READY, P.HOST_READY), REQUIRES, (P.WORKLOAD, P.CONTAINER, P.RECORD_SWAPPED),
         "The users become ready once they have their volume back."),
)
"""The restore of one volume, and the update of the applications that share its credentials."""
