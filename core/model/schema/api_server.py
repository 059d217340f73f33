"""The model of a cluster's API server: its names, who may log in, what is recorded and what is admitted."""

from __future__ import annotations

import ipaddress
from typing import Annotated, Any, Literal

from pydantic import AfterValidator, Field

from core.model.base import EMPTY_IF_NULL, Boolean, Declared, invalid_value
from core.model.schema.strings import FilePath, Line, is_address, is_dns_name, secure_url

PodSecurityLevel = Literal["privileged", "baseline", "restricted"]

_NAME = "a DNS name such as `api.example.org`, or an IP address"
_PREFIX = "a text that is put before each name; empty for none"


def _api_name(text: str) -> str:
    """The name as certificates contain it: otherwise each deployment would issue a new one."""
    if is_address(text):
        return str(ipaddress.ip_address(text))
    if not is_dns_name(text):
        raise invalid_value(_NAME)
    return text.lower()


ApiName = Annotated[str, AfterValidator(_api_name), Field(description=_NAME)]
IssuerUrl = Annotated[str, AfterValidator(secure_url), Field(description="a URL that begins with `https://`")]
Configuration = Annotated[
    dict[str, Any], EMPTY_IF_NULL, Field(description="a mapping with the plug-in's configuration")
]


class Oidc(Declared):
    """An OpenID Connect issuer whose tokens the API server accepts."""

    issuer: IssuerUrl
    """The identity provider whose tokens are accepted, with `https://`. Example: `https://login.example.org`."""
    client_id: Line = Field(description="the id of the client that tokens are issued to")
    """The cluster's name at the identity provider. Example: `kubernetes`."""
    username_claim: Line = Field("sub", description="the claim with the user's name, such as `email`")
    """The part of a token that names the user in role bindings."""
    username_prefix: str = Field("oidc:", max_length=64, description=_PREFIX)
    """Is put before each name, to keep these users apart from the cluster's own. Example: `sso:`."""
    groups_claim: Line = Field("groups", description="the claim with the user's groups")
    """The part of a token that names groups in role bindings. Example: `roles`."""
    groups_prefix: str = Field("oidc:", max_length=64, description=_PREFIX)
    """Keeps these groups apart from the cluster's own. Example: `sso:`."""
    ca: FilePath | None = Field(None, description="the path of a PEM file with the issuer's certificate authority")
    """A file with the issuer's private certificate authority; only the certificates in it are used. Default: the
    machine's authorities. Example: `~/login-ca.pem`."""


class Api(Declared):
    """The settings of a cluster's API server."""

    names: tuple[ApiName, ...] = Field((), description="a list of names at which users reach the API")
    """Further DNS names and addresses in the API server's certificate; `gondolier kubeconfig` contains the first one,
    which must resolve to the control planes. Example: `[api.example.org]`."""
    oidc: Oidc | None = Field(None, description="a mapping with issuer, client_id and more")
    """Lets people log in with the tokens of your [OpenID Connect
    issuer](../guides/kubernetes-settings.md#users-of-an-openid-connect-issuer)."""
    audit_log: Boolean = Field(True, description="true or false")
    """Whether the API server [records changes](../guides/kubernetes-settings.md#audit-log)."""
    pod_security: PodSecurityLevel = Field("privileged", description="one of privileged, baseline, restricted")
    """The [Pod Security level](../guides/kubernetes-settings.md#admission) of namespaces without a label; privileged
    allows everything."""
    admission: dict[str, Configuration] = Field(
        default_factory=dict, description="a mapping of admission plug-in to its configuration, `{}` for none"
    )
    """Further [admission plug-ins](../guides/kubernetes-settings.md#admission), each with its configuration or `{}`.
    Example: `AlwaysPullImages: {}`."""
