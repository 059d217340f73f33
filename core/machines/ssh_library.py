"""Imports asyncssh without its warnings. Import this module only when the first connection is opened."""

from __future__ import annotations

import ctypes.util
import getpass
import os
import warnings
from pathlib import Path

# It refers to DSA keys, which cryptography is about to drop; we do not use any.
warnings.filterwarnings("ignore", "DSA is deprecated", module=r"asyncssh\.")

# It also requires the name of the current user, although the login has its own (`prepare` in its connection.py). In a
# container that user may have no name.
try:
    getpass.getuser()
except KeyError:
    os.environ["LOGNAME"] = str(os.getuid())

_LINKER_CACHE = Path("/etc/ld.so.cache")
_find_library = ctypes.util.find_library


def _find_known_library(name: str) -> str | None:
    """`find_library`, which starts a compiler for each name, only for names that the linker knows (ldconfig(8))."""
    known = _LINKER_CACHE.read_bytes() if _LINKER_CACHE.exists() else None
    return _find_library(name) if known is None or f"lib{name.removeprefix('lib')}".encode() in known else None


# It asks for two libraries that few have, for algorithms beyond those of `cryptography`.
ctypes.util.find_library = _find_known_library

import asyncssh  # noqa: E402

ctypes.util.find_library = _find_library

__all__ = ["asyncssh"]
