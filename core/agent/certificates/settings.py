"""The agent's configuration, and the objects that it shares with deployments."""

from __future__ import annotations

from dataclasses import dataclass, field

NAME = "gondolier-acme"
PORT = 10272
CHALLENGES = "/.well-known/acme-challenge/"

CONFIG_MAP = f"/api/v1/namespaces/kube-system/configmaps/{NAME}"
"""Deployments write `hosts`, `gateways` and `request`; the agent writes `status`."""

RECORDS = f"/api/v1/namespaces/kube-system/secrets/{NAME}"
LEASE = f"/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/{NAME}"
ENDPOINTS = f"/apis/discovery.k8s.io/v1/namespaces/kube-system/endpointslices/{NAME}"
SECRETS = "/api/v1/namespaces/default/secrets"


@dataclass(frozen=True)
class AcmeSettings:
    """`server` is the URL of Kubernetes' API, `lego` the program's path, and `account` the name of its account.

    With a `dns_provider`, challenges are answered in DNS; `dns_variables` are its variables without the secrets.
    """

    node: str
    address: str
    server: str
    lego: str
    directory: str
    email: str
    account: str
    key_id: str = ""
    dns_provider: str = ""
    dns_variables: dict[str, str] = field(default_factory=dict)
    dns_resolvers: list[str] = field(default_factory=list)
