"""The two subcommands of a rehearsal on a machine; `jobs` has their commands and input."""

from __future__ import annotations

import fcntl
import json
import os
import signal
import socket
import struct
import sys
import threading
import time
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import asdict
from pathlib import Path

from core.agent.rehearsals.copies import (
    FOLDER,
    create_folders,
    created_anew,
    filled_folders,
    has_data,
    require_reserves,
    require_room,
    run,
    spare_memory,
    unpack,
)
from core.agent.rehearsals.jobs import SIGN_OF_LIFE, UNIT, Data, Job, Obstacle, Unsupported, read_job, read_question
from core.agent.rehearsals.pod import Copy, Scene, empty_like, find_original, try_copies
from core.agent.rehearsals.probes import patience
from core.agent.rehearsals.result import Rehearsal
from core.agent.rehearsals.survey import survey as find_applications

_SILENT_STORE, _SILENT_SENDER = 300, 60
"""Seconds without input after which SIGALRM ends the program: while archives arrive, and afterwards."""

_SET_FLAGS, _SET_ADDRESS, _SET_NETMASK, _UP = 0x8914, 0x8916, 0x891C, 1
"""From netdevice(7); a machine may lack `ip`."""

_NETWORK, _PRIVILEGES = "it tries to reach the network", "its copy has no privileges, sockets or devices of the machine"


def survey() -> None:
    try:
        print(json.dumps(asdict(find_applications(read_question(json.loads(sys.stdin.buffer.readline()))))))
    except Obstacle as obstacle:
        sys.exit(str(obstacle))


def job() -> None:
    """The end of the process is the end of the unit, which removes everything."""
    signal.alarm(_SILENT_STORE)
    order = read_job(json.loads(sys.stdin.buffer.readline()))
    try:
        results = _Stage(order).rehearse()
    except OSError as obstacle:
        results = order.ended_by(str(obstacle), time.time(), skipped=isinstance(obstacle, Unsupported))
    print(json.dumps([asdict(result) for result in results]), flush=True)
    # Python's own exit would wait for the lock of the input, which a thread is reading.
    os._exit(0)


def _archive() -> Iterator[bytes]:
    while (line := sys.stdin.buffer.readline()) == SIGN_OF_LIFE or (line and int(line)):
        signal.alarm(_SILENT_STORE)
        yield b"" if line == SIGN_OF_LIFE else sys.stdin.buffer.read(int(line))
    if not line:
        os._exit(1)


def _end_with_sender() -> None:
    signal.alarm(_SILENT_SENDER)
    while sys.stdin.buffer.readline():
        signal.alarm(_SILENT_SENDER)
    os._exit(1)


