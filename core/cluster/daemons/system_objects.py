"""Manifests of a cluster's system objects: access rules and DNS."""

from __future__ import annotations

import base64
from collections.abc import Sequence
from typing import Any

from core.cluster.spec.blueprint import Blueprint
from core.cluster.spec.certificates import ADMINISTRATORS
from core.cluster.spec.node_labels import CONTROL_PLANE_TAINT
from core.model.schema.cluster import KubernetesCluster

Manifest = dict[str, Any]

LABELS = {"app.kubernetes.io/managed-by": "gondolier"}
DNS_APP = {"k8s-app": "kube-dns"}
_RBAC = "rbac.authorization.k8s.io"


def access_objects(blueprint: Blueprint) -> list[Manifest]:
    """RBAC rules for administrators, and for the API server's access to kubelets."""
    objects = [
        role_binding("gondolier:administrators", "cluster-admin", "Group", ADMINISTRATORS),
        role_binding("gondolier:kubelet-api", "system:kubelet-api-admin", "User", "kube-apiserver-kubelet-client"),
    ]
    if blueprint.cluster.expose_metrics:
        objects += _metrics_objects(blueprint)
    return objects


def _metrics_objects(blueprint: Blueprint) -> list[Manifest]:
    """A role for reading metrics, for users to bind, and the client certificate for etcd's metrics."""
    rules = [
        core_rule(["nodes/metrics"], ["get"]),
        core_rule(["nodes", "pods"], ["get", "list", "watch"]),
        {"nonResourceURLs": ["/metrics"], "verbs": ["get"]},
    ]
    pair = blueprint.pair("etcd-metrics")
    files = {"ca.crt": blueprint.authority("etcd-ca"), "tls.crt": pair.certificate, "tls.key": pair.key}
    data = {name: base64_text(content) for name, content in files.items()}
    return [
        cluster_role("gondolier:metrics", rules),
        system_object("v1", "Secret", "etcd-metrics", "kube-system", type="kubernetes.io/tls", data=data),
    ]


def dns_objects(blueprint: Blueprint, nameservers: Sequence[str]) -> list[Manifest]:
    """CoreDNS at the tenth address of the service range, with two replicas on different nodes if possible."""
    rules = [
        core_rule(["endpoints", "services", "pods", "namespaces"], ["list", "watch"]),
        {"apiGroups": ["discovery.k8s.io"], "resources": ["endpointslices"], "verbs": ["list", "watch"]},
    ]
    corefile = _corefile(blueprint.cluster, nameservers)
    return [
        system_object("v1", "ServiceAccount", "coredns", "kube-system"),
        cluster_role("gondolier:coredns", rules),
        role_binding("gondolier:coredns", "gondolier:coredns", "ServiceAccount", "coredns"),
        system_object("v1", "ConfigMap", "coredns", "kube-system", data={"Corefile": corefile}),
        _dns_deployment(blueprint),
        _dns_service(blueprint.dns_service_address),
    ]


def _corefile(cluster: KubernetesCluster, nameservers: Sequence[str]) -> str:
    forward = [f"    forward . {' '.join(nameservers)}"] if nameservers else []
    lines = [
        ".:53 {",
        "    errors",
        "    health {",
        "        lameduck 5s",
        "    }",
        "    ready",
        f"    kubernetes {cluster.dns_domain} in-addr.arpa ip6.arpa {{",
        "        pods insecure",
        "        fallthrough in-addr.arpa ip6.arpa",
        "        ttl 30",
        "    }",
        *(["    prometheus :9153"] if cluster.expose_metrics else []),
        *forward,
        "    cache 30",
        "    loop",
        "    reload",
        "    loadbalance",
        "}",
    ]
    return "\n".join(lines) + "\n"


