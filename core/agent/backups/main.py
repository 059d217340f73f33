"""The service. With the argument `clean-up`, it only undoes what a killed one has left; its unit runs that, too."""

from __future__ import annotations

import ctypes
import os
import socket
import time
from pathlib import Path

from core.agent.backups.machine import BackupMachine
from core.agent.backups.service import BackupService
from core.agent.backups.settings import SETTINGS, decode_settings
from core.agent.volumes.freezing import Freezer

_CLONE_NEWUTS = 0x04000000


def _take_name(machine: str) -> None:
    """restic tells its own locks from others' by the host name, and several machines may be called `debian`."""
    if socket.gethostname() != machine:
        if ctypes.CDLL(None, use_errno=True).unshare(_CLONE_NEWUTS):
            raise SystemExit(f"the service cannot have a host name of its own: {os.strerror(ctypes.get_errno())}")
        socket.sethostname(machine[-63:])


def main(only: str = "") -> None:
    # First of all: it needs no settings.
    Freezer().thaw()
    settings = decode_settings(Path(SETTINGS).read_text(encoding="utf-8"))
    machine = BackupMachine(settings)
    machine.saver.clean_up()
    if only == "clean-up":
        return
    _take_name(settings.machine)
    service = BackupService(settings, machine)
    while True:
        service.tick()
        time.sleep(service.pause)
