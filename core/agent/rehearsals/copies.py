"""The directories of a rehearsal: room for them, the unpacked volumes, and their removal however it ends."""

from __future__ import annotations

import os
import shlex
import stat
import subprocess
import tempfile
from collections.abc import Collection, Iterable, Iterator, Mapping
from contextlib import suppress
from itertools import islice
from pathlib import Path

from core.agent.common.quantities import size_text
from core.agent.rehearsals.jobs import CLEANUP, NAME, RUNTIME, UNIT, Obstacle

FOLDER = f".{NAME}"
"""Hidden names are no volumes, for backups and for moves."""

_AT_BOOT = Path(f"/etc/tmpfiles.d/{NAME}.conf")
_UNPACK = (
    *("tar", "--extract", "--file=-", "--numeric-owner", "--acls", "--xattrs", "--xattrs-include=*"),
    *("--same-owner", "--same-permissions", "--warning=no-timestamp"),
)
_RESERVE, _LEAST_MEMORY = 256 << 20, 64 << 20
"""A kubelet evicts pods below 100 MiB of memory and 15 % of the disk (kubernetes.io, "Node-pressure Eviction")."""

_DEPTH, _NEW_FILES = 2, 10


def cleanup_script(folders: Iterable[Path]) -> str:
    """For the end of the unit. With cgroup v1, runc also makes groups in hierarchies that are not systemd's."""
    return (
        f"rmdir /sys/fs/cgroup/*/system.slice/{UNIT}/*/ /sys/fs/cgroup/*/system.slice/{UNIT} 2>/dev/null\n"
        f"rm -rf --one-file-system {shlex.join(map(str, folders))} && rm -f {_AT_BOOT}\n"
    )


def boot_rules(folders: Iterable[Path]) -> str:
    """For the boot after a power failure (tmpfiles.d(5)). Paths are patterns there, so `?` stands for unusual bytes."""
    plain = b"/._-abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"
    patterns = ("".join(chr(byte) if byte in plain else "?" for byte in bytes(folder)) for folder in folders)
    return "".join(f"R! {pattern}\n" for pattern in patterns) + f"r! {_AT_BOOT}\n"


def create_folders(folders: Collection[Path]) -> None:
    """Create private directories, once their removal is arranged."""
    Path(CLEANUP).write_text(cleanup_script(folders), encoding="utf-8")
    _AT_BOOT.parent.mkdir(exist_ok=True)
    _AT_BOOT.write_text(boot_rules(folders), encoding="utf-8")
    run("sync", str(_AT_BOOT), str(_AT_BOOT.parent))
    for folder in folders:
        run("rm", "-rf", "--one-file-system", str(folder))
        folder.mkdir(mode=0o700)


def run(*words: str, cwd: Path | None = None, stdin: str = "") -> str:
    """The output. Raises `Obstacle` if the command fails."""
    done = subprocess.run(
        words, input=stdin, capture_output=True, encoding="utf-8", errors="replace", cwd=cwd, check=False
    )
    if done.returncode:
        raise Obstacle(f"{Path(words[0]).name} failed: {' '.join(done.stderr.split())[-300:]}")
    return done.stdout


def require_room(needs: Mapping[Path, int]) -> None:
    """Raises `Obstacle` unless a fifth of each disk stays free when these directories get so many bytes."""
    for folder in needs:
        needed = sum(size for other, size in needs.items() if other.stat().st_dev == folder.stat().st_dev)
        disk = os.statvfs(folder)
        free, reserve = disk.f_bavail * disk.f_frsize, disk.f_blocks * disk.f_frsize // 5
        if free - needed < reserve:
            sizes = f"it has {size_text(free)} free, of which {size_text(reserve)} must stay"
            raise Obstacle(f"the disk of {folder} has no room for a copy of {size_text(needed)}: {sizes}")


def require_reserves(folders: Iterable[Path]) -> None:
    """Raises `Obstacle` if the machine runs short while a rehearsal goes on, before production would notice."""
    for folder in folders:
        disk = os.statvfs(folder)
        if disk.f_bavail < disk.f_blocks / 6 or disk.f_favail < disk.f_files / 10:
            raise Obstacle(f"the rehearsal was ended, because the disk of {folder.parent} was filling up")
    if _available_memory() < _RESERVE * 2 // 3:
        raise Obstacle("the rehearsal was ended, because the machine was running out of memory")


def spare_memory() -> int:
    """The bytes that copies may use. Raises `Obstacle` if they are too few for any."""
    available = _available_memory()
    if available - _RESERVE < _LEAST_MEMORY:
        sizes = f"{size_text(available)} are available, of which {size_text(_RESERVE)} must stay"
        raise Obstacle(f"the machine has no memory for a copy: {sizes}")
    return available - _RESERVE


def _available_memory() -> int:
    lines = Path("/proc/meminfo").read_text(encoding="utf-8").splitlines()
    return next(int(line.split()[1]) * 1024 for line in lines if line.startswith("MemAvailable:"))


def unpack(chunks: Iterable[bytes], directory: Path, name: str) -> None:
    """Unpack the archive of volume `name` as a new directory. Raises `Obstacle`."""
    directory.mkdir()
    with tempfile.TemporaryFile(dir=RUNTIME) as errors:
        tar = subprocess.Popen([*_UNPACK, f"--directory={directory}"], stdin=subprocess.PIPE, stderr=errors, bufsize=0)
        assert tar.stdin is not None
        for chunk in chunks:
            require_reserves([directory.parent])
            # tar ends at an error, which its status tells, or before an archive's padding.
            with suppress(BrokenPipeError):
                tar.stdin.write(chunk)
        tar.stdin.close()
        if tar.wait():
            errors.seek(0)
            raise Obstacle(f"volume {name} cannot be unpacked: {errors.readline().decode(errors='replace').strip()}")


def has_data(directory: Path, at_least: int = 1) -> bool:
    """Whether a tree has so many files with content."""
    return len(list(islice(_files(directory), at_least))) == at_least


def _files(directory: Path) -> Iterator[Path]:
    for folder, _, names in os.walk(directory):
        for path in (Path(folder, name) for name in names):
            # An application may delete its files meanwhile.
            with suppress(OSError):
                if stat.S_ISREG((facts := path.lstat()).st_mode) and facts.st_size:
                    yield path


def filled_folders(root: Path) -> set[Path]:
    """The upper directories of a tree that have data, relative to it."""
    return {folder.relative_to(root) for folder in _upper_folders(root, _DEPTH) if has_data(folder)}


def _upper_folders(folder: Path, depth: int) -> Iterator[Path]:
    with suppress(OSError), os.scandir(folder) as entries:
        for child in [Path(entry) for entry in entries if entry.is_dir(follow_symlinks=False)]:
            yield child
            yield from _upper_folders(child, depth - 1) if depth > 1 else ()


def created_anew(copy: Path, filled_before: set[Path], live: Path) -> Path | None:
    """A directory with data in production and none in the backup, which the application has filled at its start.

    That is what a database does when it initialises itself. A few new files, such as a log, are usual.
    """
    new = sorted(filled_folders(copy) - filled_before)
    return next((name for name in new if has_data(copy / name, _NEW_FILES) and has_data(live / name)), None)
