"""A copy that becomes the equal of a volume: its contents arrive in passes, and everything else at the end."""

from __future__ import annotations

import errno
import os
import stat
from abc import abstractmethod
from collections.abc import Iterator
from contextlib import AbstractContextManager, suppress
from pathlib import Path

from core.agent.volumes.copier import Copier, read_listing, remove
from core.agent.volumes.listing import Entry, as_bytes
from core.agent.volumes.trees import opened


class TreeWriter:
    """Until it is finished, the tree has only directories and files, which are root's; so no path has a link in it."""

    def __init__(self, root: Path) -> None:
        self._root = os.fsencode(root)

    def remove(self, path: str) -> None:
        remove(self._place(path))

    def create_directory(self, path: str) -> None:
        os.mkdir(place := self._place(path), 0o700)  # noqa: PTH102
        for kind in () if path else ("access", "default"):
            # It would pass on what it has inherited.
            with suppress(OSError):
                os.removexattr(place, f"system.posix_acl_{kind}")

    def open(self, path: str) -> AbstractContextManager[int]:
        return opened(self._place(path), os.O_RDWR | os.O_CREAT)

    def finish(self, listing: Path) -> None:
        """Create the entries without content, and give all their owners, modes, attributes and times."""
        first_names: dict[str, str] = {}
        directories = []
        for _, entry in read_listing(listing):
            first = first_names.setdefault(entry.shared, entry.path) if entry.shared else entry.path
            if stat.S_ISDIR(entry.mode):
                directories.append(entry)
            elif first != entry.path:
                self.remove(entry.path)
                os.link(self._place(first), self._place(entry.path), follow_symlinks=False)
            else:
                self._create_special(entry)
                self._set_properties(entry)
        for entry in reversed(directories):
            self._set_properties(entry)

    def _create_special(self, entry: Entry) -> None:
        if stat.S_ISLNK(entry.mode):
            os.symlink(as_bytes(entry.target), self._place(entry.path))  # noqa: PTH211
        elif not entry.is_file:
            os.mknod(self._place(entry.path), entry.mode, os.makedev(*entry.device))

    def _set_properties(self, entry: Entry) -> None:
        """A new owner clears the set-user-id bit and a file's capabilities, so it comes first (chown(2))."""
        os.chown(place := self._place(entry.path), entry.uid, entry.gid, follow_symlinks=False)
        if not stat.S_ISLNK(entry.mode):
            os.chmod(place, stat.S_IMODE(entry.mode))  # noqa: PTH101
        for name, value in entry.attributes:
            try:
                os.setxattr(place, as_bytes(name), as_bytes(value), follow_symlinks=False)
            except OSError as error:
                # As with tar, a file system without such attributes still gets the data.
                if error.errno != errno.ENOTSUP:
                    raise
        os.utime(place, ns=(entry.mtime, entry.mtime), follow_symlinks=False)

    def _place(self, path: str) -> bytes:
        if ".." in path.split("/"):
            raise OSError(errno.EINVAL, f"{path} is outside of the volume")
        return self._root + b"/" + as_bytes(path)


class TreeCopier(Copier):
    """A copier whose changes go to a `TreeWriter`. A file with several names is copied under the first."""

    def _pass(self) -> Iterator[tuple[bytes, Entry]]:
        self._shared: set[str] = set()
        for line, entry in super()._pass():
            self._shared.add(entry.shared)
            yield line, entry

    def _copy_file(self, file: int, entry: Entry, old: Entry | None) -> Entry:
        if entry.shared and entry.shared in self._shared:
            self._remove(entry.path)
            # The next pass looks at it again: without a new ctime, it may become the first name.
            return entry._replace(ctime=0)
        return self._copy_content(file, entry, old)

    @abstractmethod
    def _copy_content(self, file: int, entry: Entry, old: Entry | None) -> Entry: ...
