"""The models of what machines do by themselves: certificates, alerts, backups and the firewall."""

from __future__ import annotations

import re
from itertools import permutations
from typing import Annotated, Self
from urllib.parse import urlsplit

from pydantic import AfterValidator, Field, model_validator

from core.agent.common.chat_formats import FORMATS, Format
from core.model.base import Declared, invalid_value
from core.model.schema.api_server import IssuerUrl
from core.model.schema.container import ParameterValue
from core.model.schema.container_port import PortNumber
from core.model.schema.scope import Protocol
from core.model.schema.secret import ALLOWED, SecretReference
from core.model.schema.strings import CRON, Address, AnyNetwork, Cron, DnsLabel, EnvName, FilePath, Line, MirrorUrl

LETS_ENCRYPT = "https://acme-v02.api.letsencrypt.org/directory"
_BUCKET = "`s3://BUCKET/FOLDER`, with names of letters, digits, `.`, `_` and `-`"
_ENDPOINT = "a URL without a path, such as https://s3.example.org"


class ExternalAccount(Declared):
    """The customer's account at an authority that requires external account binding (RFC 8555, 7.3.4)."""

    key_id: Line = Field(description="the key identifier that the authority has issued")
    """The name of the key, from the authority. Example: `kid-1`."""
    key: SecretReference = Field(description=ALLOWED)
    """The HMAC key as the authority gives it, in base64url."""


class DnsChallenge(Declared):
    """The service in whose zones lego writes the records that prove control of a name (DNS-01)."""

    provider: DnsLabel = Field(description="the code of one of lego's DNS providers, such as cloudflare or dnsupdate")
    """Who hosts your zone, by its code in lego's list. Example: `cloudflare`."""
    variables: dict[EnvName, ParameterValue] = Field(
        default_factory=dict,
        description="a mapping of the provider's variables to texts, `{file: PATH}` or `{env: NAME}`",
    )
    """The provider's settings as lego names them: texts, or secrets for credentials. Example: `CF_DNS_API_TOKEN: {env:
    DNS_TOKEN}`."""
    resolvers: tuple[Address, ...] = Field((), description="a list of IPv4 addresses")
    """The DNS servers that lego asks for zones and new records, if the machines' own have another view. Default: the
    service's DNS servers. Example: `[9.9.9.9]`."""


class Acme(Declared):
    """An ACME authority, whose terms of service the document's author accepts."""

    email: str = Field(pattern=r"^[!-?A-~]+@[A-Za-z0-9.-]+$", max_length=254, description="an email address")
    """Your contact at the authority; setting it accepts the terms of service. Example: `ops@example.org`."""
    directory: IssuerUrl = LETS_ENCRYPT
    """The ACME directory of the authority that issues the certificates. Example: `https://ca.example.org/acme`."""
    ca: FilePath | None = Field(None, description="the path of a PEM file with the directory's certificate authority")
    """A file with the certificate authority of a private directory. Default: the machine's authorities. Example:
    `~/acme-ca.pem`."""
    external_account: ExternalAccount | None = Field(None, description="a mapping with key_id, key")
    """Your account at an authority that requires external account binding."""
    dns: DnsChallenge | None = Field(None, description="a mapping with provider, variables, resolvers")
    """Proves all names by [challenges in DNS](../guides/https.md#challenges-in-dns): for wildcards, and for machines
    that the authority cannot reach."""


class Alerts(Declared):
    """Where the machines themselves report. Each secret is a URL, since whoever knows it can post there."""

    webhook: SecretReference | None = Field(None, description=ALLOWED)
    """The URL to which events are posted."""
    format: Format | None = Field(None, description=f"one of {', '.join(FORMATS)}")
    """The kind of service behind the webhook. Default: by the URL."""
    heartbeat: SecretReference | None = Field(None, description=ALLOWED)
    """The URL that is called each minute while all is well."""

    @model_validator(mode="after")
    def _has_receiver(self) -> Self:
        if not (self.webhook or self.heartbeat):
            raise invalid_value("a mapping with webhook, heartbeat or both")
        if self.format and not self.webhook:
            raise invalid_value("a format only beside a `webhook`")
        return self


def _bucket(text: str) -> str:
    """Other characters would mean something else in restic's URL."""
    if not re.fullmatch(r"s3://[A-Za-z0-9][\w.-]{1,254}(/(?!\.\.?(/|$))[\w.-]+)*/?", text, re.ASCII):
        raise invalid_value(_BUCKET)
    return text.rstrip("/")


def _endpoint(text: str) -> str:
    """restic would take a path for the bucket."""
    url = urlsplit(text)
    if text.rstrip("/") != f"{url.scheme}://{url.netloc}" or not url.hostname:
        raise invalid_value(_ENDPOINT)
    return text.rstrip("/")


BucketUrl = Annotated[Line, AfterValidator(_bucket)]
Endpoint = Annotated[MirrorUrl, AfterValidator(_endpoint)]


