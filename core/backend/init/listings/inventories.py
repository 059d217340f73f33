"""The machines in `ansible-inventory --list`."""

from __future__ import annotations

import re
import shlex
from collections.abc import Iterator, Mapping
from typing import Any

from core.backend.init.listings.entries import (
    Listing,
    destination,
    first_values,
    jump_chain,
    refuse_template,
    role_of,
)
from core.model.destinations import Destination, split_destinations
from core.support.errors import Refusal

_NAMES = {
    "address": ("ansible_ssh_host", "ansible_host"),
    "user": ("ansible_ssh_user", "ansible_user"),
    "port": ("ansible_ssh_port", "ansible_port"),
    "key_file": ("ansible_ssh_private_key_file", "ansible_private_key_file"),
    "node_address": ("ip",),
}
"""The variables of the connection plug-in `ssh` in their order of precedence, and kubespray's `ip`."""

_ARGUMENTS = ("ansible_ssh_args", "ansible_ssh_common_args", "ansible_ssh_extra_args")
_USED = {*_ARGUMENTS, "ansible_connection", *(name for names in _NAMES.values() for name in names)}
_OVER_SSH = ("ssh", "smart", "paramiko", "paramiko_ssh", "libssh")
_K3S = {"server": "control-plane", "agent": "worker"}
"""The groups of k3s-ansible, which only mean roles below its `k3s_cluster`."""

_WAY = re.compile(r"(-J|-F|-o ?(?i:ProxyJump|ProxyCommand))[ =]*(.*)")
_FORWARDING = re.compile(r"""ssh |-W ?\S+|-q\b|-o ?(StrictHostKeyChecking|UserKnownHostsFile)[ =]\S+""")
"""What a `ProxyCommand` may have beside its destination, and still mean the same as `ProxyJump`."""


def is_inventory(data: Any) -> bool:
    return isinstance(data, dict) and isinstance(data.get("_meta"), dict)


def read_inventory(data: Mapping[str, Any], overrides: Mapping[str, str], *, by_role: bool) -> Listing:
    """With `by_role`, an inventory that has groups for a cluster's roles gives only their hosts.

    Raises `Refusal` for a value that cannot be used.
    """
    groups = _groups_of_hosts(data)
    roles = {host: _role(names) for host, names in groups.items()}
    has_roles, listing = by_role and bool(set(roles.values()) - {None, "jump"}), Listing()
    for host, role in roles.items():
        variables = {key: _unwrapped(value) for key, value in data["_meta"].get("hostvars", {}).get(host, {}).items()}
        if (connection := str(variables.get("ansible_connection", "ssh"))).split(".")[-1] not in _OVER_SSH:
            listing.left_out[host] = f"its connection is {connection}"
        elif has_roles and role is None:
            listing.left_out[host] = "it is in no group of the cluster"
        else:
            fields = {"address": host} | first_values(variables, _NAMES)
            listing.machines[host] = destination(host, fields, overrides, role, _jump(host, variables))
    return listing


def _groups_of_hosts(data: Mapping[str, Any]) -> dict[str, list[str]]:
    groups: dict[str, list[str]] = {}
    for name in (name for name in data if name != "_meta"):
        if not _USED.isdisjoint(data[name].get("vars", ())):
            raise Refusal(f"the group {name} has variables of its own", fix="run ansible-inventory without --export")
        for host in _hosts(data, name, set()):
            groups.setdefault(host, []).append(name)
    return groups


def _hosts(data: Mapping[str, Any], group: str, seen: set[str]) -> Iterator[str]:
    seen.add(group)
    yield from map(_unwrapped, data.get(group, {}).get("hosts", ()))
    for child in data.get(group, {}).get("children", ()):
        if child not in seen:
            yield from _hosts(data, child, seen)


def _role(groups: list[str]) -> str | None:
    return role_of(*(_K3S.get(group, group) if "k3s_cluster" in groups else group for group in groups))


def _unwrapped(value: Any) -> Any:
    """Text from an inventory plug-in has this mark, so that it is never taken for a template."""
    return value.get("__ansible_unsafe", value) if isinstance(value, dict) else value


def _jump(host: str, variables: Mapping[str, Any]) -> Destination | None:
    """The jump host in the arguments for ssh. Raises `Refusal` if they choose the way by other means."""
    line = " ".join(str(variables.get(name, "")) for name in _ARGUMENTS)
    try:
        words = shlex.split(line)
    except ValueError as error:
        raise Refusal(f"its arguments for ssh cannot be read: {error}", where=host) from None
    options = "\0".join(words).replace("-o\0", "-o").replace("-J\0", "-J").split("\0")
    way = next(filter(None, map(_WAY.match, options)), None)
    if way is None:
        return None
    refuse_template(host, "jump host", way[2])
    return jump_chain(way[2]) if way[1].lower().endswith(("-j", "jump")) else _forwarder(host, way[2])


def _forwarder(host: str, command: str) -> Destination | None:
    rest = _FORWARDING.sub(" ", command)
    if command.startswith("ssh ") and "-W" in command and not re.search(r" -[^pl]", rest):
        return jump_chain(",".join(split_destinations(rest)))
    fix = "move `-F` or `ProxyCommand` to ~/.ssh/config, or use `-o ProxyJump=USER@HOST`"
    raise Refusal("its arguments for ssh choose a way that a document cannot name", where=host, fix=fix)
