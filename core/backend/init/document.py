"""The text of a proposed document, with its comments. Pure functions."""

from __future__ import annotations

import csv
import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from ipaddress import IPv4Network
from typing import Any

from core.api.home.init import InitRequest
from core.backend.init.encryption import Encryption
from core.backend.init.layout import Layout
from core.model.compose.conversion import Conversion
from core.model.parsing.yaml_reader import UnreadableYaml, read
from core.model.parsing.yaml_writer import to_inline_yaml
from core.model.schema.versions import VERSIONS
from core.support.cleaning import clean_line

CLUSTER, HOST = "alpha", "box"

_OTHER_RANGE = "the default overlaps a network of the machines"
_COMMENTS = {
    "protected": "refuse `destroy` and `abandon`",
    "machines": "`gondolier init --add-to` adds more",
    "ssh_config": "connect as ssh does, by ~/.ssh/config",
    "node_address": "its address inside the cluster",
    "wireguard_address": "where the others reach its WireGuard",
    "wireguard": "encrypts the traffic between the machines",
    "sudo_password": "{env: VARIABLE} or {file: PATH}",
    "cloud": "the entry in clouds.yaml",
    "boot_volume": "GiB, in place of the flavor's disk",
    "access": "who may reach SSH and the Kubernetes API",
    "control_plane": "1, 3 or 5",
    "workers": "with 0, the control planes run the pods",
    "pools": "workers beside them",
    "gateways": "with 0, the control planes publish the ports",
    "acme": "accepts the terms of the certificate authority",
    "backups": "the machines save etcd and all volumes there",
    "applications": "an example; replace it with yours",
    **dict.fromkeys(("pod_cidr", "service_cidr", "container_cidr"), _OTHER_RANGE),
}
_ALERTS_HINT = (
    "    # alerts: {webhook: {file: ~/alerts.url}}   # be told of outages; the file has a URL, as of ntfy or Slack\n"
)
_BLOCKS = ("components", "machines", "applications")
_LISTED, _SHORT = ("env", "ports", "volumes", "files", "jobs"), 80
"""Fields with one entry on a line, unless they have at most that many characters."""

_DOTTED_KEYS = ("sysctls", "labels")
_COMMENT_COLUMN = 36

Data = dict[str, Any]


@dataclass(frozen=True, slots=True)
class ProposedEnvironment:
    """The result of a survey: the provider's fields, the number of machines, and `ranges` that replace the defaults.

    `routes` are the networks that the machines reach, and `roles` theirs, if they have any.
    `public` are the addresses that users connect to, if they are known; `busy` has the web ports that are already in
    use on the machines. `network` is the pod network, if they cannot run the default one.
    `ipv6` are the addresses for AAAA records. `platform` is that of images, if all machines have the same.
    """

    provider: Data
    machines: int
    ranges: Mapping[str, str] = field(default_factory=dict)
    public: tuple[str, ...] = ()
    busy: Mapping[str, str] = field(default_factory=dict)
    network: str = ""
    routes: tuple[IPv4Network, ...] = ()
    roles: tuple[str, ...] = ()
    encryption: Encryption = field(default_factory=Encryption)
    ipv6: tuple[str, ...] = ()
    platform: str = ""

    @property
    def layout(self) -> Layout:
        return Layout.with_roles(self.roles) if self.roles else Layout.of(self.machines)


def document_text(request: InitRequest, site: ProposedEnvironment, conversion: Conversion | None = None) -> str:
    """The document for a request whose questions are answered, with converted applications or an example."""
    settings = {_path(path): _value(text) for path, text in request.settings.items()}
    is_trial = site.provider["kind"] == "simulated"
    data = {"environment": request.environment, **({} if is_trial else {"protected": True}), "provider": site.provider}
    components = list(docker_hosts(site)) if request.docker else [_cluster(request, site)]
    for path, value in settings.items():
        if (path[0] in ("provider", "backups") and path[1:]) or path[0] == "firewall":
            data = _with(data, path, value)
        else:
            components = [_with(component, path, value) for component in components]
    if conversion:
        data["components"] = _with_converted(components, conversion, request)
    else:
        data["components"] = components if site.busy else _with_example(components, request)
    comments = {name: text for name, text in _COMMENTS.items() if not (text == _OTHER_RANGE and (name,) in settings)}
    comments |= {"machines": "one for each Docker host"} if request.docker else {}
    comments |= {"provider": "`gondolier init --compose` writes the document for real machines"} if is_trial else {}
    if conversion:
        del comments["applications"]
    text = "".join([*_omissions(conversion), *_commented(data, comments)])
    return text if "alerts" in components[0] or is_trial else _with_alerts_hint(text)


def _omissions(conversion: Conversion | None) -> Iterator[str]:
    """What is of weight stays with the document, as comments."""
    for note in conversion.notes if conversion else ():
        if note.weight == "left out":
            yield f"# {clean_line(f'Left out of {note.subject}: {note.text}')}\n"


