"""What apt would upgrade, and why a machine needs a reboot."""

from __future__ import annotations

import os
import subprocess
from pathlib import Path
from types import SimpleNamespace

import pytest

from core.machines import operating_system
from core.machines.operating_system import Boot, Upgrades, parse_boot, parse_upgrades
from core.machines.scripts import script
from core.support.errors import Transient, Unreachable

SIMULATION = """\
Calculating upgrade...
The following NEW packages will be installed:
  linux-image-6.1.0-40-amd64
The following packages have been kept back:
  haproxy libc6:i386
  socat
The following packages will be upgraded:
  tar
Inst linux-image-6.1.0-40-amd64 (6.1.153-1 Debian-Security:12/oldstable-security [amd64])
Inst tar [1.34+dfsg-1.2] (1.34+dfsg-1.2+deb12u1 Debian:12.12/oldstable [amd64]) []
Conf tar (1.34+dfsg-1.2+deb12u1 Debian:12.12/oldstable [amd64])
Conf unpacked (2 localhost [all])
"""


def test_upgrades_are_new_changed_and_unconfigured_packages() -> None:
    versions = {
        "linux-image-6.1.0-40-amd64": ("", "6.1.153-1"),
        "tar": ("1.34+dfsg-1.2", "1.34+dfsg-1.2+deb12u1"),
        "unpacked": ("", "2"),
    }
    assert parse_upgrades(SIMULATION) == Upgrades(versions, ("haproxy", "libc6:i386", "socat"))


@pytest.mark.skipif(not Path("/proc/stat").exists(), reason="the script reads Linux's /proc")
@pytest.mark.parametrize(
    ("files", "is_container", "waiting"),
    [
        ([], False, ()),
        (["boot/vmlinuz-6.1.0-10-amd64"], False, ("kernel 6.1.0-10-amd64",)),
        (["boot/vmlinuz-6.1.0-9-amd64"], False, ("kernel 6.1.0-9-amd64",)),
        (["boot/vmlinuz-6.1.0-8-amd64", "boot/initrd.img-6.1.0-10-amd64"], False, ()),
        (["boot/vmlinuz-6.1.0-10-amd64"], True, ()),
        (["run/reboot-required"], True, ("updated programs",)),
        (["run/reboot-required", "run/reboot-required.pkgs"], False, ("dbus",)),
        (["run/reboot-required.pkgs"], False, ()),
    ],
)
def test_a_reboot_is_needed_for_the_marker_and_for_a_kernel_installed_since_the_boot(
    tmp_path: Path, files: list[str], is_container: bool, waiting: tuple[str, ...]
) -> None:
    for name in files:
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).write_text("dbus\ndbus\n")
    text = script("boot.sh").replace(" /boot ", f" {tmp_path}/boot ").replace(" /run/", f" {tmp_path}/run/")
    programs = {"uname": "echo 6.1.0-9-amd64", "systemd-detect-virt": f"exit {int(not is_container)}"}
    for name, line in programs.items():
        (tmp_path / name).write_text(f"#!/bin/sh\n{line}\n")
        (tmp_path / name).chmod(0o755)
    path = {"PATH": f"{tmp_path}:{os.environ['PATH']}"}
    boot = parse_boot(subprocess.run(["sh", "-c", text], env=path, capture_output=True, text=True, check=True).stdout)
    assert (boot.id, boot.waiting) == (Path("/proc/sys/kernel/random/boot_id").read_text().strip(), waiting)


async def test_an_order_to_reboot_that_did_not_arrive_can_be_repeated(monkeypatch: pytest.MonkeyPatch) -> None:
    present = parse_boot("")

    async def lose(*_: object) -> str:
        raise Unreachable("the connection was lost")

    async def observe(*_: object) -> Boot:
        return present

    monkeypatch.setattr(operating_system, "_upkeep", lose)
    monkeypatch.setattr(operating_system, "observe_boot", observe)
    monkeypatch.setattr(operating_system, "_ORDER_SECONDS", 0)
    with pytest.raises(Transient, match="the order to reboot has not arrived"):
        await operating_system.reboot(SimpleNamespace(name="kube-2"), present)
