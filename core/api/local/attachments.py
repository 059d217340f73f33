"""Reads the files that a document names, on the computer of the front end."""

from __future__ import annotations

import asyncio
import shutil
from collections.abc import Collection, Iterator
from pathlib import Path

from core.model.attachments.paths import Attachment, NamedPath, named_paths
from core.model.document import DocumentError, parse
from core.store.home import expand_path
from core.support.errors import Refusal, Trouble
from core.support.programs import run

MAX_BYTES = 32_000_000
MAX_ENTRIES = 10_000
"""The limits for one path of a document: the size of its files, and the number of its files and folders."""

_SUFFIXES = (".yaml", ".yml", ".json")
"""What `kubectl apply -f` takes from a folder (k8s.io/cli-runtime, pkg/resource/builder.go, `FileExtensions`)."""

_KUSTOMIZATIONS = ("kustomization.yaml", "kustomization.yml", "Kustomization")
"""Source: sigs.k8s.io/kustomize, api/konfig/general.go."""

_CHART = "Chart.yaml"
_BUILD_SECONDS = 300.0


async def read_attachments(text: str, file: Path | None, skip: Collection[str] = ()) -> dict[str, Attachment]:
    """What to send with a document: all its paths that have no digest and are not in `skip`.

    Without a `file`, paths begin in the working directory. The backend reports the mistakes of a document, and the
    paths that could not be read.
    """
    try:
        declared = await asyncio.to_thread(parse, text)
    except DocumentError:
        return {}
    unread = {named.path: named for named in named_paths(declared) if named.path not in declared.attachments}
    return {path: await _attachment(named, file) for path, named in unread.items() if path not in skip}


def unread_paths(text: str, file: Path | None) -> list[str]:
    """The paths of a valid document that exist here, but whose digests select stored content instead."""
    digests = parse(text).attachments if "attachments" in text else {}
    return [path for path in digests if _resolved(path, file).exists()]


def _resolved(path: str, file: Path | None) -> Path:
    return expand_path(path if file is None or path.startswith("~") else str(file.absolute().parent / path))


async def _attachment(named: NamedPath, file: Path | None) -> Attachment:
    try:
        return Attachment(await _Reader(_resolved(named.path, file), file).manifests())
    except Trouble as trouble:
        return Attachment(trouble=trouble.what, fix=trouble.fix)
    except OSError as error:
        fix = "the path of a file or folder that you can read, relative to the document"
        return Attachment(trouble=f"and {error.filename} cannot be read: {error.strerror}", fix=fix)


class _Reader:
    """Reads the files at one path within the limits; a `Trouble` has the two halves of the document's problem."""

    def __init__(self, root: Path, document: Path | None) -> None:
        self._root = root
        self._seen = {document.resolve()} if document else set[Path]()
        self._size = 0

    async def manifests(self) -> tuple[tuple[str, bytes], ...]:
        """A file, or those in a folder and its subfolders; for a kustomization, its output."""
        if self._root.name in _KUSTOMIZATIONS and self._root.is_file():
            return (("", self._counted(await _build(self._root.parent))),)
        sources = await asyncio.to_thread(list, self._sources(self._root)) if self._root.is_dir() else [self._root]
        return tuple([await self._manifest(source) for source in sources])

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
            raise Refusal(f"and {folder} is a Helm chart", fix="manifests, such as the output of `helm template`")
        for entry in self._entries(folder):
            if entry.is_dir():
                yield from self._sources(entry)
            elif entry.suffix in _SUFFIXES:
                yield entry

    def _entries(self, folder: Path) -> Iterator[Path]:
        """What is in a folder, except for hidden entries and those that a link has led to before."""
        self._seen.add(folder.resolve())
        for entry in sorted(folder.iterdir()):
            if not entry.name.startswith(".") and (target := entry.resolve()) not in self._seen:
                self._seen.add(target)
                if len(self._seen) > MAX_ENTRIES:
                    raise Refusal(f"which has more than {MAX_ENTRIES} files and folders", fix=f"at most {MAX_ENTRIES}")
                yield entry

    def _content(self, file: Path) -> bytes:
        if file.exists() and not file.is_file():
            raise Refusal(f"and {file} is a pipe, a socket or a device", fix="files and folders")
        with file.open("rb") as opened:
            return self._counted(opened.read(MAX_BYTES + 1))

    def _counted(self, content: bytes) -> bytes:
        self._size += len(content)
        if self._size > MAX_BYTES:
            raise Refusal(f"which has more than {MAX_BYTES // 10**6} MB", fix=f"at most {MAX_BYTES // 10**6} MB")
        return content


async def _build(folder: Path) -> bytes:
    """The output of a kustomization; `kubectl` has kustomize built in, but often an older one."""
    command = next(
        (words for words in (("kustomize", "build"), ("kubectl", "kustomize")) if shutil.which(words[0])), ()
    )
    if not command:
        raise Refusal(f"and {folder} is a kustomization", fix="one on a computer with `kubectl` or `kustomize`")
    allowed = f"a kustomization that `{' '.join(command)}` builds"
    try:
        completed = await run(*command, str(folder), check=False, timeout=_BUILD_SECONDS)
    except Trouble as trouble:
        raise Refusal(f"and {trouble.what}", fix=allowed) from None
    if completed.status:
        reason = " ".join(completed.stderr.split())[-600:].removeprefix("error: ").removeprefix("Error: ")
        raise Refusal(f"and {folder} cannot be built: {reason}", fix=allowed)
    return completed.stdout.encode()
