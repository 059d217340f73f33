"""A `PATH` with an entry in which no program can be looked for."""

from __future__ import annotations

import os
import tempfile
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from unittest.mock import patch

_NOBODY = 65534

OBSTACLES: dict[str, Callable[[Path], None]] = {
    "unreadable folder": lambda entry: entry.mkdir(0),
    "file": Path.touch,
    "loop of links": lambda entry: entry.symlink_to(entry),
}


@contextmanager
def path_with(obstacle: str) -> Iterator[None]:
    """Root may read any folder, so meanwhile it acts as another user."""
    user = os.geteuid()
    with tempfile.TemporaryDirectory() as folder:
        Path(folder).chmod(0o755)
        OBSTACLES[obstacle](entry := Path(folder, "bin"))
        os.seteuid(user or _NOBODY)
        try:
            with patch.dict(os.environ, PATH=f"/usr/bin:{entry}"):
                yield
        finally:
            os.seteuid(user)
