"""Mounts on this host: lists those beneath a directory, and removes directories without crossing a mount point.

Source: proc_pid_mountinfo(5).
"""

from __future__ import annotations

import asyncio
import shutil
from pathlib import Path

from core.support.errors import Trouble
from core.support.programs import run

_MOUNTINFO = Path("/proc/self/mountinfo")


def mount_points(mountinfo: str) -> list[Path]:
    """The mount points in a mountinfo text, in the order in which they were mounted."""
    return [Path(_unescaped(line.split(" ")[4])) for line in mountinfo.splitlines() if line]


def beneath(directory: Path) -> list[Path]:
    """Mount points at or under a directory, the innermost last."""
    resolved = directory.resolve()
    points = mount_points(_MOUNTINFO.read_text(encoding="utf-8", errors="surrogateescape"))
    return sorted((point for point in points if point.is_relative_to(resolved)), key=lambda point: len(point.parts))


def is_mounted(directory: Path) -> bool:
    """Whether something is mounted exactly here."""
    return directory.resolve() in beneath(directory)


async def mount_overlay(lower: Path, upper: Path, work: Path, target: Path) -> None:
    """Mount `upper` over `lower` at `target`, unless something is mounted there already."""
    if not is_mounted(target):
        options = f"lowerdir={_quoted(lower)},upperdir={_quoted(upper)},workdir={_quoted(work)}"
        await run("mount", "-t", "overlay", "gondolier", "-o", options, str(target))


async def unmount_beneath(directory: Path) -> None:
    """Unmount everything at or under a directory, busy mounts lazily.

    Raises:
        Trouble: something is still mounted.
    """
    for lazily in (False, True):
        for point in reversed(beneath(directory)):
            await run("umount", *(["--lazy"] if lazily else []), str(point), check=False)
    remaining = beneath(directory)
    if remaining:
        fix = f"find the process that uses it: fuser -vm {remaining[0]}"
        raise Trouble(f"{remaining[0]} cannot be unmounted", where="this machine", fix=fix)


async def remove_tree(directory: Path) -> None:
    """Remove a directory with its content, if it exists.

    Raises:
        Trouble: something is mounted in it (then nothing is removed), or a file cannot be removed.
    """
    if not directory.exists():
        return
    points = beneath(directory)
    if points:
        message = f"{directory} cannot be removed: {points[0]} is mounted"
        raise Trouble(message, where="this machine", fix=f"umount {points[0]}")
    try:
        await asyncio.to_thread(shutil.rmtree, directory)
    except OSError as error:
        raise Trouble(f"{directory} cannot be removed: {error.strerror}", where="this machine") from error


def _quoted(path: Path) -> str:
    """Escape the separators of mount options and overlay layers."""
    return str(path).replace("\\", "\\\\").replace(",", "\\,").replace(":", "\\:")


def _unescaped(text: str) -> str:
    """Decode the kernel's octal escapes of space, tab, newline and backslash."""
    for code, character in (("\\040", " "), ("\\011", "\t"), ("\\012", "\n"), ("\\134", "\\")):
        text = text.replace(code, character)
    return text
