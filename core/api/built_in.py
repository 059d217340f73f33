"""Kubernetes' built-in kinds, to distinguish them from custom kinds of the same name, such as Longhorn's Node."""

from __future__ import annotations

from functools import lru_cache

_KINDS = {
    "": "ConfigMap,cm Endpoints,ep Event,ev LimitRange,limits Namespace,ns Node,no PersistentVolume,pv "
    "PersistentVolumeClaim,pvc Pod,po PodTemplate ReplicationController,rc ResourceQuota,quota Secret Service,svc "
    "ServiceAccount,sa",
    "admissionregistration.k8s.io": "MutatingWebhookConfiguration ValidatingWebhookConfiguration",
    "apiextensions.k8s.io": "CustomResourceDefinition,crd,crds",
    "apps": "ControllerRevision DaemonSet,ds Deployment,deploy ReplicaSet,rs StatefulSet,sts",
    "autoscaling": "HorizontalPodAutoscaler,hpa",
    "batch": "CronJob,cj Job",
    "certificates.k8s.io": "CertificateSigningRequest,csr",
    "coordination.k8s.io": "Lease",
    "discovery.k8s.io": "EndpointSlice",
    "networking.k8s.io": "Ingress,ing IngressClass IPAddress,ip NetworkPolicy,netpol",
    "node.k8s.io": "RuntimeClass",
    "policy": "PodDisruptionBudget,pdb",
    "rbac.authorization.k8s.io": "ClusterRole ClusterRoleBinding Role RoleBinding",
    "scheduling.k8s.io": "PriorityClass,pc",
    "storage.k8s.io": "CSIDriver CSINode StorageClass,sc VolumeAttachment",
}
"""The kinds of each group with their short names, as `kubectl api-resources` lists them."""

_ENTRIES = [(group, entry.split(",")) for group, entries in _KINDS.items() for entry in entries.split()]
_GROUPS = {names[0]: group for group, names in _ENTRIES}


def _plural(word: str) -> str:
    return f"{word[:-1]}ies" if word.endswith("y") else f"{word}es" if word.endswith("s") else f"{word}s"


RESERVED = frozenset(name.lower() for _, names in _ENTRIES for name in (*names, _plural(names[0])))
"""The names that mean a built-in kind unless a group follows them."""


@lru_cache(maxsize=1024)
def built_in(version: str, kind: str) -> str:
    """The name of a kind if it is Kubernetes' own, otherwise ""; without an API version, the name alone decides."""
    group = _GROUPS.get(kind)
    return kind if group is not None and (not version or version.rpartition("/")[0] == group) else ""
