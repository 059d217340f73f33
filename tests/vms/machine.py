"""A virtual machine under QEMU's software emulation, which boots the image through its boot loader."""

from __future__ import annotations

import shlex
import subprocess
import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from core.environment.access.ssh_keys import host_key
from tests.kubernetes.closed_network import ClosedNetwork
from tests.kubernetes.inventory_machines import Entry
from tests.vms import image
from tests.vms.config_drive import NAME, USER, write_drive
from tests.vms.image import PATIENCE
from tests.vms.network import HARDWARE_ADDRESS, SERVER, TAP, running

DISK_SIZE = "12G"

_BOOT_ID = "cat /proc/sys/kernel/random/boot_id"


@dataclass(frozen=True)
class VirtualMachine:
    """A running machine; `folder` has its keys, its disk and its console's log."""

    folder: Path
    network: ClosedNetwork
    emulator: subprocess.Popen[bytes]

    def entry(self, role: str) -> Entry:
        """The machine as an inventory lists it."""
        keys = {"key_file": str(self.folder / "login"), "host_key": host_key(self.folder, NAME)}
        return {"name": NAME, "address": SERVER, "user": USER, "roles": [role], **keys}

    def attempt(self, command: str) -> subprocess.CompletedProcess[str]:
        """Run a command as root, if the machine shows the host key of its user data."""
        options = [f"UserKnownHostsFile={self.folder}/known_hosts", "StrictHostKeyChecking=yes", "BatchMode=yes"]
        options += ["IdentitiesOnly=yes", "ConnectTimeout=120", "ServerAliveInterval=60"]
        ssh = ["ssh", "-F", "none", "-i", str(self.folder / "login"), *(f"-o{option}" for option in options)]
        words = [*self.network.enter, *ssh, f"{USER}@{SERVER}", f"sudo sh -ec {shlex.quote(command)}"]
        return subprocess.run(words, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)

    def run(self, command: str) -> str:
        completed = self.attempt(command)
        assert completed.returncode == 0, f"{command}: {completed.stdout}{completed.stderr}"
        return completed.stdout.strip()

    def wait_for_boot(self, earlier: str = "") -> str:
        """Wait until the machine answers after another boot than the `earlier` one; returns the id of this one."""
        end = time.monotonic() + PATIENCE
        while (answer := self.attempt(_BOOT_ID)).returncode or answer.stdout.strip() == earlier:
            assert self.emulator.poll() is None, f"QEMU has ended: {(self.folder / 'qemu.log').read_text()}"
            assert time.monotonic() < end, f"no login: {answer.stderr}\n{self.console()}"
            time.sleep(5)
        return answer.stdout.strip()

    def reboot(self) -> str:
        """Reboot, as an administrator would without telling the product; returns the id of the new boot."""
        earlier = self.run(_BOOT_ID)
        # The connection may end before the command does.
        self.attempt("systemctl reboot")
        return self.wait_for_boot(earlier)

    def console(self) -> str:
        return "\n".join((self.folder / "console.log").read_text(errors="replace").splitlines()[-60:])

    def evidence(self) -> str:
        """What helps to understand a failed test."""
        questions = "uptime; systemctl --failed; ip address; ip route; ps axf; journalctl -q --no-pager -n 200"
        answer = self.attempt(f"set +e; {questions}")
        return "\n".join([self.console(), answer.stdout, answer.stderr])


@contextmanager
def virtual_machine(
    folder: Path, network: ClosedNetwork, *, processors: int = 1, busy_apt: bool = False
) -> Iterator[VirtualMachine]:
    """A new machine, as soon as one can log in to it: its first boot may not be over."""
    assert image.disk().exists(), "there is no image: sh tests/vms/setup tests.vms.image"
    host_key(folder, NAME)
    write_drive(folder / "drive.iso", folder, busy_apt=busy_apt)
    overlay = ("-f", "qcow2", "-b", str(image.disk()), "-F", "raw")
    subprocess.run(["qemu-img", "create", "-q", *overlay, folder / "disk", DISK_SIZE], check=True)
    hardware = ["qemu-system-x86_64", "-cpu", "Nehalem", "-smp", str(processors), "-vga", "std"]
    with booted(folder, network, [*hardware, "-drive", f"file={folder}/drive.iso,media=cdrom,format=raw"]) as machine:
        yield machine


@contextmanager
def booted(folder: Path, network: ClosedNetwork, hardware: Sequence[str]) -> Iterator[VirtualMachine]:
    """The machine with the folder's `disk`, which is removed at the end; `hardware` begins QEMU's command."""
    (folder / "known_hosts").write_text(f"{SERVER} {host_key(folder, NAME)}\n")
    try:
        with running(network, [*hardware, "-nodefaults", *_devices(folder)], folder / "qemu.log") as emulator:
            machine = VirtualMachine(folder, network, emulator)
            machine.wait_for_boot()
            yield machine
    finally:
        (folder / "disk").unlink()


def _devices(folder: Path) -> list[str]:
    options = [
        ("-accel", "tcg"),
        ("-m", "3072"),
        ("-display", "none"),
        ("-serial", f"file:{folder}/console.log"),
        ("-device", "virtio-rng-pci"),
        ("-drive", f"file={folder}/disk,if=virtio,cache=unsafe"),
        ("-netdev", f"tap,id=port,ifname={TAP},script=no,downscript=no"),
        ("-device", f"virtio-net-pci,netdev=port,mac={HARDWARE_ADDRESS},romfile="),
    ]
    return [word for option in options for word in option]
