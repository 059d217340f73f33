"""Simulated files as the agent lists and names them."""

from __future__ import annotations

import stat

from core.agent.volumes import listing
from core.simulator.filesystem import Entry, parent

_TYPES = {"f": stat.S_IFREG, "d": stat.S_IFDIR, "l": stat.S_IFLNK}


def listed_entry(path: str, entry: Entry) -> listing.Entry:
    name, target = (listing.as_text(text.encode()) for text in (path, entry.target))
    uid, gid = (int(owner) if owner.isdecimal() else 0 for owner in (entry.owner, entry.group))
    mode, size = _TYPES[entry.kind] | entry.mode, entry.size if entry.kind == "f" else 0
    return listing.Entry(name, mode, uid, gid, size, int(entry.modified * 10**9), 0, 0, target=target)


def beside(directory: str, suffix: str) -> str:
    return f"{parent(directory)}/.{directory.rpartition('/')[2]}.{suffix}"
