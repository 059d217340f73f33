"""Files of containers as tar archives. Files from images are not simulated."""

from __future__ import annotations

import base64
import io
import json
import tarfile

from core.simulator.docker.engine import Engine
from core.simulator.docker.errors import EngineError
from core.simulator.docker.records import DockerContainer
from core.simulator.filesystem import Entry

_DIRECTORY = 0x80000000
"""Go's mode bit for a directory."""


def unpack(engine: Engine, container: DockerContainer, path: str, content: bytes) -> None:
    """Extract an archive below a path. Raises `EngineError` if it is not a valid archive."""
    files, root = engine.machine.files, f"{engine.layer(container)}{path}".rstrip("/")
    try:
        with tarfile.open(fileobj=io.BytesIO(content)) as archive:
            for member in archive:
                member_path = f"{root}/{member.name}"
                if member.isdir():
                    files.mkdir(member_path, member.mode, f"{member.uid}:{member.gid}")
                elif source := archive.extractfile(member):
                    files.write(member_path, source.read(), member.mode, f"{member.uid}:{member.gid}")
    except tarfile.TarError as error:
        raise EngineError(400, f"Error processing tar file: {error}") from error


def pack(engine: Engine, container: DockerContainer, path: str) -> tuple[bytes, str]:
    """Pack a path into an archive; returns it and the value of the stat header. Raises `EngineError` 404."""
    files, host_path = engine.machine.files, f"{engine.layer(container)}{path}".rstrip("/")
    entry = files.entry(host_path)
    if entry is None:
        raise EngineError(404, f"Could not find the file {path} in container {container.name}")
    name, buffer = path.rstrip("/").rpartition("/")[2], io.BytesIO()
    with tarfile.open(fileobj=buffer, mode="w") as archive:
        for entry_path, child in files.tree(host_path):
            _add(
                archive, f"{name}{entry_path.removeprefix(host_path)}".lstrip("/"), child, files.read(entry_path) or b""
            )
    return buffer.getvalue(), _stat(name, entry)


def read_text(engine: Engine, container: DockerContainer, path: str) -> str | None:
    """A file's text, None if it does not exist. Files from images are not found."""
    raw = engine.machine.files.read(f"{engine.layer(container)}{path}")
    return None if raw is None else raw.decode(errors="replace")


def _add(archive: tarfile.TarFile, name: str, entry: Entry, data: bytes) -> None:
    member = tarfile.TarInfo(name)
    member.mode, member.mtime = entry.mode, int(entry.modified)
    if entry.kind == "d":
        member.type = tarfile.DIRTYPE
        archive.addfile(member)
    else:
        member.size = len(data)
        archive.addfile(member, io.BytesIO(data))


def _stat(name: str, entry: Entry) -> str:
    mode = entry.mode | (_DIRECTORY if entry.kind == "d" else 0)
    stat = {"name": name, "size": entry.size, "mode": mode, "linkTarget": entry.target}
    return base64.b64encode(json.dumps(stat).encode()).decode()
