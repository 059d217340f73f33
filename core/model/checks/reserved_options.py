"""Flags and settings of Kubernetes' daemons that Gondolier sets itself."""

from __future__ import annotations

from collections.abc import Mapping


def _without_field(names: str) -> dict[str, str]:
    return dict.fromkeys(names.split(), "")


_GATES = "daemons.feature_gates"

_CLIENT = _without_field(
    """authentication-kubeconfig authorization-kubeconfig authorization-always-allow-paths bind-address client-ca-file
    kubeconfig leader-elect profiling requestheader-client-ca-file tls-cert-file tls-private-key-file"""
) | {"feature-gates": _GATES}

RESERVED_OPTIONS: dict[str, Mapping[str, str]] = {
    "api_server": _without_field(
        """advertise-address allow-privileged anonymous-auth authorization-config authorization-mode bind-address
        client-ca-file enable-aggregator-routing encryption-provider-config etcd-cafile etcd-certfile etcd-keyfile
        etcd-servers kubelet-certificate-authority kubelet-client-certificate kubelet-client-key
        kubelet-preferred-address-types profiling proxy-client-cert-file proxy-client-key-file
        requestheader-allowed-names requestheader-client-ca-file requestheader-extra-headers-prefix
        requestheader-group-headers requestheader-username-headers secure-port service-account-issuer
        service-account-key-file service-account-signing-key-file shutdown-send-retry-after
        shutdown-watch-termination-grace-period tls-cert-file tls-min-version tls-private-key-file"""
    )
    | {
        "admission-control": "api.admission",
        "admission-control-config-file": "api.admission",
        "audit-log-path": "api.audit_log",
        "audit-policy-file": "api.audit_log",
        "authentication-config": "api.oidc",
        "enable-admission-plugins": "api.admission",
        "feature-gates": _GATES,
        "oidc-issuer-url": "api.oidc",
        "service-cluster-ip-range": "service_cidr",
    },
    "controller_manager": _CLIENT
    | _without_field(
        """allocate-node-cidrs configure-cloud-routes root-ca-file service-account-private-key-file
        use-service-account-credentials"""
    )
    | {"cluster-cidr": "pod_cidr", "cluster-name": "name", "service-cluster-ip-range": "service_cidr"},
    "scheduler": _CLIENT,
    "kubelet": _without_field(
        """address authentication authorization cgroupDriver cgroupRoot containerRuntimeEndpoint failCgroupV1
        healthzBindAddress port readOnlyPort rotateCertificates staticPodPath tlsCertFile tlsMinVersion
        tlsPrivateKeyFile"""
    )
    | {
        "clusterDNS": "dns",
        "clusterDomain": "dns_domain",
        "featureGates": _GATES,
        "registerWithTaints": "workers.taints",
        "resolvConf": "nameservers",
    },
    "kube_proxy": _without_field("clientConnection healthzBindAddress hostnameOverride")
    | {"clusterCIDR": "pod_cidr", "featureGates": _GATES, "metricsBindAddress": "expose_metrics"},
    "admission": {"NodeRestriction": "", "PodSecurity": "api.pod_security"},
}
"""By daemon: the field of the cluster that decides the value, "" if there is none."""