def _with_alerts_hint(text: str) -> str:
    """The hint follows the first component's kind and name."""
    return re.sub(r"(?m)^components:\n.*\n.*\n", lambda head: head[0] + _ALERTS_HINT, text, count=1)


def _cluster(request: InitRequest, site: ProposedEnvironment) -> Data:
    # Floating addresses are scarce, and workers are reached through a gateway.
    fixed = {"floating_ip": False} if "cloud" in site.provider else {}
    groups = site.layout.fields(of_workers=fixed, of_others=fixed if "reach" in site.provider else {})
    acme = {"acme": {"email": request.acme_email}} if request.acme_email else {}
    groups |= {"network": site.network} if site.network else {}
    groups |= {"wireguard": True} if site.encryption.is_on else {}
    # The second newest minor version has already had its first bug fixes.
    return {"kind": "KubernetesCluster", "name": CLUSTER, "version": VERSIONS[-2], **groups, **site.ranges, **acme}


def docker_hosts(site: ProposedEnvironment) -> Iterator[Data]:
    floating = {"floating_ip": False} if "reach" in site.provider else {}
    for number in range(1, site.machines + 1):
        name = HOST if site.machines == 1 else f"{HOST}-{number}"
        yield {"kind": "DockerStandaloneHost", "name": name, **floating, **site.ranges}


def _with_example(components: list[Data], request: InitRequest) -> list[Data]:
    port = {"port": 80, "scope": "public"} | ({"host": request.domain} if request.domain else {})
    example = {"applications": [{"name": "site", "image": "nginx:1.30", "ports": [port]}]}
    first, *others = components
    if request.docker:
        return [first | example | first, *others]
    return [first, {"kind": "KubernetesPod", "name": "web", "cluster": first["name"], **example}]


def _with_converted(components: list[Data], conversion: Conversion, request: InitRequest) -> list[Data]:
    """Each application is a pod of its own, so that a new version of one restarts no other."""
    first, *others = components
    if request.docker:
        return [first | {"applications": list(conversion.applications)}, *others]
    pod = {"kind": "KubernetesPod", "name": "", "cluster": first["name"]}
    named = ((application["name"], application) for application in conversion.applications)
    return [
        first,
        *(pod | {"name": name, "replicas": conversion.replicas[name], "applications": [each]} for name, each in named),
    ]


def _path(text: str) -> tuple[str, ...]:
    """The parts of a setting's dotted path. Dots in quotes, and in the key of a sysctl or label, separate nothing."""
    parts = next(csv.reader([text], delimiter="."))
    start = next((number for number, part in enumerate(parts[:-1], 1) if part in _DOTTED_KEYS), len(parts) - 1)
    return (*parts[:start], ".".join(parts[start:]))


def _value(text: str) -> Any:
    """Parse a setting's text as YAML. A version number stays text, and so does anything that is not valid YAML."""
    try:
        tree = read(text)
    except UnreadableYaml:
        return text
    return text if tree.mistakes or isinstance(tree.data, float) else tree.data


def _with(data: Any, path: tuple[str, ...], value: Any) -> Any:
    fields = data if isinstance(data, dict) else {}
    return fields | {path[0]: _with(fields.get(path[0]), path[1:], value)} if path else value


def _commented(data: Data, comments: dict[str, str]) -> Iterator[str]:
    """The document's lines, with each field's comment on the line where the field first appears."""
    for name, line in _lines(data):
        yield f"{line:<{_COMMENT_COLUMN}}  # {comments.pop(name)}\n" if name in comments else f"{line}\n"


def _lines(data: Data) -> Iterator[tuple[str, str]]:
    """The YAML lines of the data, each as (field name, line)."""
    for name, value in data.items():
        if name in ("provider", "backups") and isinstance(value, dict):
            yield name, f"{name}:"
            yield from ((inner, f"  {line}") for inner, line in _lines(value))
        elif name in _BLOCKS and value and isinstance(value, list) and all(isinstance(item, dict) for item in value):
            yield name, f"{name}:"
            for item in value:
                for index, (inner, line) in enumerate(_lines(item)):
                    yield inner, f"{'    ' if index else '  - '}{line}"
        elif name in _LISTED and value and isinstance(value, dict | list) and len(to_inline_yaml(value)) > _SHORT:
            yield name, f"{name}:"
            yield from (("", f"  {line}") for line in _entries(value))
        else:
            yield name, f"{to_inline_yaml(name)}: {to_inline_yaml(value)}"


def _entries(value: Data | list[Any]) -> Iterator[str]:
    if isinstance(value, list):
        return (f"- {to_inline_yaml(item)}" for item in value)
    return (f"{to_inline_yaml(key)}: {to_inline_yaml(item)}" for key, item in value.items())
