"""Looks up artifacts by name and provides their verified files from the operator's cache."""

from __future__ import annotations

import asyncio
from collections import defaultdict
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

from core.machines.artifacts.archive import unpack
from core.machines.artifacts.checks import file_digest, find_checksum
from core.machines.artifacts.download import Downloads
from core.machines.artifacts.index import Entry, Member, read_entry, write_entry
from core.machines.artifacts.table import Release, VersionTable, version_table
from core.machines.bundle.archive import Bundle, program_member
from core.machines.state import Binary
from core.support.errors import Refusal, Transient, Trouble
from core.support.file_lock import lock_file

MIRROR_VARIABLE = "GONDOLIER_MIRROR"


@dataclass(frozen=True, slots=True)
class Program:
    """A file of an artifact to be installed on a machine.

    `path` is its path on the machine, `local` its path on this computer, and `cache_path` its path relative to the
    cache, which a machine may have mounted.
    """

    path: str
    local: Path
    cache_path: str
    size: int
    sha256: str


def mirror_urls(environment: Mapping[str, str], configured: Sequence[str] = ()) -> list[str]:
    """The mirrors to try: those in GONDOLIER_MIRROR (separated by spaces), then the configured ones."""
    return [*environment.get(MIRROR_VARIABLE, "").split(), *configured]