class _Stage:
    def __init__(self, order: Job) -> None:
        self._job, self._address = order, _set_up_loopback(order.address)
        self._originals = [find_original(container) for container in order.containers]
        self._layers = self._originals[0].folder
        self._copies = {data: self._folder_for(data) / f"volume-{at}" for at, data in enumerate(order.volumes)}
        self._folders = sorted({self._layers, *(copy.parent for copy in self._copies.values())})
        self._memory, self._cgroup = spare_memory(), _own_cgroup()

    def _folder_for(self, data: Data) -> Path:
        """On the volume's disk; with the runtime's files if possible, since a host path's parent may be saved, too."""
        parent = Path(os.path.realpath(data.directory)).parent
        return self._layers if parent.stat().st_dev == self._layers.parent.stat().st_dev else parent / FOLDER

    def rehearse(self) -> list[Rehearsal]:
        self._unpack()
        saved = [data for data, copy in self._copies.items() if has_data(copy)]
        live = [data for data in self._copies if has_data(Path(data.directory))]
        if results := self._job.without_data(saved, live, time.time()):
            return results
        filled = {data: filled_folders(copy) for data, copy in self._copies.items()}
        copies, excuses = self._attempt(self._copies)
        if excuses:
            # A failure says nothing about the backup if it is the same without the backup's data.
            _, again = self._attempt({data: empty_like(copy) for data, copy in self._copies.items()})
            excuses = {name: excuse for name, excuse in excuses.items() if name in again}
        return [self._result(copy, excuses.get(copy.container.name, ""), filled) for copy in copies]

    def _unpack(self) -> None:
        needs = {folder.parent: 0 for folder in self._folders}
        for data, copy in self._copies.items():
            needs[copy.parents[1]] += data.size
        require_room(needs)
        run("systemctl", "set-property", "--runtime", UNIT, f"MemoryMax={self._memory}")
        create_folders(self._folders)
        for data, copy in self._copies.items():
            unpack(_archive(), copy, data.name)
        threading.Thread(target=_end_with_sender, daemon=True).start()

    def _attempt(self, volumes: Mapping[Data, Path]) -> tuple[list[Copy], dict[str, str]]:
        """The copies that have volumes, after their start; and by name, what a failed one may have lacked."""
        scene = Scene(self._layers, {data.directory: path for data, path in volumes.items()})
        copies = [Copy(original, scene, self._cgroup, self._memory) for original in self._originals]
        size, before = sum(data.size for data in volumes), _lost_packets()
        seconds = max(patience(container.declared, size) for container in self._job.containers)
        try_copies(copies, self._address, seconds, lambda: require_reserves(self._folders))
        judged, network = [copy for copy in copies if copy.container.volumes], _NETWORK * (_lost_packets() > before)
        excuses = {copy.container.name: network or _PRIVILEGES * copy.is_deprived for copy in judged if copy.problem}
        return judged, {name: excuse for name, excuse in excuses.items() if excuse}

    def _result(self, copy: Copy, excuse: str, filled: Mapping[Data, set[Path]]) -> Rehearsal:
        name, volumes = copy.container.name, copy.container.volumes
        problem = copy.problem or self._fresh_start(volumes, filled)
        problem = f"{excuse}, and it does not start on an empty volume either" if excuse else problem
        return Rehearsal(name, self._job.backup, time.time(), problem, bool(excuse), volumes, copy.log * bool(problem))

    def _fresh_start(self, names: Sequence[str], filled: Mapping[Data, set[Path]]) -> str:
        for data, copy in self._copies.items():
            if data.name in names and (folder := created_anew(copy, filled[data], Path(data.directory))):
                return f"it began with new data: the backup has nothing in {folder} of volume {data.name}"
        return ""


def _set_up_loopback(address: str) -> str:
    """Give the only interface the application's own address as well, to which it may bind; returns that for probes."""
    with socket.socket() as handle:
        fcntl.ioctl(handle, _SET_FLAGS, struct.pack("16sH22x", b"lo", _UP))
        if address.count(".") != 3:
            return "127.0.0.1"
        for request, value in ((_SET_ADDRESS, address), (_SET_NETMASK, "255.255.255.255")):
            fcntl.ioctl(handle, request, struct.pack("16sH2x4s16x", b"lo:1", socket.AF_INET, socket.inet_aton(value)))
    # containerd and Docker let every user listen on low ports. Where this fails, they cannot either.
    with suppress(OSError):
        Path("/proc/sys/net/ipv4/ip_unprivileged_port_start").write_text("0", encoding="utf-8")
    return address


def _lost_packets() -> int:
    """How often this namespace had no route, or nobody for a datagram, as for Docker's name server on loopback."""
    lines = [line.split() for line in Path("/proc/self/net/snmp").read_text(encoding="utf-8").splitlines()]
    pairs = zip(lines[::2], lines[1::2], strict=True)
    tables = {names[0]: dict(zip(names, values, strict=True)) for names, values in pairs}
    return int(tables["Ip:"]["OutNoRoutes"]) + int(tables["Udp:"]["NoPorts"])


def _own_cgroup() -> str:
    """The unit's control group. Those of copies are within it, so that its limit and its end are theirs, too.

    With cgroup v2, a group with limited children may have no process, so this one moves (systemd.io/CGROUP_DELEGATION).
    """
    lines = Path("/proc/self/cgroup").read_text(encoding="utf-8").splitlines()
    own = next(line.split(":", 2)[2] for line in lines if line.endswith(UNIT))
    if Path("/sys/fs/cgroup/cgroup.controllers").exists():
        leaf = Path(f"/sys/fs/cgroup{own}/main")
        leaf.mkdir(exist_ok=True)
        (leaf / "cgroup.procs").write_text(str(os.getpid()), encoding="utf-8")
    return own
