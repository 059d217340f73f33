"""Looks up artifacts by name and provides their verified files from the operator's cache."""

from __future__ import annotations

import asyncio
from collections import defaultdict
from collections.abc import Awaitable, Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import TypeVar

from core.machines.artifacts.archive import unpack
from core.machines.artifacts.checks import HEADER_BYTES, check_header, file_digest, find_checksum
from core.machines.artifacts.download import Downloads
from core.machines.artifacts.image import extract_program, layers
from core.machines.artifacts.index import Entry, Member, read_entry, write_entry
from core.machines.artifacts.table import Release, VersionTable, version_table
from core.machines.bundle.archive import Bundle, program_member
from core.machines.state import Binary
from core.support.deadlines import folder_size, turn_at, watching
from core.support.errors import Refusal, Transient, Trouble
from core.support.file_lock import lock_file

MIRROR_VARIABLE = "GONDOLIER_MIRROR"

_GITHUB_API = "https://api.github.com/"
"""GitHub's API, which answers 403 or 429 after 60 anonymous calls in an hour.

Source: docs.github.com, "Rate limits for the REST API".
"""

_OTHER_SOURCES = "check this computer's connection or HTTPS_PROXY, or set GONDOLIER_MIRROR to a mirror that has it"

_T = TypeVar("_T")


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
        self._available: set[str] = set()

    def versions(self, version: str) -> Mapping[str, str]:
        """Component versions for a Kubernetes version. Raises `Refusal` if its minor version is not supported."""
        return self.table.versions(version)

    def release(self, name: str, version: str, arch: str) -> Release:
        """The table's release, in the form in which the bundle has it. Raises the errors of `VersionTable.release`."""
        release = self.table.release(name, version, arch)
        if self.bundle and release.source.bare and program_member(release.bare.path) in self.bundle.index.members:
            return release.bare
        return release

    def cached_programs(self, binary: Binary, arch: str) -> tuple[Program, ...] | None:
        """The files of a binary for this architecture, or None if its artifact is not cached. Downloads nothing.

        Raises:
            Refusal: the artifact is unknown, or not published for the architecture.
            Trouble: the artifact does not contain the binary's member.
        """
        if not arch:
            return None
        release = self.release(binary.artifact, binary.version, arch)
        entry = self._entry(release)
        return None if entry is None else self._programs(binary, release, entry)

    async def programs(self, binary: Binary, arch: str) -> tuple[Program, ...]:
        """The files of a binary, downloaded if necessary. Raises the errors of `cached_programs` and `fetch`."""
        release = self.release(binary.artifact, binary.version, arch)
        return self._programs(binary, release, await self._obtain(release))

    async def fetch(self, name: str, version: str, arch: str) -> Path:
        """Download an artifact if necessary and return its verified file in the cache.

        Raises:
            Refusal: the artifact is unknown, cannot be verified, or is for another architecture.
            Transient: no source responds.
            Trouble: the cache is not writable.
        """
        release = self.release(name, version, arch)
        await self._obtain(release)
        return self.cache / release.path

    async def require(self, wanted: Iterable[tuple[str, str, str]]) -> None:
        """Check that artifacts, each a name, version and architecture, are cached or can be downloaded and verified.

        Only checksums, manifests and the first bytes of files are read, and nothing for what is cached.

        Raises:
            Refusal: no source has one of them with its checksum, or none answers.
        """
        releases = {release.path: release for release in (self.release(*artifact) for artifact in wanted)}
        unknown = [
            release for path, release in releases.items() if path not in self._available and not self._entry(release)
        ]
        troubles = await asyncio.gather(*map(self._unavailable, unknown))
        if missing := [(release, trouble) for release, trouble in zip(unknown, troubles, strict=True) if trouble]:
            (_, first), others = missing[0], ", ".join(str(release) for release, _ in missing[1:])
            raise Refusal(f"{first.what}; nor {others}" if others else first.what, fix=first.fix)

    async def close(self) -> None:
        """Close connections to mirrors."""
        await self._downloads.close()

    def _entry(self, release: Release) -> Entry | None:
        entry = self._entries.get(release.path) or read_entry(self.cache, release.path)
        # A pin also counts for a file that was cached before it was written.
        if entry is None or release.pin not in ("", entry.sha256):
            return None
        self._entries[release.path] = entry
        return entry

    def _programs(self, binary: Binary, release: Release, entry: Entry) -> tuple[Program, ...]:
        return tuple(
            Program(path, self.cache / member.place, member.place, member.size, member.sha256)
            for path, member in _select_members(binary, release, entry.members)
        )

    async def _obtain(self, release: Release) -> Entry:
        # The first lock prevents parallel downloads in this process, the second one between processes.
        async with turn_at(self._locks[release.path]):
            if entry := self._entry(release):
                return entry
            try:
                self._folder(release).mkdir(parents=True, exist_ok=True)
                # The folder grows whether this process downloads or another one.
                async with (
                    watching(folder_size(self._folder(release))),
                    lock_file(self.cache / f"{release.path}.lock", mode=0o644),
                ):
                    return self._entry(release) or await self._download(release)
            except OSError as error:
                what = f"cannot store {release} in the cache {self.cache}: {error.strerror or error}"
                raise Trouble(
                    what, where="this machine", fix="free up disk space, or use another cache directory"
                ) from error

    async def _download(self, release: Release) -> Entry:
        if self.bundle is not None:
            return await self._extract(self.bundle, release)
        return await self._from_first_source(release, self._download_from)

    async def _from_first_source(self, release: Release, attempt: Callable[[str, Release], Awaitable[_T]]) -> _T:
        failures: list[Trouble] = []
        for url in (*(f"{mirror}/{release.mirror_path}" for mirror in self._mirrors), release.url):
            try:
                return await attempt(url, release)
            except Trouble as trouble:
                failures.append(trouble)
        raise _download_error(release, failures)

    async def _unavailable(self, release: Release) -> Trouble | None:
        try:
            if self.bundle is None:
                await self._from_first_source(release, self._look_at)
            else:
                self.bundle.digest(program_member(release.path))
        except Trouble as trouble:
            return trouble
        self._available.add(release.path)
        return None

    async def _look_at(self, url: str, release: Release) -> None:
        if release.source.in_image:
            (url, _), *_ = await layers(self._downloads, url, release.arch)
        elif not release.pin:
            await self._published_checksum(url, release)
        check_header(await self._downloads.content(url, limit=HEADER_BYTES), release.arch, url)

    async def _download_from(self, url: str, release: Release) -> Entry:
        part = self.cache / f"{release.path}.part"
        if release.source.in_image:
            await self._take_from_image(url, part, release)
            return await self._add_to_cache(part, release, url)
        checksum = release.pin or await self._published_checksum(url, release)
        await self._download_part(url, part, release, checksum)
        return await self._add_to_cache(part, release, url, checksum if release.source.digest == "sha256" else "")

    async def _take_from_image(self, url: str, part: Path, release: Release) -> None:
        """The topmost layer that has the program counts; those below it are not downloaded."""
        for layer_url, digest in await layers(self._downloads, url, release.arch):
            layer = part.with_name(f"{digest}.part")
            await self._download_part(layer_url, layer, release, digest)
            try:
                if await asyncio.to_thread(extract_program, layer, release, part):
                    return
            finally:
                layer.unlink()
        raise Refusal(f"the image at {url} has no /{release.source.in_image}")

    async def _extract(self, bundle: Bundle, release: Release) -> Entry:
        member, part = program_member(release.path), self.cache / f"{release.path}.part"
        if release.pin not in ("", bundle.digest(member)):
            raise Refusal(f"{release} in the bundle does not match its pin", where=str(bundle.path))
        await asyncio.to_thread(bundle.extract, member, part)
        return await self._add_to_cache(part, release, str(bundle.path))

    async def _add_to_cache(self, part: Path, release: Release, url: str, sha256: str = "") -> Entry:
        """Move a verified file into the cache. Its checksum is computed only if `sha256` is not given."""
        digest = sha256 or await asyncio.to_thread(file_digest, part)
        members = await asyncio.to_thread(unpack, self.cache, release, part, digest)
        entry = Entry(digest, part.stat().st_size, url, members)
        part.replace(self.cache / release.path)
        await asyncio.to_thread(write_entry, self.cache, release.path, entry)
        return entry

    async def _published_checksum(self, url: str, release: Release) -> str:
        """Download the checksum published next to a file."""
        pin = f"pin its sha256 for {release.name} {release.version} {release.arch} in the settings"
        if not release.sums:
            raise Refusal(f"{url} cannot be verified: its publisher provides no checksum", fix=pin)
        sums = release.sums_at(url)
        try:
            checksum = find_checksum((await self._downloads.content(sums)).decode(errors="replace"), release.file)
        except Trouble as trouble:
            if sums.startswith(_GITHUB_API):
                trouble.fix = f"GitHub's API limits calls by address: try again in an hour, or {pin}"
            raise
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
    fix = next((failure.fix for failure in failures if failure.fix), _OTHER_SOURCES)
    if any(isinstance(failure, Refusal) for failure in failures):
        return Refusal(what, fix=fix)
    kind = Transient if any(isinstance(failure, Transient) for failure in failures) else Trouble
    return kind(what, fix=fix)