class Artifacts:
    """Downloads, verifies and caches artifacts.

    `mirrors` are base URLs (file, http, https) that store releases by original host name. They are tried in order,
    then the publisher; with a `bundle`, it is the only source. An artifact that cannot be verified is never used.
    """

    def __init__(
        self,
        cache: Path,
        mirrors: Sequence[str] = (),
        versions: VersionTable | None = None,
        bundle: Bundle | None = None,
    ) -> None:
        self.bundle = bundle
        self.cache = cache
        self.table = versions or version_table()
        self._mirrors = [mirror.rstrip("/") for mirror in mirrors]
        self._downloads = Downloads()
        self._locks: defaultdict[str, asyncio.Lock] = defaultdict(asyncio.Lock)
        self._entries: dict[str, Entry] = {}

    def versions(self, version: str) -> Mapping[str, str]:
        """Component versions for a Kubernetes version. Raises `Refusal` if its minor version is not supported."""
        return self.table.versions(version)

    def cached_programs(self, binary: Binary, arch: str) -> tuple[Program, ...] | None:
        """The files of a binary for this architecture, or None if its artifact is not cached. Downloads nothing.

        Raises:
            Refusal: the artifact is unknown, or not published for the architecture.
            Trouble: the artifact does not contain the binary's member.
        """
        if not arch:
            return None
        release = self.table.release(binary.artifact, binary.version, arch)
        entry = self._entry(release)
        return None if entry is None else self._programs(binary, release, entry)

    async def programs(self, binary: Binary, arch: str) -> tuple[Program, ...]:
        """The files of a binary, downloaded if necessary. Raises the errors of `cached_programs` and `fetch`."""
        release = self.table.release(binary.artifact, binary.version, arch)
        return self._programs(binary, release, await self._obtain(release))

    async def fetch(self, name: str, version: str, arch: str) -> Path:
        """Download an artifact if necessary and return its verified file in the cache.

        Raises:
            Refusal: the artifact is unknown, cannot be verified, or is for another architecture.
            Transient: no source responds.
            Trouble: the cache is not writable.
        """
        release = self.table.release(name, version, arch)
        await self._obtain(release)
        return self.cache / release.path

    async def close(self) -> None:
        """Close connections to mirrors."""
        await self._downloads.close()

    def _entry(self, release: Release) -> Entry | None:
        entry = self._entries.get(release.path) or read_entry(self.cache, release.path)
        if entry is not None:
            self._entries[release.path] = entry
        return entry

    def _programs(self, binary: Binary, release: Release, entry: Entry) -> tuple[Program, ...]:
        return tuple(
            Program(path, self.cache / member.place, member.place, member.size, member.sha256)
            for path, member in _select_members(binary, release, entry.members)
        )

    async def _obtain(self, release: Release) -> Entry:
        # The first lock prevents parallel downloads in this process, the second one between processes.
        async with self._locks[release.path]:
            if entry := self._entry(release):
                return entry
            try:
                self._folder(release).mkdir(parents=True, exist_ok=True)
                async with lock_file(self.cache / f"{release.path}.lock", mode=0o644):
                    return self._entry(release) or await self._download(release)
            except OSError as error:
                what = f"cannot store {release} in the cache {self.cache}: {error.strerror or error}"
                raise Trouble(
                    what, where="this machine", fix="free up disk space, or use another cache directory"
                ) from error

    async def _download(self, release: Release) -> Entry:
        if self.bundle is not None:
            return await self._extract(self.bundle, release)
        failures: list[Trouble] = []
        for url in (*(f"{mirror}/{release.path}" for mirror in self._mirrors), release.url):
            try:
                return await self._download_from(url, release)
            except Trouble as trouble:
                failures.append(trouble)
        raise _download_error(release, failures)

    async def _download_from(self, url: str, release: Release) -> Entry:
        expected = release.pin or await self._published_checksum(url, release)
        part = self.cache / f"{release.path}.part"
        await self._download_part(url, part, release, expected)
        return await self._add_to_cache(part, release, url)

    async def _extract(self, bundle: Bundle, release: Release) -> Entry:
        member, part = program_member(release.path), self.cache / f"{release.path}.part"
        if release.pin not in ("", bundle.digest(member)):
            raise Refusal(f"{release} in the bundle does not match its pin", where=str(bundle.path))
        await asyncio.to_thread(bundle.extract, member, part)
        return await self._add_to_cache(part, release, str(bundle.path))

    async def _add_to_cache(self, part: Path, release: Release, url: str) -> Entry:
        """Move a verified file into the cache."""
        members = await asyncio.to_thread(unpack, self.cache, release, part)
        digest = await asyncio.to_thread(file_digest, part)
        entry = Entry(digest, part.stat().st_size, url, members)
        part.replace(self.cache / release.path)
        await asyncio.to_thread(write_entry, self.cache, release.path, entry)
        return entry

    async def _published_checksum(self, url: str, release: Release) -> str:
        """Download the checksum published next to a file."""
        if not release.sums:
            what = f"{url} cannot be verified: its publisher provides no checksum"
            raise Refusal(
                what, fix=f"pin its sha256 for {release.name} {release.version} {release.arch} in the settings"
            )
        sums = f"{url.rpartition('/')[0]}/{release.sums}"
        checksum = find_checksum(await self._downloads.text(sums), release.file)
        if checksum is None:
            raise Refusal(f"{sums} does not list a checksum for {release.file}")
        return checksum

    async def _download_part(self, url: str, part: Path, release: Release, expected: str) -> None:
        resumed = await self._downloads.file(url, part)
        kind = "sha256" if release.pin else release.source.digest
        if resumed and await asyncio.to_thread(file_digest, part, kind) != expected:
            # The partial download may have come from another source.
            part.unlink()
            await self._downloads.file(url, part)
        actual = await asyncio.to_thread(file_digest, part, kind)
        if actual != expected:
            part.unlink()
            raise Refusal(f"{url}: {kind} mismatch: expected {expected}, found {actual}")

    def _folder(self, release: Release) -> Path:
        return (self.cache / release.path).parent


def _select_members(binary: Binary, release: Release, members: Mapping[str, Member]) -> list[tuple[str, Member]]:
    """The members that belong to a binary, with their paths on the machine."""
    pattern = binary.member
    if pattern.endswith("/"):
        base = binary.path.rstrip("/")
        selected = [
            (f"{base}/{name[len(pattern) :]}", member) for name, member in members.items() if name.startswith(pattern)
        ]
    else:
        is_single_program = len(members) == 1 and not pattern
        selected = [(binary.path, member) for name, member in members.items() if is_single_program or name == pattern]
    if not selected:
        raise Trouble(
            f"{release} does not contain {pattern or 'a single program'}",
            fix=f"it contains {', '.join(sorted(members))}",
        )
    return selected


def _download_error(release: Release, failures: Sequence[Trouble]) -> Trouble:
    what = f"cannot download {release}: {'; '.join(failure.what for failure in failures)}"
    fix = next((failure.fix for failure in failures if failure.fix), "set GONDOLIER_MIRROR to a mirror that has it")
    if any(isinstance(failure, Refusal) for failure in failures):
        return Refusal(what, fix=fix)
    kind = Transient if any(isinstance(failure, Transient) for failure in failures) else Trouble
    return kind(what, fix=fix)
