"""Requests to the facts script, and the parser for its output. Pure functions.

Source: scripts/facts.sh, find(1) -printf, systemctl(1) show.
"""

from __future__ import annotations

import base64
import hashlib
import json
from collections import defaultdict
from collections.abc import Container, Iterator, Mapping, Sequence
from datetime import UTC, datetime
from ipaddress import IPv6Address
from typing import Any

from core.machines.observed import RESOLV_CONF, Facts, HostFacts, Kind, Link, PathFact, SysctlFact, UnitFact
from core.machines.state import DesiredState

_KINDS: dict[str, Kind] = {"f": "file", "d": "directory", "l": "link"}
_SHOWN_SIZE = 64 * 1024

Rows = Mapping[str, Sequence[Sequence[str]]]

_PASSING = 0x01 | 0x08 | 0x20 | 0x40
"""The flags of an IPv6 address that is temporary, a duplicate, deprecated or still on trial (linux/if_addr.h)."""


def requests(desired: DesiredState, cached: Container[str] = ()) -> Iterator[str]:
    """The requests for a desired state, one per line; the checksums of the paths in `cached` are not requested."""
    yield from (f"{'entry' if path in cached else 'path'} {path}" for path in sorted(_paths(desired)))
    yield from (f"tree {binary.path}" for binary in desired.binaries if binary.member.endswith("/"))
    for file in desired.files:
        if not file.secret and len(file.content) <= _SHOWN_SIZE:
            yield f"shown {hashlib.sha256(file.content).hexdigest()} {file.path}"
    yield from (f"ids {file.path}" for file in desired.files if any(map(str.isdecimal, file.owner.split(":"))))
    yield from (f"unit {unit.name}" for unit in desired.units)
    yield from (f"package {name}" for name in desired.packages)
    yield from (f"sysctl {sysctl_path(key)}" for key in desired.sysctls)
    yield from (f"module {module_name(name)}" for name in desired.modules)


def _paths(desired: DesiredState) -> set[str]:
    return {
        *(directory.path for directory in desired.directories),
        *(file.path for file in desired.files),
        *(binary.path for binary in desired.binaries),
        *desired.absent,
        *(path for unit in desired.units for path in unit.reads),
    }


def sysctl_path(key: str) -> str:
    """A kernel setting's path under /proc/sys. A key may use slashes if one of its parts contains a dot."""
    return key if "/" in key else key.replace(".", "/")


def module_name(name: str) -> str:
    """A kernel module's name as listed by the kernel."""
    return name.replace("-", "_")


def parse_facts(desired: DesiredState, output: str) -> Facts:
    """Parse the facts in the script's output.

    Raises:
        ValueError: the output is malformed.
    """
    rows, blocks = _split_output(output)
    values = {path: SysctlFact(" ".join(value.split()), writable == "yes") for path, writable, value in rows["sysctl"]}
    loaded = {name for (name,) in rows["module"]}
    return Facts(
        paths=_path_facts(rows),
        units={unit.name: _unit_fact(block) for unit, block in zip(desired.units, blocks, strict=True)},
        packages={name: version for name, status, version in rows["package"] if status[1:2] == "i"},
        sysctls={key: values[sysctl_path(key)] for key in desired.sysctls if sysctl_path(key) in values},
        modules=frozenset(name for name in desired.modules if module_name(name) in loaded),
        boot_sysctls={key: " ".join(value.split()) for key, value in rows["kept-sysctl"]},
        boot_modules=frozenset(name for (name,) in rows["kept-module"]),
        clock=float(rows["clock"][0][0]),
        arch=rows["arch"][0][0],
    )


def parse_host_facts(output: str) -> HostFacts:
    """Parse the facts about the machine itself in the script's output.

    Raises:
        ValueError: the output is malformed.
    """
    rows, _ = _split_output(output)
    host = {key: value for key, value in rows["host"] if key not in ("nameserver", "address")}
    return HostFacts(
        arch=rows["arch"][0][0],
        kernel=host["kernel"],
        hostname=host["hostname"],
        os=host.get("os.PRETTY_NAME", "unknown"),
        os_id=host.get("os.ID", ""),
        os_version=host.get("os.VERSION_ID", ""),
        machine_id=host["machine-id"],
        boot_id=host["boot-id"],
        uptime=float(host["uptime"]),
        clock=float(rows["clock"][0][0]),
        processors=int(host["processors"]),
        memory=int(host["memory"]) * 1024,
        free_root=int(host["free./"]) * 1024,
        free_var_lib=int(host["free./var/lib"]) * 1024,
        cgroup_v1=host["cgroup"] != "cgroup2fs",
        controllers=frozenset(host.get("controllers", "").split()),
        processor_flags=frozenset(host.get("processor-flags", "").split()),
        nameservers=tuple(value for key, value in rows["host"] if key == "nameserver"),
        machine=_machine(host.get("machine", "")),
        interface=host.get("interface", ""),
        mtu=int(host.get("mtu", "0")),
        addresses=tuple(value for key, value in rows["host"] if key == "address"),
        mark=base64.b64decode(host.get("mark", "")),
        authority=base64.b64decode(host.get("authority", "")),
        hosts="hosts" in host,
        network_manager="network-manager" in host,
        unreserved="unreserved" in host,
        resolv_conf=host.get("resolv.conf", RESOLV_CONF),
        container_packages=frozenset(value for key, value in rows["host"] if key == "container-package"),
        docker_settings=base64.b64decode(host.get("docker-settings", "")),
        settings_record=base64.b64decode(host.get("settings-record", "")),
        links=dict(_link(*value.split()) for key, value in rows["host"] if key == "link"),
        has_wireguard="wireguard" in host,
        wireguard_key=host.get("wireguard-key", ""),
        wireguard_peers=base64.b64decode(host.get("wireguard-peers", "")),
        ipv6=_lasting_ipv6(rows["host"]),
    )


