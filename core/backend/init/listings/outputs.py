"""The machines in `tofu output -json`, with or without the name of an output; Terraform prints the same."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import replace
from typing import Any

from core.backend.init.listings.entries import Listing, destination, first_values, jump_chain, role_of
from core.model.destinations import Destination
from core.support.errors import Refusal

_PRIVATE = ("node_address", "private_ip", "private_address", "private_ipv4")
_PUBLIC = ("address", "public_ip", "public_address", "public_ipv4", "ipv4_address", "access_ip_v4", "ipv4", "ip")
_NAMES = {
    "address": (*_PUBLIC, "ip_address", "host", *_PRIVATE),
    "node_address": _PRIVATE,
    "user": ("user", "ssh_user", "username"),
    "port": ("port", "ssh_port"),
    "key_file": ("key_file", "ssh_private_key_file"),
    "host_key": ("host_key",),
}
"""Our names first; the others are those of the usual providers' servers, so that an output may be the resource."""

_SHAPE = "give it addresses, or objects with `address`, in a list or by name"


def read_outputs(data: Any, overrides: Mapping[str, str]) -> Listing:
    """Raises `Refusal` if it is not clear which are the machines."""
    listing = Listing()
    for name, fields, role in _entries(_chosen(data), "", None):
        machine = _machine(name, fields, role, overrides)
        subject = name or f"{machine.host}{f':{machine.port}' if machine.port else ''}"
        if subject in listing.machines:
            raise Refusal(f"{subject} is named twice", fix="name each machine once")
        listing.machines[subject] = machine
    return listing


def _chosen(data: Any) -> Any:
    """The value with the machines. Outputs are never guessed: a balancer's address looks like a machine's."""
    if isinstance(data, dict) and "terraform_version" in data:
        raise Refusal("this is a state or a plan, not an output", fix="use what `tofu output -json` prints")
    if not (isinstance(data, dict) and data and all(map(_is_output, data.values()))):
        return data
    if "machines" not in data and (len(data) > 1 or any(output.get("sensitive") for output in data.values())):
        what = f"none of the outputs {', '.join(data)} is called `machines`"
        raise Refusal(what, fix="choose one with `tofu output -json NAME`, or add an output of that name")
    name = "machines" if "machines" in data else next(iter(data))
    return {name: data[name]["value"]} if role_of(name) else data[name]["value"]


def _is_output(value: Any) -> bool:
    return isinstance(value, dict) and {"type", "value"} <= value.keys()


def _entries(value: Any, name: str, role: str | None) -> Iterator[tuple[str, Mapping[str, Any], str | None]]:
    """The name, the fields and the group's role of each machine."""
    if isinstance(value, list):
        for item in value:
            yield from _entries(item, "", role_of(name) or role)
    elif not isinstance(value, dict):
        yield name, {"address": value}, role or role_of(name)
    elif not value.keys().isdisjoint(_NAMES["address"]):
        yield str(name or value.get("name") or ""), value, role or role_of(name)
    elif "name" in value or "user" in value:
        raise Refusal("it has no field `address`", where=name or "a machine of the output", fix=_SHAPE)
    else:
        for key, item in value.items():
            yield from _entries(item, key, role_of(name) or role)


def _machine(name: str, fields: Mapping[str, Any], role: str | None, overrides: Mapping[str, str]) -> Destination:
    values, where = first_values(fields, _NAMES), name or "a machine of the output"
    if "address" not in values:
        raise Refusal("it has no address yet", where=where, fix="run `tofu apply` again when the machine has one")
    jump = jump_chain(str(fields["jump"])) if fields.get("jump") else None
    machine = destination(where, values, overrides, _stated_role(where, fields) or role, jump)
    return machine if name else replace(machine, name=None)


def _stated_role(name: str, fields: Mapping[str, Any]) -> str | None:
    stated = fields.get("role") or fields.get("roles") or []
    words = [str(word) for word in (stated if isinstance(stated, list) else [stated])]
    if words and not role_of(*words):
        fix = "write control-plane, worker, gateway or jump"
        raise Refusal(f"its role `{', '.join(words)}` is unknown", where=name, fix=fix)
    return role_of(*words)
