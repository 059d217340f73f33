"""A machine in a cloud behind a declared bastion: both are real sshds with pinned host keys."""

from __future__ import annotations

from pathlib import Path

import pytest

from core.environment.access.addresses import MachineAccess
from core.machines.ssh.connections import Connections
from core.machines.ssh.errors import WrongHostKey
from core.model.environment import Environment
from core.store.machines import MachineRecord
from tests.unit.machines.conftest import SshdMaker
from tests.unit.machines.sshd import Sshd


def machine_access(bastion: Sshd, machine: Sshd, pinned: Path) -> MachineAccess:
    """The addresses of an environment with one machine; `pinned` is the public host key of its bastion."""
    entry = bastion.access()
    provider = {
        "kind": "openstack",
        "cloud": "c",
        "flavor": "f",
        "image": "i",
        "access": ["192.0.2.0/24"],
        "reach": "bastion",
        "bastion": {
            "address": entry.address,
            "port": entry.port,
            "user": entry.user,
            "key_file": str(entry.login_key),
            "host_key": pinned.read_text().strip(),
        },
    }
    cluster = {"kind": "KubernetesCluster", "name": "alpha", "version": "1.36"}
    declared = Environment.model_validate({"environment": "lab", "provider": provider, "components": [cluster]})
    inner = machine.access()
    record = MachineRecord(
        "lab", "alpha", "kube-1", "control-plane", 1,
        address=inner.address, floating="198.51.100.1", user=inner.user, port=inner.port, host_key=inner.host_key,
    )  # fmt: skip
    return MachineAccess(declared, machine.folder, lambda: [record], {record.name: record}.get)


async def test_a_machine_is_reached_through_the_bastion_at_its_fixed_address(new_sshd: SshdMaker) -> None:
    bastion, machine = new_sshd(), new_sshd()
    pool = Connections(machine_access(bastion, machine, bastion.folder / "host.pub").access)
    completed = await (await pool.get("kube-1")).run("echo $SSH_CONNECTION")
    assert completed.stdout.endswith(f"127.0.0.1 {machine.port}\n")
    assert "Accepted publickey" in (bastion.folder / "sshd.log").read_text()
    await pool.close()


async def test_a_bastion_with_another_host_key_is_refused_and_named(new_sshd: SshdMaker) -> None:
    bastion, machine = new_sshd(), new_sshd()
    pool = Connections(machine_access(bastion, machine, machine.folder / "host.pub").access)
    with pytest.raises(WrongHostKey, match=r"bastion 127\.0\.0\.1"):
        await (await pool.get("kube-1")).run("true")
    assert "Accepted publickey" not in (machine.folder / "sshd.log").read_text()
    await pool.close()