class Backups(Declared):
    """The machines get the store's credentials; the passphrase stays with the operator."""

    bucket: BucketUrl = Field(description=_BUCKET)
    """An existing bucket of an S3 store, and a folder in it: `s3://BUCKET/FOLDER`. Example: `s3://vault/shop`."""
    endpoint: Endpoint | None = Field(None, description=_ENDPOINT)
    """The store's URL, without a path, if it is not Amazon's. Default: Amazon's."""
    region: str | None = Field(None, pattern=r"^[A-Za-z0-9_-]{1,63}$", description="a name such as `eu-central-1`")
    """The bucket's region; `init` finds it, and a deployment refuses a wrong one. Default: `us-east-1`."""
    ca: FilePath | None = Field(None, description="the path of a PEM file with the store's certificate authority")
    """A PEM file with the authority of the store's certificate, if it is private. Example: `~/store-ca.pem`."""
    access_key_id: SecretReference = Field(description=ALLOWED)
    """The id of an access key that may list, read, write and delete in the folder; the machines get it."""
    secret_access_key: SecretReference = Field(description=ALLOWED)
    """That key's secret; the machines get it."""
    passphrase: SecretReference = Field(description=ALLOWED)
    """Opens the backups; no machine gets it. Keep a copy elsewhere: nothing can be restored without it."""
    schedule: Cron = Field("0 3 * * *", description=CRON)
    """When the machines write a backup: cron's five fields, in UTC."""
    keep: int = Field(14, ge=1, le=1000, description="a number from 1 to 1000")
    """How many backups are kept; the newest always is. Example: `30`."""
    days: int = Field(60, ge=1, le=3650, description="a number from 1 to 3650")
    """After how many days a backup is deleted; the newest never is. Example: `90`."""
    rehearse: Cron | None = Field(None, description=CRON)
    """When each application is started on a copy of its saved data, in the form of `schedule`."""

    @property
    def store_url(self) -> str:
        """The endpoint, or else Amazon's."""
        return self.endpoint or f"https://s3.{self.region or 'us-east-1'}.amazonaws.com"

    @model_validator(mode="after")
    def _keeps_passphrase_apart(self) -> Self:
        if self.passphrase in (self.access_key_id, self.secret_access_key):
            raise invalid_value("a passphrase of its own: the machines get the store's credentials")
        return self


EVERYBODY = ("0.0.0.0/0", "::/0")

_NETWORKS = "a list of IPv4 or IPv6 networks, as [203.0.113.7/32]"
_OWN_FIELDS = {22: "ssh", 6443: "api"}


class FirewallPort(Declared):
    """A port, or all up to `end_port`, that the `sources` reach on every machine, whatever its scope."""

    port: PortNumber
    """The port's number on the machines. Example: `9100`."""
    end_port: PortNumber | None = None
    """The last port of a range. Example: `9110`."""
    protocol: Protocol = Field(Protocol.TCP, description="one of TCP, UDP")
    """The port's transport protocol."""
    sources: tuple[AnyNetwork, ...] = Field(EVERYBODY, description=_NETWORKS)
    """Who reaches it, beside the environment's machines. Default: everybody."""

    @property
    def last(self) -> int:
        return self.end_port or self.port

    def has(self, port: int, protocol: str) -> bool:
        return protocol.upper() == str(self.protocol) and self.port <= port <= self.last

    @model_validator(mode="after")
    def _check_range(self) -> Self:
        if self.last < self.port:
            raise invalid_value("an `end_port` that is not below `port`")
        for port, field in _OWN_FIELDS.items():
            if self.has(port, "TCP"):
                raise invalid_value(f"ports without {port}: `firewall.{field}` says who reaches that")
        return self


class Firewall(Declared):
    """Who reaches the machines, beside the environment's own. Packets from `interfaces` are not filtered."""

    ssh: tuple[AnyNetwork, ...] = Field(EVERYBODY, description=_NETWORKS)
    """The IPv4 and IPv6 networks that may use SSH; rules that would lock you out go back by themselves. Default:
    everybody."""
    api: tuple[AnyNetwork, ...] = Field(EVERYBODY, description=_NETWORKS)
    """Who may reach the Kubernetes API; with [], Gondolier uses SSH for it. Default: everybody."""
    cloud: tuple[AnyNetwork, ...] = Field((), description=_NETWORKS)
    """Who reaches ports of scope cloud, beside the environment's machines."""
    ports: tuple[FirewallPort, ...] = Field((), description="a list of mappings with port, end_port, protocol, sources")
    """Further ports to open on every machine, and limits for published ones; not TCP 22 and 6443."""
    interfaces: tuple[Annotated[str, Field(pattern=r"^[A-Za-z0-9_.-]{1,15}$")], ...] = Field(
        (), description="a list of names of network interfaces, as [tailscale0]"
    )
    """Interfaces whose packets are not filtered, such as a VPN's."""

    def entry_for(self, port: int, protocol: str) -> FirewallPort | None:
        return next((entry for entry in self.ports if entry.has(port, protocol)), None)

    def cloud_sources(self, *, limited_by_provider: bool) -> tuple[str, ...]:
        """Who passes to ports of scope `cloud`. A provider that has a network of its own knows best who is in it."""
        return EVERYBODY if limited_by_provider else self.cloud

    @model_validator(mode="after")
    def _check_overlaps(self) -> Self:
        for first, second in permutations(self.ports, 2):
            if first.has(second.port, str(second.protocol)):
                raise invalid_value(f"`ports` that name {second.port}/{second.protocol} only once")
        return self
