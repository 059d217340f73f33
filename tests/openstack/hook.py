"""Replaces the hypervisor: a server becomes an nspawn machine with the address of its port and its user data.

    python -m tests.openstack.hook spawn|destroy|power_on|power_off|reboot

Called by nova-compute with a description of the server on standard input. Only servers of the environment that
`HookSettings` names become machines; firewall rules on this host forward floating addresses to their machines.
"""

from __future__ import annotations

import asyncio
import base64
import json
import os
import subprocess
import sys
from collections.abc import Sequence
from dataclasses import asdict, dataclass
from pathlib import Path
from typing import Any

import yaml

from core.engine.step import Level
from core.providers.base import MachineSpec
from core.providers.nspawn.provider import NspawnCloud

FILE = "machines.json"
CHAIN = "GONDOLIER-TEST-FLOAT"


@dataclass(frozen=True)
class HookSettings:
    """The environment whose servers become machines, their home, and the cache that they can mount."""

    environment: str
    home: str
    subnet: str
    artifacts: str

    def cloud(self) -> NspawnCloud:
        return NspawnCloud(self.environment, Path(self.home), self.subnet, artifacts=Path(self.artifacts))

    def write(self, bed: Path) -> None:
        """Store the settings for the hook."""
        (bed / FILE).write_text(json.dumps(asdict(self)))


def clear(place: Path) -> None:
    """Remove the machines of the stored settings, their bridge, and the rules for floating addresses."""
    settings = read_settings(place)
    if settings is None:
        return
    asyncio.run(settings.cloud().remove_all(say))
    close_chain()
    (place / FILE).unlink()


def read_settings(bed: Path) -> HookSettings | None:
    """The stored settings, None if there are none."""
    file = bed / FILE
    return HookSettings(**json.loads(file.read_text())) if file.exists() else None


def say(text: str, level: Level = "info") -> None:
    print(level, text)


def main() -> None:
    """Handle an event of nova-compute."""
    settings, event, server = read_settings(Path(os.environ["OSTB_DIR"])), sys.argv[1], json.load(sys.stdin)
    machine = server["metadata"].get("gondolier-machine")
    if settings is None or machine is None or not server["name"].startswith(f"{settings.environment}-"):
        return
    record = Path(settings.home) / f"server-{machine}.json"
    if event == "spawn":
        record.write_text(json.dumps({"id": server["id"], "floating": _floating(server)}))
        asyncio.run(_spawn(settings, server))
    elif record.exists() and json.loads(record.read_text())["id"] == server["id"]:
        asyncio.run(_happened(settings, event, machine))
        if event == "destroy":
            _lead(json.loads(record.read_text())["floating"], "-D")
            record.unlink()


def machine_spec(environment: str, user_data: dict[str, Any], address: str, keys: Path) -> MachineSpec:
    """The machine with the name and the keys of the user data; its host key is written into `keys`."""
    name, (user,) = user_data["hostname"], user_data["users"]
    (key := keys / f"key-{name}").touch(mode=0o600)
    key.write_text(user_data["ssh_keys"]["ed25519_private"])
    return MachineSpec(
        environment, "-", "worker", name, key, user["ssh_authorized_keys"][0], options=(("address", address),)
    )


async def _spawn(settings: HookSettings, server: dict[str, Any]) -> None:
    user_data = yaml.safe_load(base64.b64decode(server["user_data"]))
    spec = machine_spec(settings.environment, user_data, server["nics"][0]["ips"][0]["address"], Path(settings.home))
    await settings.cloud().create(spec, say)
    for file in user_data["write_files"]:
        target = Path(settings.home) / "nspawn" / settings.environment / spec.name / "root" / file["path"].lstrip("/")
        target.write_text(file["content"])
    _lead(_floating(server), "-A")


async def _happened(settings: HookSettings, event: str, machine: str) -> None:
    cloud = settings.cloud()
    if event == "destroy":
        await cloud.delete(machine, say)
    if event in ("power_off", "reboot"):
        await cloud.stop(machine, say)
    if event in ("power_on", "reboot"):
        await cloud.start(machine, say)


def _floating(server: dict[str, Any]) -> list[tuple[str, str]]:
    """Floating addresses with the addresses that they forward to."""
    addresses = [address for nic in server["nics"] for address in nic["ips"]]
    return [(floating, fixed["address"]) for fixed in addresses for floating in fixed["floating"]]


def _lead(pairs: Sequence[Sequence[str]], order: str) -> None:
    """Start or stop forwarding packets for a floating address to its machine, from this host and from machines."""
    for floating, fixed in pairs:
        verb = "replace" if order == "-A" else "delete"
        _run("ip", "address", verb, f"{floating}/32", "dev", "lo")
        _run("iptables", "-w", "-t", "nat", order, CHAIN, "-d", floating, "-j", "DNAT", "--to-destination", fixed)


def open_chain() -> None:
    """Create the chain for floating addresses."""
    close_chain()
    _run("iptables", "-w", "-t", "nat", "-N", CHAIN)
    for entrance in ("OUTPUT", "PREROUTING"):
        _run("iptables", "-w", "-t", "nat", "-A", entrance, "-j", CHAIN)


def close_chain() -> None:
    """Remove the chain with its rules, if it exists."""
    listed = subprocess.run(["iptables", "-w", "-t", "nat", "-S", CHAIN], capture_output=True, text=True, check=False)
    for line in listed.stdout.splitlines():
        if "-d " in line:
            floating = line.split("-d ")[1].split()[0]
            subprocess.run(["ip", "address", "delete", floating, "dev", "lo"], capture_output=True, check=False)
    for entrance in ("OUTPUT", "PREROUTING"):
        leaving = ["iptables", "-w", "-t", "nat", "-D", entrance, "-j", CHAIN]
        subprocess.run(leaving, capture_output=True, check=False)
    for order in ("-F", "-X"):
        subprocess.run(["iptables", "-w", "-t", "nat", order, CHAIN], capture_output=True, check=False)


def _run(*command: str) -> None:
    subprocess.run(command, check=True, capture_output=True)


if __name__ == "__main__":
    main()
