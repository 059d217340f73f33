"""The copy of a volume on its own machine, for a backup to a file and before a new version."""

from __future__ import annotations

import os
import time
from pathlib import Path

from core.agent.volumes.copier import catch_up, remove
from core.agent.volumes.freezing import Freezer, find_consumers
from core.agent.volumes.listing import Entry
from core.agent.volumes.pieces import Original
from core.agent.volumes.storage import require_room
from core.agent.volumes.tree_copy import TreeCopier, TreeWriter


class LocalCopy(TreeCopier):
    """It becomes `data` in a private folder. `reserve` is the share of its disk that stays free."""

    def __init__(self, directory: str, folder: Path, reserve: float) -> None:
        super().__init__(directory, folder / "listing")
        self.data, self._reserve, self._tree = folder / "data", reserve, TreeWriter(folder / "data")
        self.listing.touch()

    def finish(self) -> None:
        """Make the completed copy the volume's equal; applications may run again by now."""
        self._tree.finish(self.listing)

    def _remove(self, path: str) -> None:
        self._tree.remove(path)

    def _create_directory(self, path: str) -> None:
        self._tree.create_directory(path)

    def _copy_content(self, file: int, entry: Entry, old: Entry | None) -> Entry:
        original = Original.of(file, entry, entry.pieces[0])
        with self._tree.open(entry.path) as copy:
            present = os.fstat(copy)
            require_room(self.listing, original.size - present.st_blocks * 512, self._reserve)
            # Where the original has a hole, an earlier pass may have written data.
            is_mended = present.st_size and original.size == entry.size
            if present.st_size and not is_mended:
                os.ftruncate(copy, 0)
            os.ftruncate(copy, entry.size)
            (original.mend if is_mended else original.transfer)(copy)
        return entry


def main(directory: str, work: str, target: str = "") -> None:
    """Copy a volume into the new folder `work` while it is in use; with a `target`, finish that copy there."""
    directory, folder = os.path.realpath(directory), Path(work)
    if not target:
        folder.mkdir(0o700)
        catch_up([LocalCopy(directory, folder, 0)])
        return
    copy = LocalCopy(directory, folder, 0)
    # The volume's own application has stopped, but another one may share it.
    with Freezer().holding(lambda: find_consumers([directory])[directory]):
        copy.complete(time.time_ns())
    copy.finish()
    copy.data.rename(target)
    remove(folder)
