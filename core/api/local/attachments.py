"""Reads the files that a document names, on the computer of the front end."""

from __future__ import annotations

import asyncio
import errno
import os
import shutil
import tempfile
import zlib
from collections.abc import Collection, Iterator
from functools import partial
from pathlib import Path

from core.agent.common.quantities import size_text
from core.api.local.images.builders import Output
from core.api.local.images.reading import UNBUILT, read_image
from core.model.attachments.paths import Attachment, NamedPath, named_paths
from core.model.document import DocumentError, parse
from core.store.home import expand_path
from core.support.errors import Refusal, Trouble
from core.support.programs import run
from core.support.tar import tarfile

MAX_BYTES = 32_000_000
MAX_ENTRIES = 10_000
"""The limits for one path of a document: the size of its files, and the number of its files and folders."""

_SUFFIXES = (".yaml", ".yml", ".json")
"""What `kubectl apply -f` takes from a folder (k8s.io/cli-runtime, pkg/resource/builder.go, `FileExtensions`)."""

_KUSTOMIZATIONS = ("kustomization.yaml", "kustomization.yml", "Kustomization")
"""Source: sigs.k8s.io/kustomize, api/konfig/general.go."""

_WILDCARDS = frozenset("*?[{")
_CHART = "Chart.yaml"
_NEEDS_HELM = "`helmCharts` with `helm` installed, and for Helm 4 a recent `kustomize` or `kubectl`; or a HelmRelease"
_BUILD_SECONDS = 300.0

_Files = tuple[tuple[str, bytes], ...]


async def read_attachments(
    text: str, file: Path | None, skip: Collection[str] = (), *, build: Output | None = lambda line: None
) -> dict[str, Attachment]:
    """What to send with a document: all its paths that have no digest and are not in `skip`.

    Without a `file`, paths begin in the working directory. The backend reports the mistakes of a document, and the
    paths that could not be read. `build` gets the output of own images' builds; with None, a stand-in takes the place
    of each image, which is good only for a check of the document.
    """
    try:
        declared = await asyncio.to_thread(parse, text)
    except DocumentError:
        return {}
    unread: dict[str, NamedPath] = {}
    for named in named_paths(declared):
        if named.path not in declared.attachments and named.path not in skip:
            unread.setdefault(named.path, named)
    return {path: await _attachment(named, file, build) for path, named in unread.items()}


def unread_paths(text: str, file: Path | None) -> list[str]:
    """The paths of a valid document that exist here, but whose digests select stored content instead."""
    declared = parse(text) if "attachments" in text else None
    pinned = [named for named in named_paths(declared) if named.path in declared.attachments] if declared else []
    return list(dict.fromkeys(named.path for named in pinned if named.source or _resolved(named.path, file).exists()))


async def read_manifest_files(path: str) -> Attachment:
    """The files of one path, as for the `files` of a KubernetesManifest; it begins in the working directory."""
    return await _attachment(NamedPath((), path, "manifests"), None, None)


def _resolved(path: str, file: Path | None) -> Path:
    return expand_path(path if file is None or path.startswith("~") else str(file.absolute().parent / path))


async def _attachment(named: NamedPath, file: Path | None, build: Output | None) -> Attachment:
    try:
        if named.source:
            resolve = partial(_resolved, file=file)
            return await read_image(named.source, resolve, build, named.platform) if build else UNBUILT
        reader = _Reader(_resolved(named.path, file), file)
        read = {"manifests": reader.manifests, "chart": reader.chart}.get(named.role, reader.file)
        return Attachment(tuple((_as_text(name), content) for name, content in await read()))
    except Trouble as trouble:
        return Attachment(trouble=_as_text(trouble.what), fix=trouble.fix)
    except OSError as error:
        if isinstance(error, FileNotFoundError) and not _WILDCARDS.isdisjoint(named.path):
            fix = "the path of one file, or of a folder for all manifests in it"
            return Attachment(trouble="which does not exist: patterns are not expanded", fix=fix)
        fix = "the path of a file or folder that you can read, relative to the document"
        return Attachment(trouble=_as_text(f"and {error.filename} cannot be read: {error.strerror}"), fix=fix)


def _as_text(name: str) -> str:
    """A file name with undecodable bytes escaped, because only text can be sent to a server."""
    return os.fsencode(name).decode(errors="backslashreplace")


