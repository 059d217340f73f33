"""The file of an export or a backup: a first line, a label in clear text, and an encrypted ZIP archive.

The first line has the format, and the size and SHA-256 of the rest: they reveal a truncated or damaged file
without the passphrase. ZIP, because a member is written before its size is known, and read without those before it.
"""

from __future__ import annotations

import hashlib
import io
import json
import re
import tarfile
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from dataclasses import asdict, dataclass
from datetime import UTC, datetime
from functools import partial
from typing import BinaryIO
from zipfile import ZIP_DEFLATED, ZipFile

from core.store.buckets.path import Location, new_file
from core.store.sealed import Damaged, Key, Sealer, Unsealer, WrongPassphrase, read_key, unseal_format_1
from core.support.errors import Refusal

NAME = "gondolier-export"
"""The first word of the file."""

FORMAT = 3
"""To be raised when an older program could not import or restore the file."""

_FIRST_LINE = re.compile(rf"{NAME} (\d+) (\d+) ([0-9a-f]{{64}})\n".encode())
_MAX_FIRST_LINE, _MAX_LABEL = 128, 1 << 16
_COPY_AGAIN = "copy it again"
WRONG_PASSPHRASE = "the passphrase is wrong"

Opener = Callable[[], AbstractContextManager[ZipFile]]
"""Opens a file's archive for reading."""


@dataclass(frozen=True, slots=True)
class Label:
    """The metadata that is readable without the passphrase; `id` distinguishes environments of the same name.

    `omitted` names the data that a backup lacks, as losses do, and `missing` the clusters that gave no snapshot. Both
    are None for an export, and for a backup of 0.4.0. `format` is that of the file's first line. A backup is
    `with_volumes` if it lacks only what no backup can have.
    """

    environment: str
    id: str
    time: float
    clusters: tuple[str, ...] = ()
    volumes: int = 0
    omitted: tuple[str, ...] | None = None
    missing: tuple[str, ...] | None = None
    format: int = FORMAT
    with_volumes: bool = False

    @property
    def is_complete(self) -> bool:
        """Whether it has all that a backup can have. Files up to 0.5.0 show that by the number of their volumes."""
        return not self.missing and (self.with_volumes or self.volumes > 0 or self.omitted == ())

    @property
    def is_restorable(self) -> bool:
        """Whether `restore` takes the file. Where there is no cluster, keys and the document are all that it needs."""
        return bool(self.clusters or self.volumes) or self.missing == ()


@dataclass(frozen=True, slots=True)
class ExportFile:
    """A file that is not truncated; the checksum starts at `checked_from`, the encrypted part after the label."""

    path: Location
    format: int
    sha256: str
    checked_from: int
    label_line: bytes
    label: Label | None
    """None in format 1."""

    @contextmanager
    def encrypted_part(self) -> Iterator[BinaryIO]:
        with self.path.open("rb") as file:
            file.seek(self.checked_from + len(self.label_line))
            yield file


@contextmanager
def new_archive(path: Location, label: Label, passphrase: str) -> Iterator[ZipFile]:
    """An archive to fill, encrypted while it is written; the private file appears when the block ends without an error.

    Raises:
        Trouble: it cannot be written.
    """
    digest, label_line = hashlib.sha256(), _label_line(label)
    with new_file(path) as file:

        def write(content: bytes) -> None:
            digest.update(content)
            file.write(content)

        start = file.write(_first_line(label.format, 0, digest.hexdigest()))
        write(label_line)
        sealer = Sealer(write, passphrase, label_line)
        with ZipFile(sealer, "w", ZIP_DEFLATED, compresslevel=1) as archive:
            yield archive
        sealer.finish()
        size = file.tell() - start
        file.seek(0)
        file.write(_first_line(label.format, size, digest.hexdigest()))


def _label_line(label: Label) -> bytes:
    """With so many omitted names that the line would not be read, the last ones give way to their number."""
    fields = {name: value for name, value in asdict(label).items() if value is not None and name != "format"}
    names = label.omitted or ()
    count = len(names)
    while len(line := f"{json.dumps(fields)}\n".encode()) > _MAX_LABEL and count:
        count //= 2
        fields["omitted"] = [*names[:count], f"{len(names) - count} more"]
    return line


def _first_line(version: int, size: int, sha256: str) -> bytes:
    """Always of the same length, because it is written again at the end."""
    return f"{NAME} {version} {size:020} {sha256}\n".encode()


