"""Extracts an artifact and computes the checksum of each member."""

from __future__ import annotations

import bz2
import shutil
from pathlib import Path, PurePosixPath

from core.machines.artifacts.checks import check_architecture, file_digest
from core.machines.artifacts.index import MEMBERS, Member
from core.machines.artifacts.table import Release
from core.support.errors import Trouble
from core.support.scratch import scratch_directory
from core.support.tar import tarfile

_ARCHIVES = (".tar.gz", ".tgz", ".tar.xz", ".tar", ".bz2")


def unpack(cache: Path, release: Release, artifact: Path, sha256: str) -> dict[str, Member]:
    """Return the members of an artifact by name; an archive is extracted next to its final path in the cache.

    Raises:
        Trouble: it is not a valid archive, or a member would be written outside the target directory.
        Refusal: it contains a program for another architecture.
    """
    if not release.file.endswith(_ARCHIVES):
        check_architecture(artifact, release.arch, str(release))
        return {release.file: Member(release.path, artifact.stat().st_size, sha256)}
    target = cache / f"{release.path}{MEMBERS}"
    with scratch_directory(target.parent) as temporary:
        (_decompress if release.file.endswith(".bz2") else _extract)(artifact, temporary, release)
        members = _list_members(temporary, release)
        temporary.chmod(0o755)
        shutil.rmtree(target, ignore_errors=True)
        temporary.rename(target)
    return members


def _decompress(artifact: Path, folder: Path, release: Release) -> None:
    """A single program. It is unpacked here, since machines may lack bzip2."""
    program = folder / release.file.removesuffix(".bz2")
    try:
        with bz2.open(artifact) as packed, program.open("wb") as unpacked:
            shutil.copyfileobj(packed, unpacked)
    except (EOFError, OSError) as error:
        if getattr(error, "errno", None):
            raise
        raise Trouble(f"{release} cannot be unpacked: {error}", where=str(artifact)) from error
    program.chmod(0o755)


def _extract(artifact: Path, folder: Path, release: Release) -> None:
    try:
        with tarfile.open(artifact) as archive:
            archive.extractall(folder, filter="data")
    except tarfile.TarError as error:
        raise Trouble(f"{release} cannot be unpacked: {error}", where=str(artifact)) from error


def _list_members(folder: Path, release: Release) -> dict[str, Member]:
    members = {}
    for path in sorted(path for path in folder.rglob("*") if path.is_file() and not path.is_symlink()):
        relative_path = path.relative_to(folder).as_posix()
        check_architecture(path, release.arch, f"{relative_path} of {release}")
        name = PurePosixPath(*PurePosixPath(relative_path).parts[release.source.strip :]).as_posix()
        cache_path = f"{release.path}{MEMBERS}/{relative_path}"
        members[name] = Member(cache_path, path.stat().st_size, file_digest(path))
    return members