class _Reader:
    """Reads the files at one path within the limits; a `Trouble` has the two halves of the document's problem."""

    def __init__(self, root: Path, document: Path | None) -> None:
        self._root = root
        self._seen = {document.resolve()} if document else set[Path]()
        self._size = 0

    async def manifests(self) -> _Files:
        """A file, or those in a folder and its subfolders; for a kustomization, its output."""
        if self._root.name in _KUSTOMIZATIONS and self._root.is_file():
            return (("", self._counted(await _build(self._root.parent))),)
        sources = await asyncio.to_thread(list, self._sources(self._root)) if self._root.is_dir() else [self._root]
        return tuple([await self._manifest(source) for source in sources])

    async def file(self) -> _Files:
        if self._root.is_dir():
            raise Refusal("which is a folder", fix="a file")
        return (("", await asyncio.to_thread(self._content, self._root)),)

    async def chart(self) -> _Files:
        """The files of a chart's archive; Helm makes one of a folder, and so follows its .helmignore."""
        if self._root.is_file():
            return await asyncio.to_thread(self._unpacked, self._root)
        if not (self._root / _CHART).is_file():
            fix = "the path of a chart's folder or archive, or a chart's name with `repository` and `version`"
            raise Refusal(f"and there is no {self._root / _CHART}", fix=fix)
        if not shutil.which("helm"):
            raise Refusal("which is a chart's folder", fix="one on a computer with `helm`")
        with tempfile.TemporaryDirectory() as folder:
            allowed = "a chart that `helm package` accepts; `helm dependency build` fetches its dependencies"
            await _output(("helm", "package", "--destination", folder), self._root, allowed)
            return await asyncio.to_thread(self._unpacked, next(Path(folder).iterdir()))

    def _unpacked(self, archive: Path) -> _Files:
        try:
            with tarfile.open(archive, "r:gz") as opened:
                files = dict(self._members(opened))
        except (tarfile.TarError, EOFError, zlib.error):
            files = {}
        if _CHART not in files:
            raise Refusal("which is not a chart's archive", fix="a chart's folder, or what `helm package` writes")
        return tuple(files.items())

    def _members(self, archive: tarfile.TarFile) -> Iterator[tuple[str, bytes]]:
        """Like Helm, leave out the folder that has all of them."""
        for count, member in enumerate(archive, 1):
            _limit_entries(count)
            if member.isfile() and (content := archive.extractfile(member)):
                yield member.name.partition("/")[2], self._counted(content.read(MAX_BYTES + 1))

    async def _manifest(self, source: Path) -> tuple[str, bytes]:
        name = "" if source == self._root else source.relative_to(self._root).as_posix()
        if source.is_dir():
            return f"{name}/(output of kustomize)".lstrip("/"), self._counted(await _build(source))
        return name, await asyncio.to_thread(self._content, source)

    def _sources(self, folder: Path) -> Iterator[Path]:
        """The manifest files and the folders of kustomizations, in the order of their names."""
        if any((folder / name).is_file() for name in _KUSTOMIZATIONS):
            yield folder
            return
        if (folder / _CHART).is_file():
            raise Refusal(f"and {folder} is a Helm chart", fix="manifests; a chart belongs in a HelmRelease")
        for entry in self._entries(folder):
            if entry.is_dir():
                yield from self._sources(entry)
            elif entry.suffix in _SUFFIXES:
                yield entry

    def _entries(self, folder: Path) -> Iterator[Path]:
        """What is in a folder, except for hidden entries and those that a link has led to before."""
        self._seen.add(folder.resolve())
        for entry in sorted(folder.iterdir()):
            if not entry.name.startswith(".") and (target := _target(entry)) not in self._seen:
                self._seen.add(target)
                _limit_entries(len(self._seen))
                yield entry

    def _content(self, file: Path) -> bytes:
        if file.exists() and not file.is_file():
            raise Refusal(f"and {file} is a pipe, a socket or a device", fix="files and folders")
        with file.open("rb") as opened:
            return self._counted(opened.read(MAX_BYTES + 1))

    def _counted(self, content: bytes) -> bytes:
        self._size += len(content)
        if self._size > MAX_BYTES:
            raise Refusal(f"which has more than {size_text(MAX_BYTES)}", fix=f"at most {size_text(MAX_BYTES)}")
        return content


def _target(entry: Path) -> Path:
    """The path with its symbolic links resolved; a link loop raises `OSError`.

    `Path.resolve` does not raise that error for a loop before Python 3.13.
    """
    try:
        return Path(os.path.realpath(entry, strict=True))
    except OSError as error:
        if error.errno == errno.ELOOP:
            raise
        return entry


def _limit_entries(count: int) -> None:
    if count > MAX_ENTRIES:
        raise Refusal(f"which has more than {MAX_ENTRIES} files and folders", fix=f"at most {MAX_ENTRIES}")


async def _build(folder: Path) -> bytes:
    """The output of a kustomization; `kubectl` has kustomize built in, but often an older one."""
    command = next(
        (words for words in (("kustomize", "build"), ("kubectl", "kustomize")) if shutil.which(words[0])), ()
    )
    if not command:
        raise Refusal(f"and {folder} is a kustomization", fix="one on a computer with `kubectl` or `kustomize`")
    # The flag only matters to a kustomization with `helmCharts`.
    words = (*command, "--enable-helm")
    return await _output(words, folder, f"a kustomization that `{' '.join(words)}` builds")


async def _output(command: tuple[str, ...], folder: Path, allowed: str) -> bytes:
    try:
        completed = await run(*command, str(folder), check=False, timeout=_BUILD_SECONDS)
    except Trouble as trouble:
        raise Refusal(f"and {trouble.what}", fix=allowed) from None
    if completed.status:
        reason = " ".join(completed.stderr.split())[-600:].removeprefix("error: ").removeprefix("Error: ")
        raise Refusal(
            f"and {folder} cannot be built: {reason}", fix=_NEEDS_HELM if "helm version" in reason else allowed
        )
    return completed.stdout.encode()