def is_export(path: Location) -> bool:
    """Whether a file begins as an export or a backup does."""
    with path.open("rb") as file:
        return file.read(len(NAME) + 1) == f"{NAME} ".encode()


def read_header(path: Location) -> ExportFile:
    """Read the beginning of a file.

    Raises:
        Refusal: the file is not an export, is incomplete, or has a later format.
    """
    with path.open("rb") as file:
        version, size, sha256 = _parse_first_line(file.readline(_MAX_FIRST_LINE))
        start = file.tell()
        label_line = file.readline(_MAX_LABEL) if version > 1 else b""
        present = file.seek(0, io.SEEK_END) - start
    if present < size:
        raise Refusal(f"the file is incomplete: {present} of {size} bytes", fix=_COPY_AGAIN)
    label = _parse_label(label_line, version) if version > 1 else None
    return ExportFile(path, version, sha256, start, label_line, label)


def verify_checksum(path: Location) -> ExportFile:
    """Read a file's header and verify its checksum, before the user is asked for the passphrase.

    Raises:
        Refusal: the file is not an export, is incomplete or damaged, or has a later format.
    """
    export = read_header(path)
    with path.open("rb") as file:
        file.seek(export.checked_from)
        if hashlib.file_digest(file, "sha256").hexdigest() != export.sha256:
            raise _damaged("its checksum does not match")
    return export


def _parse_first_line(line: bytes) -> tuple[int, int, str]:
    header = _FIRST_LINE.fullmatch(line)
    if header is None and not line.endswith(b"\n") and NAME.encode().startswith(line[: len(NAME)]):
        raise Refusal("the file is incomplete", fix=_COPY_AGAIN)
    if header is None:
        raise Refusal("`gondolier export` did not write this file", fix="use `gondolier apply` for a document")
    if (version := int(header[1])) > FORMAT:
        raise Refusal(f"the file has format {version}, but this version reads {FORMAT}", fix="install a newer version")
    return version, int(header[2]), header[3].decode()


def _parse_label(line: bytes, version: int) -> Label:
    try:
        fields = json.loads(line)
        name, identity, clusters = str(fields["environment"]), str(fields["id"]), tuple(map(str, fields["clusters"]))
        created = datetime.fromtimestamp(fields["time"], UTC)
        omitted, missing = (tuple(map(str, fields[key])) if key in fields else None for key in ("omitted", "missing"))
        volumes, with_volumes = int(fields["volumes"]), bool(fields.get("with_volumes"))
        return Label(name, identity, created.timestamp(), clusters, volumes, omitted, missing, version, with_volumes)
    except (ValueError, KeyError, TypeError, OverflowError, OSError):
        raise _damaged("its label cannot be read") from None


def unlock(export: ExportFile, passphrase: str) -> Opener:
    """Authenticate the whole file, and return a function that opens its archive.

    Raises:
        Refusal: the passphrase is wrong, or the file has been altered.
    """
    try:
        with export.encrypted_part() as file:
            if export.format == 1:
                return partial(ZipFile, _migrated(unseal_format_1(file.read(), passphrase)))
            key = read_key(file, passphrase, export.label_line)
            start = file.tell()
            Unsealer(file, key).authenticate()
    except WrongPassphrase:
        raise Refusal(WRONG_PASSPHRASE, fix="use the one that the file was exported with") from None
    except Damaged as error:
        raise _damaged(str(error)) from None
    return partial(_open_archive, export.path, start, key)


@contextmanager
def _open_archive(path: Location, start: int, key: Key) -> Iterator[ZipFile]:
    try:
        with path.open("rb") as file:
            file.seek(start)
            with ZipFile(io.BufferedReader(Unsealer(file, key))) as archive:
                yield archive
    except Damaged as error:
        raise _damaged(str(error)) from None


def _migrated(packed: bytes) -> io.BytesIO:
    """The tar archive of format 1 as a ZIP archive in memory."""
    converted = io.BytesIO()
    with tarfile.open(fileobj=io.BytesIO(packed), mode="r:gz") as old, ZipFile(converted, "w") as new:
        for entry in old:
            if (content := old.extractfile(entry)) is None:
                raise ValueError(f"{entry.name} does not belong to an environment")
            new.writestr(entry.name, content.read())
    return converted


def _damaged(reason: str) -> Refusal:
    return Refusal(f"the file is damaged: {reason}", fix=_COPY_AGAIN)
