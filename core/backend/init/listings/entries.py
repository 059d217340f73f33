"""One machine of a listing, under the names that modules and inventories give to its fields."""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

from pydantic import TypeAdapter, ValidationError

from core.model.destinations import Destination, parse_destination
from core.model.schema.container_port import PortNumber
from core.model.schema.host_key import HostKey
from core.model.schema.strings import Address, Host, Line
from core.support.errors import Refusal

_ROLES = {
    "control-plane": r"(kube|k8s|k3s)?-?(control-?plane|master|controller)s?",
    "gateway": r"gateways?",
    "worker": r"(kube|k8s|k3s)?-?workers?|kube-nodes?",
    "jump": r"bastions?|jump(-?hosts?)?",
}
"""The names of groups with each role; of a machine in several groups, the first counts."""

_TYPES: dict[str, tuple[Any, str]] = {
    "address": (Host, "an IP address or a host name"),
    "node_address": (Address, "an IPv4 address"),
    "port": (PortNumber, "a number from 1 to 65535"),
    "host_key": (HostKey, "a public host key, such as `ssh-ed25519 AAAA…`"),
}


@dataclass(slots=True)
class Listing:
    """The machines by the name in messages; `left_out` has the reason for each other one."""

    machines: dict[str, Destination] = field(default_factory=dict)
    left_out: dict[str, str] = field(default_factory=dict)


def role_of(*groups: str) -> str | None:
    names = [group.lower().replace("_", "-") for group in groups]
    return next((role for role, form in _ROLES.items() if any(re.fullmatch(form, name) for name in names)), None)


def destination(
    name: str, fields: Mapping[str, Any], overrides: Mapping[str, str], role: str | None, jump: Destination | None
) -> Destination:
    """A machine from its fields as an inventory names them; as with ssh, `overrides` are not for a jump host.

    Raises `Refusal` for a wrong value.
    """
    chosen = {**fields, **({} if role == "jump" else overrides)}
    values = {key: _checked(name, key, value) for key, value in chosen.items()}
    host = values.pop("address")
    label = re.sub("[^a-z0-9]+", "-", name.lower())[:63].strip("-")
    return Destination(host, name=label if label and name != host else None, role=role, jump=jump, **values)


def first_values(fields: Mapping[str, Any], names: Mapping[str, tuple[str, ...]]) -> dict[str, Any]:
    """For each of our fields the first value that one of its `names` has."""
    stated = {key: [fields[name] for name in names[key] if fields.get(name) not in (None, "")] for key in names}
    return {key: values[0] for key, values in stated.items() if values}


def jump_chain(text: str) -> Destination | None:
    """The last of the hosts in a value of `ProxyJump`, which is reached through those before it."""
    last = None
    for hop in map(parse_destination, () if text == "none" else text.split(",")):
        last = Destination(hop.host, hop.user, hop.port, role="jump", jump=last)
    return last


def refuse_template(name: str, key: str, value: object) -> None:
    if isinstance(value, str) and re.search(r"\{[{%]", value):
        option = {"user": ", or use --user", "key_file": ", or use --key-file"}.get(key, "")
        what = f"its {key} `{value}` is a template, which only a playbook expands"
        raise Refusal(what, where=name, fix=f"write the value into the inventory{option}")


def _checked(name: str, key: str, value: Any) -> Any:
    refuse_template(name, key, value)
    kind, allowed = _TYPES.get(key, (Line, "a text"))
    try:
        return TypeAdapter(kind).validate_python(_plain(key, value))
    except ValidationError:
        # A key may be the private one by mistake.
        shown = f" `{value}`" if isinstance(value, str | int) and "key" not in key else ""
        raise Refusal(f"its {key}{shown} is not {allowed}", where=name) from None


def _plain(key: str, value: Any) -> Any:
    """INI files have ports as text, and modules for Proxmox have addresses with their prefix length."""
    if key == "port" and isinstance(value, str) and value.isdecimal():
        return int(value)
    return re.sub(r"/\d+$", "", value.strip()) if key.endswith("address") and isinstance(value, str) else value