def _dns_deployment(blueprint: Blueprint) -> Manifest:
    container = {
        "name": "coredns",
        "image": blueprint.image("coredns"),
        "args": ["-conf", "/etc/coredns/Corefile"],
        "ports": [
            {"name": "dns", "containerPort": 53, "protocol": "UDP"},
            {"name": "dns-tcp", "containerPort": 53, "protocol": "TCP"},
        ],
        "livenessProbe": {"httpGet": {"path": "/health", "port": 8080}, "failureThreshold": 5, "timeoutSeconds": 5},
        "readinessProbe": {"httpGet": {"path": "/ready", "port": 8181}, "periodSeconds": 2},
        "resources": {"requests": {"cpu": "50m", "memory": "70Mi"}, "limits": {"memory": "170Mi"}},
        "securityContext": {
            "allowPrivilegeEscalation": False,
            "capabilities": {"add": ["NET_BIND_SERVICE"], "drop": ["ALL"]},
            "readOnlyRootFilesystem": True,
        },
        "volumeMounts": [{"name": "config", "mountPath": "/etc/coredns", "readOnly": True}],
    }
    spread = {
        "maxSkew": 1,
        "topologyKey": "kubernetes.io/hostname",
        "whenUnsatisfiable": "ScheduleAnyway",
        "labelSelector": {"matchLabels": DNS_APP},
        # Otherwise a rollout counts the old pods, and may put all new ones on one node (Kubernetes' KEP-3243).
        "matchLabelKeys": ["pod-template-hash"],
    }
    spec = {
        "serviceAccountName": "coredns",
        "priorityClassName": "system-cluster-critical",
        "dnsPolicy": "Default",
        "topologySpreadConstraints": [spread],
        "tolerations": [{"key": CONTROL_PLANE_TAINT, "operator": "Exists", "effect": "NoSchedule"}],
        "containers": [container],
        "volumes": [{"name": "config", "configMap": {"name": "coredns"}}],
    }
    return system_deployment("coredns", DNS_APP, blueprint.system_replicas, spec)


def _dns_service(address: str) -> Manifest:
    ports = [
        {"name": "dns", "port": 53, "protocol": "UDP", "targetPort": 53},
        {"name": "dns-tcp", "port": 53, "protocol": "TCP", "targetPort": 53},
    ]
    spec = {"clusterIP": address, "selector": DNS_APP, "ports": ports}
    return system_object("v1", "Service", "kube-dns", "kube-system", spec=spec)


def system_deployment(name: str, labels: dict[str, str], replicas: int, pod: dict[str, Any]) -> Manifest:
    spec = {
        "replicas": replicas,
        "selector": {"matchLabels": labels},
        "template": {"metadata": {"labels": {**labels, **LABELS}}, "spec": pod},
    }
    return system_object("apps/v1", "Deployment", name, "kube-system", spec=spec)


def system_object(version: str, kind: str, name: str, namespace: str = "", **body: object) -> Manifest:
    metadata: dict[str, Any] = {"name": name, "labels": dict(LABELS)}
    if namespace:
        metadata["namespace"] = namespace
    return {"apiVersion": version, "kind": kind, "metadata": metadata, **body}


def core_rule(resources: list[str], verbs: list[str]) -> dict[str, list[str]]:
    return {"apiGroups": [""], "resources": resources, "verbs": verbs}


def cluster_role(name: str, rules: list[dict[str, list[str]]]) -> Manifest:
    return system_object(f"{_RBAC}/v1", "ClusterRole", name, rules=rules)


def role_binding(name: str, role: str, kind: str, subject: str) -> Manifest:
    target: dict[str, str] = {"kind": kind, "name": subject}
    target |= {"namespace": "kube-system"} if kind == "ServiceAccount" else {"apiGroup": _RBAC}
    reference = {"apiGroup": _RBAC, "kind": "ClusterRole", "name": role}
    return system_object(f"{_RBAC}/v1", "ClusterRoleBinding", name, roleRef=reference, subjects=[target])


def base64_text(content: bytes) -> str:
    return base64.b64encode(content).decode()


def is_managed(live: Manifest) -> bool:
    """Whether an object has the label that Gondolier gives its system objects."""
    return LABELS.items() <= dict(live["metadata"].get("labels") or {}).items()


def differing_paths(desired: object, live: object) -> list[str]:
    """Paths at which the live object differs from the desired one; its additional fields are ignored.

    Lists must have the same length and equal elements in the same order.
    """
    return _compare(desired, live, "")


def _compare(desired: object, live: object, path: str) -> list[str]:
    if isinstance(desired, dict) and isinstance(live, dict):
        return [
            difference
            for key, value in desired.items()
            for difference in _compare(value, live.get(key), f"{path}.{key}" if path else str(key))
        ]
    if isinstance(desired, list) and isinstance(live, list) and len(desired) == len(live):
        return [
            difference
            for index, (value, live_value) in enumerate(zip(desired, live, strict=True))
            for difference in _compare(value, live_value, f"{path}[{index}]")
        ]
    return [] if desired == live or (desired == "" and live is None) or (desired is False and live is None) else [path]
