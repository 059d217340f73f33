"""The API server's files and flags for logins, the audit log and admission."""

from __future__ import annotations

from typing import Any

from core.cluster.spec.blueprint import render, yaml_file
from core.cluster.spec.trusted_authorities import read_authorities
from core.kube.client.embedded_kubeconfig import API_PORT
from core.machines.state import Directory, File
from core.model.schema.api_server import Api, Oidc
from core.model.schema.cluster import KubernetesCluster

AUDIT_LOG = "/var/log/kubernetes/audit.log"
AUDIT_DIRECTORY = Directory("/var/log/kubernetes", 0o700)

_AUTHENTICATION = "/etc/kubernetes/authentication.yaml"
_AUDIT_POLICY = "/etc/kubernetes/audit-policy.yaml"
_ADMISSION = "/etc/kubernetes/admission.yaml"

READ_AT_START = (_AUDIT_POLICY, _ADMISSION)
"""The files that the API server reads only once. It reloads the authentication file within a minute
(kubernetes, pkg/kubeapiserver/options/authentication.go, `WatchUntil`)."""

AUDIT_LIMITS = {
    "audit-log-maxsize": "100",
    "audit-log-maxbackup": "10",
    "audit-log-maxage": "30",
    "audit-log-compress": "true",
}
"""The size of a log file in size_text, and the number and age in days of rotated files."""

_RESERVED_PREFIXES = ("system:", "gondolier:")
"""Prefixes of the users and groups to which the cluster's own RBAC rules grant access."""


def api_flags(api: Api) -> dict[str, str]:
    """The flags derived from the document; a cluster with the defaults has no admission configuration."""
    flags = {"authentication-config": _AUTHENTICATION}
    if api.audit_log:
        flags |= {"audit-policy-file": _AUDIT_POLICY, "audit-log-path": AUDIT_LOG} | AUDIT_LIMITS
    if _admission_plugins(api):
        flags["admission-control-config-file"] = _ADMISSION
    return flags | {"enable-admission-plugins": ",".join(("NodeRestriction", *api.admission))}


def api_files(api: Api) -> tuple[File, ...]:
    """The configuration files that the flags name.

    Raises:
        Refusal: the issuer's certificate authority cannot be read.
    """
    files = [yaml_file(_AUTHENTICATION, _authentication(api.oidc))]
    if api.audit_log:
        files.append(File(_AUDIT_POLICY, render("audit-policy.yaml")))
    if plugins := _admission_plugins(api):
        document = {"apiVersion": "apiserver.config.k8s.io/v1", "kind": "AdmissionConfiguration", "plugins": plugins}
        files.append(yaml_file(_ADMISSION, document))
    return tuple(files)


def declared_api_url(cluster: KubernetesCluster) -> str:
    """The API's URL at the first name that the document declares, or "" if it declares none."""
    names = cluster.api.names
    if not names:
        return ""
    host = f"[{names[0]}]" if ":" in names[0] else names[0]
    return f"https://{host}:{API_PORT}"


def _authentication(oidc: Oidc | None) -> dict[str, Any]:
    """AuthenticationConfiguration, which is v1 from Kubernetes 1.34 on; without an issuer, its list is empty."""
    issuers = [_issuer(oidc)] if oidc else []
    return {"apiVersion": "apiserver.config.k8s.io/v1", "kind": "AuthenticationConfiguration", "jwt": issuers}


def _issuer(oidc: Oidc) -> dict[str, Any]:
    issuer: dict[str, Any] = {"url": oidc.issuer, "audiences": [oidc.client_id]}
    if oidc.ca:
        issuer["certificateAuthority"] = read_authorities(oidc.ca, "the issuer").decode()
    return {
        "issuer": issuer,
        "claimMappings": {
            "username": {"claim": oidc.username_claim, "prefix": oidc.username_prefix},
            "groups": {"claim": oidc.groups_claim, "prefix": oidc.groups_prefix},
        },
        "userValidationRules": [rule for prefix in _RESERVED_PREFIXES for rule in _reject_prefix(prefix)],
    }


def _reject_prefix(prefix: str) -> list[dict[str, str]]:
    """Rules that refuse names of the cluster's own users and groups, whatever prefixes the document sets."""
    return [
        {"expression": f"!user.username.startsWith('{prefix}')", "message": f"user names must not begin with {prefix}"},
        {
            "expression": f"user.groups.all(group, !group.startsWith('{prefix}'))",
            "message": f"names of groups must not begin with {prefix}",
        },
    ]


def _admission_plugins(api: Api) -> list[dict[str, Any]]:
    plugins = [{"name": name, "configuration": settings} for name, settings in api.admission.items() if settings]
    return plugins if api.pod_security == "privileged" else [*plugins, _pod_security(api.pod_security)]


def _pod_security(level: str) -> dict[str, Any]:
    """The default level for unlabelled namespaces; kube-system is exempt, as its daemons need privileges."""
    configuration = {
        "apiVersion": "pod-security.admission.config.k8s.io/v1",
        "kind": "PodSecurityConfiguration",
        "defaults": {"enforce": level, "audit": level, "warn": level},
        "exemptions": {"namespaces": ["kube-system"]},
    }
    return {"name": "PodSecurity", "configuration": configuration}
