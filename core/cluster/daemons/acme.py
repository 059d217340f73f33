"""The agent with a cluster's duties on a control plane, and the objects through which the agents work.

Its unit, folders, certificate and lease are named for its first duty, ACME.
"""

from __future__ import annotations

import hashlib
import json
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import asdict, replace

import yaml

from core.agent.alerts import settings as alerts
from core.agent.backups import settings as backups
from core.agent.certificates.settings import CHALLENGES, NAME, PORT, AcmeSettings
from core.agent.common.probe import concrete_name
from core.cluster.daemons.alerts import alerts_file
from core.cluster.daemons.gateway import balancer_addresses
from core.cluster.daemons.system_objects import LABELS, Manifest
from core.cluster.spec.blueprint import Blueprint, pair_files, render, secret_file, unit_file
from core.cluster.spec.certificates import ACME_AGENTS
from core.cluster.spec.layout import Node
from core.cluster.spec.trusted_authorities import read_authorities
from core.machines.agent import service
from core.machines.state import Binary, DesiredState, Directory, File, Unit, stopped_units
from core.model.schema.duties import Acme, DnsChallenge
from core.model.schema.secret import SecretReference
from core.providers.http_proxy import proxy_settings
from core.store.secrets import read_secret

PACKAGES = ("openssl", "ca-certificates")

_UNIT = f"{NAME}.service"
_PROGRAMS = f"/usr/local/lib/{NAME}"
_LEGO = f"{_PROGRAMS}/lego"
_FORMER_MODULES = (f"{_PROGRAMS}/gondolier_acme", f"{_PROGRAMS}/core")
_FOLDER, _PAIR = "/etc/kubernetes/acme", "/etc/kubernetes/pki/acme"
_OPTIONAL = _SETTINGS, _ALERTS, _AUTHORITY, _KEY, _DNS, _RESOLVERS = tuple(
    f"{_FOLDER}/{name}"
    for name in ("settings.json", "alerts.json", "directory.crt", "account.key", "dns.json", "resolv.conf")
)
_OF_ALERTS = (alerts.FOLDER, alerts.LEDGER_OF_NODES)

WITHOUT_AGENT = replace(stopped_units(_UNIT), absent=(_PROGRAMS, _FOLDER, f"{_PAIR}.crt", f"{_PAIR}.key", *_OF_ALERTS))
"""The desired state of a control plane whose cluster has no duty any more."""


def account_name(acme: Acme) -> str:
    """The name of the ACME account: a hash of its directory, email and key id.

    lego cannot change an account, so different values must lead to a new one.
    """
    key_id = acme.external_account.key_id if acme.external_account else ""
    return hashlib.sha256(f"{acme.directory} {acme.email} {key_id}".encode()).hexdigest()[:16]


def service_state(blueprint: Blueprint, node: Node, environment: str) -> DesiredState:
    """The desired state of the agent on a control plane.

    It runs without privileges, and resolves names as pods do.
    """
    cluster, credentials = blueprint.cluster, tuple(_credentials(blueprint, node, environment))
    servers = "".join(f"nameserver {server}\n" for server in cluster.nameservers)
    resolvers = [File(_RESOLVERS, servers.encode())] if servers else []
    proxy = proxy_settings(cluster.http_proxy, cluster.no_proxy)
    unit = unit_file(_UNIT, credentials=credentials, resolvers=resolvers, proxy=proxy, **service("duties"))
    files = {file.path: file for file in (*credentials, *resolvers, unit)}
    unused = (*(() if cluster.acme else (_PROGRAMS,)), *(() if cluster.alerts else _OF_ALERTS))
    state = DesiredState(
        packages=PACKAGES,
        directories=(
            *[Directory(_PROGRAMS)] * bool(cluster.acme),
            Directory(_FOLDER, 0o700),
            *[Directory(alerts.FOLDER)] * bool(cluster.alerts),
        ),
        binaries=(Binary(_LEGO, "lego", blueprint.versions["lego"], "lego"),) if cluster.acme else (),
        files=tuple(files.values()),
        absent=(*(path for path in _OPTIONAL if path not in files), *unused, *_FORMER_MODULES),
        units=(Unit(_UNIT, reads=tuple(files)),),
    )
    return blueprint.versioned(state)


def _credentials(blueprint: Blueprint, node: Node, environment: str) -> Iterator[File]:
    cluster = blueprint.cluster
    yield File(f"{_FOLDER}/ca.crt", blueprint.authority("ca"))
    yield from pair_files(_PAIR, blueprint.pair(f"acme-{node.name}"))
    if cluster.acme:
        yield from _acme_files(blueprint, node, cluster.acme)
    if cluster.alerts:
        planes = {plane.name: blueprint.address(plane) for plane in blueprint.layout.control_planes}
        yield alerts_file(_ALERTS, cluster.alerts, (environment, cluster.name, node.name), planes)


def _acme_files(blueprint: Blueprint, node: Node, acme: Acme) -> Iterator[File]:
    machine, external = (node.name, blueprint.address(node), blueprint.server(node), _LEGO), acme.external_account
    settings = AcmeSettings(
        *machine, acme.directory, acme.email, account_name(acme), external.key_id if external else ""
    )
    if dns := acme.dns:
        texts, secrets = _dns_variables(dns)
        settings = replace(settings, dns_provider=dns.provider, dns_variables=texts, dns_resolvers=[*dns.resolvers])
        yield secret_file(_DNS, json.dumps(secrets, sort_keys=True).encode())
    yield File(_SETTINGS, f"{json.dumps(asdict(settings), indent=2)}\n".encode())
    if acme.ca:
        yield File(_AUTHORITY, read_authorities(acme.ca, "the issuer"))
    if external:
        yield secret_file(_KEY, read_secret(external.key).encode())


def _dns_variables(dns: DnsChallenge) -> tuple[dict[str, str], dict[str, str]]:
    """The variables that the document writes out, and the secret ones."""
    texts, secrets = {}, {}
    for name, value in sorted(dns.variables.items()):
        if isinstance(value, SecretReference):
            secrets[name] = read_secret(value)
        else:
            texts[name] = value if isinstance(value, str) else json.dumps(value)
    return texts, secrets


def gateway_addresses(blueprint: Blueprint) -> dict[str, str]:
    """Map the address at which nodes reach each gateway to the address at which clients reach it."""
    public = balancer_addresses(blueprint)
    return {blueprint.address(blueprint.layout.node(name)): address for name, address in public.items()}


def acme_objects(hosts: Sequence[str], gateways: Mapping[str, str], *, by_http: bool = True) -> list[Manifest]:
    """The objects for these host names, beginning with the Secret of the records."""
    names = {"hosts": hosts, "secrets": [*map(concrete_name, hosts)], "by_http": by_http}
    return _objects("acme.yaml.j2", name=NAME, port=PORT, path=CHALLENGES, gateways=gateways, **names)


def alerts_objects() -> list[Manifest]:
    return _objects("alerts.yaml.j2", name=alerts.NAME, lease=NAME)


def barrier_objects() -> list[Manifest]:
    return _objects("backup-barrier.yaml.j2", name=backups.NAME)


def _objects(template: str, **values: object) -> list[Manifest]:
    objects: list[Manifest] = list(yaml.safe_load_all(render(template, group=ACME_AGENTS, **values)))
    for metadata in (manifest["metadata"] for manifest in objects):
        metadata["labels"] = metadata.get("labels", {}) | LABELS
    return objects