def _link(address: str, name: str, mtu: str) -> tuple[str, Link]:
    return address, Link(name, int(mtu))


def _lasting_ipv6(rows: list[list[str]]) -> tuple[str, ...]:
    """The global addresses that can stand in DNS, first those at a default route's interface; none without that route.

    A line of /proc/net/if_inet6 has the address, index, prefix length, scope, flags and interface.
    """
    ways = {value for key, value in rows if key == "ipv6-route"} - {"lo"}
    lines = sorted(
        (value.split() for key, value in rows if key == "ipv6" and ways), key=lambda line: line[5] not in ways
    )
    lasting = (line[0] for line in lines if line[0][0] in "23" and not int(line[4], 16) & _PASSING)
    return tuple(str(IPv6Address(int(digits, 16))) for digits in lasting)


def _machine(encoded: str) -> dict[str, Any]:
    settings = json.loads(base64.b64decode(encoded) or b"{}")
    if not isinstance(settings, dict):
        raise ValueError("/etc/gondolier/machine.json does not contain a JSON object")
    return settings


def _split_output(output: str) -> tuple[defaultdict[str, list[list[str]]], list[dict[str, str]]]:
    """The rows by their first field (checksums under "sum"), and systemd's blocks of properties."""
    tables, _, units = output.partition("\nunits\n")
    rows: defaultdict[str, list[list[str]]] = defaultdict(list)
    for line in tables.splitlines():
        if "\t" in line:
            name, *fields = line.split("\t")
            rows[name].append(fields)
        elif line.startswith("\\"):
            # sha256sum marks a name whose backslashes it has doubled.
            rows["sum"].append([line[1:65], line[67:].replace("\\\\", "\\")])
        elif len(line) > 66 and line[64] == " ":
            rows["sum"].append([line[:64], line[66:]])
    if not rows["clock"] or not rows["arch"]:
        raise ValueError("the output contains no clock or no architecture")
    return rows, unit_properties(units)


def unit_properties(output: str) -> list[dict[str, str]]:
    """The properties of each unit in the output of `systemctl show`."""
    blocks = filter(None, output.strip().split("\n\n"))
    return [dict(line.partition("=")[::2] for line in block.splitlines()) for block in blocks]


def _path_facts(rows: Rows) -> dict[str, PathFact]:
    sums = {path: digest for digest, path in rows["sum"]}
    contents = {path: base64.b64decode(encoded) for path, encoded in rows["content"]}
    ids = {path: (user, group) for user, group, path in rows["ids"]}
    facts = {}
    for kind, mode, owner, group, size, changed, path in rows["path"]:
        facts[path] = PathFact(
            _KINDS.get(kind, "other"),
            int(mode, 8),
            owner,
            group,
            int(size),
            float(changed),
            sums.get(path, ""),
            contents.get(path),
            ids.get(path, ("", "")),
        )
    return facts


def _unit_fact(block: Mapping[str, str]) -> UnitFact:
    return UnitFact(
        load=block.get("LoadState", ""),
        active=block.get("ActiveState", ""),
        sub=block.get("SubState", ""),
        enabled=block.get("UnitFileState", ""),
        started=_time(block.get("ExecMainStartTimestamp", "")) or _time(block.get("ActiveEnterTimestamp", "")),
        settled=_time(block.get("StateChangeTimestamp", "")),
        needs_reload=block.get("NeedDaemonReload") == "yes",
    )


def _time(text: str) -> float | None:
    """Convert "Mon 2026-11-23 11:40:00.123456 UTC" to seconds since 1970, and "" or "n/a" to None."""
    if not text or text == "n/a":
        return None
    day = text.split(" ", 1)[1]
    return datetime.strptime(day, "%Y-%m-%d %H:%M:%S.%f UTC").replace(tzinfo=UTC).timestamp()
