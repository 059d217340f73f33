"""Checks what was sent or is stored for the paths of a valid document, and turns it into the content to store."""

from __future__ import annotations

import posixpath
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from functools import cached_property, lru_cache

from core.model.attachments.content import ChartFiles, Content, ContentOf, Image, Objects, Text, Values
from core.model.attachments.images import parse_config
from core.model.attachments.manifest_files import Located, ManifestFile, read_manifest_file
from core.model.attachments.paths import Attachment, Attachments, NamedPath, named_paths
from core.model.attachments.values import read_values_file
from core.model.base import Path, Role, dotted_path
from core.model.checks.host_paths import forbidden_paths, mounted_by_objects
from core.model.checks.manifests import Reference, reference
from core.model.parsing.validation import MAX_ERRORS, omitted_problems, problem_at
from core.model.parsing.yaml_reader import Tree, read
from core.model.problem import DocumentError, Problem
from core.model.schema.container_settings import MAX_FILE_BYTES
from core.model.schema.declaration import Declaration
from core.model.schema.manifest import KubernetesManifest
from core.support.errors import Refusal

_TYPES: dict[Role, type[Content]] = {
    "manifests": Objects,
    "chart": ChartFiles,
    "values": Values,
    "file": Text,
    "image": Image,
}


@dataclass(frozen=True, slots=True)
class Submission:
    """A valid document with its text, the name of its file, and the files that were sent with it."""

    declaration: Declaration
    text: str
    file: str
    attachments: Attachments


def checked_contents(submission: Submission, stored: ContentOf, host_paths: Sequence[str]) -> dict[str, Content]:
    """The content of each path: what is stored under its digest if the document has one, else what was sent.

    Raises:
        DocumentError: with the mistakes of all files.
    """
    check = _Check(submission, stored, tuple(host_paths))
    for named in named_paths(submission.declaration):
        check.add(named)
    problems = sorted({*check.problems, *check.oversized_files(), *(check.repeated_objects() if check.objects else ())})
    if len(problems) > MAX_ERRORS:
        last = problems[MAX_ERRORS]
        problems[MAX_ERRORS:] = [omitted_problems(last.file, last.line, len(problems) - MAX_ERRORS)]
    if problems:
        raise DocumentError(problems)
    return check.contents


class _Check:
    """Collects the contents of a document's paths, their objects, and all mistakes."""

    def __init__(self, submission: Submission, stored: ContentOf, host_paths: tuple[str, ...]) -> None:
        self._submission = submission
        self._stored = stored
        self._host_paths = host_paths
        self._roles: dict[str, Role] = {}
        self.contents: dict[str, Content] = {}
        self.objects: dict[str, list[Located]] = {}
        self.problems: list[Problem] = []

    def add(self, named: NamedPath) -> None:
        attachment = self._submission.attachments.get(named.path)
        if (role := self._roles.setdefault(named.path, named.role)) != named.role:
            self._report(named, f"which is also named as {role}", "a path for one purpose")
        elif digest := self._submission.declaration.attachments.get(named.path):
            self._add_stored(named, self._stored(digest))
        elif attachment is None:
            self._report(named, "whose content was not sent", "a document that is saved with `gondolier apply FILE`")
        elif attachment.trouble:
            self._report(named, attachment.trouble, attachment.fix)
        elif named.role == "chart":
            self.contents[named.path] = ChartFiles(dict(sorted(attachment.files)))
        elif named.role == "values":
            data = dict(attachment.files).get("", b"")
            self.contents[named.path], problems = read_values_file(self._place(named), data)
            self.problems += problems
        elif named.role == "file":
            self._add_text(named, dict(attachment.files).get("", b""))
        elif named.role == "image":
            self._add_image(named, dict(attachment.files).get("", b""))
        else:
            self._add_manifests(named, attachment)

    def _add_image(self, named: NamedPath, config: bytes) -> None:
        try:
            parse_config(config)
        except Refusal as refusal:
            self._report(named, refusal.what, refusal.fix)
        else:
            self.contents[named.path] = Image(config.decode())

    def _add_text(self, named: NamedPath, data: bytes) -> None:
        """The machine gets the same bytes, so line ends stay as they are."""
        text = data.decode(errors="replace")
        if "\0" in text or text.encode() != data:
            self._report(named, "which is not text in UTF-8", "a text file; `secret` copies any file, without a diff")
        self.contents[named.path] = Text(text)

    def _add_stored(self, named: NamedPath, content: Content | None) -> None:
        if not isinstance(content, _TYPES[named.role]):
            allowed = "no digest for this path, so that its files are read"
            actual = "a digest whose content is not stored for this environment"
            self.problems.append(self._problem(("attachments", named.path), actual, allowed))
            return
        self.contents[named.path] = content
        objects = content.objects if isinstance(content, Objects) else ()
        self.objects[named.path] = [self._in_document(named.field, manifest) for manifest in objects]
        for mistake in forbidden_paths(mounted_by_objects(objects), self._host_paths):
            self._report(named, f"which mounts {mistake.found}", mistake.allowed)

    def _add_manifests(self, named: NamedPath, attachment: Attachment) -> None:
        files = _manifest_files(self._place(named), attachment, self._host_paths)
        objects = self.objects[named.path] = [located for file in files for located in file.objects]
        problems = [problem for file in files for problem in file.problems]
        self.problems += problems
        self.contents[named.path] = Objects(tuple(located.manifest for located in objects))
        if not objects and not problems:
            # Accepting the output of a command that failed would delete everything that it declared before.
            self._report(named, "which has no objects", "at least one Kubernetes object")

    def oversized_files(self) -> Iterator[Problem]:
        """Applications whose files are too large with their sources."""
        for field, _, application in self._submission.declaration.applications():
            read = [self.contents.get(file.source) for file in application.described_files.values() if file.source]
            texts = [*application.file_texts.values(), *(each.text for each in read if isinstance(each, Text))]
            if read and (size := sum(len(text.encode()) for text in texts)) > MAX_FILE_BYTES:
                allowed = "at most 1 MiB together; larger files belong into the image"
                yield self._problem((*field, "files"), f"files with {size:,} bytes", allowed)

    def repeated_objects(self) -> Iterator[Problem]:
        """Objects that occur twice in a cluster, except for equal ones in one component."""
        declaration = self._submission.declaration
        first: dict[tuple[str, Reference], tuple[str, Located]] = {}
        for component, located in self._all_objects():
            key = (
                component.cluster,
                reference(component.placed(located.manifest), declaration.provider.namespace_of_pods),
            )
            owner, earlier = first.setdefault(key, (component.name, located))
            if owner != component.name or earlier.manifest != located.manifest:
                actual = f"{key[1][1]} {key[1][3]} again, after {earlier.file}:{earlier.line}"
                yield Problem(located.file, located.line, located.field, actual, "each object of a cluster once")

    def _all_objects(self) -> Iterator[tuple[KubernetesManifest, Located]]:
        for index, component in enumerate(self._submission.declaration.components):
            if isinstance(component, KubernetesManifest):
                yield from ((component, located) for path in component.files for located in self.objects.get(path, ()))
                for path, manifest in component.inline_objects(("components", index)):
                    yield component, self._in_document((*path, "metadata", "name"), manifest)

    def _place(self, named: NamedPath) -> str:
        """A path as the user would write it where the document's file has its name."""
        folder = "" if named.path.startswith("~") else posixpath.dirname(self._submission.file)
        return posixpath.normpath(posixpath.join(folder, named.path))

    def _in_document(self, field: Path, manifest: dict[str, object]) -> Located:
        return Located(manifest, self._submission.file, self._tree.line(field), dotted_path(field))

    def _report(self, named: NamedPath, actual: str, allowed: str) -> None:
        written = getattr(named.source, "context", named.source) or named.path
        self.problems.append(self._problem(named.field, f'"{written}", {actual}', allowed))

    def _problem(self, field: Path, actual: str, allowed: str) -> Problem:
        return problem_at(self._tree, self._submission.file, field, actual, allowed)

    @cached_property
    def _tree(self) -> Tree:
        return read(self._submission.text)


@lru_cache(maxsize=8)
def _manifest_files(place: str, attachment: Attachment, host_paths: tuple[str, ...]) -> list[ManifestFile]:
    """Cached, because a form checks its document after each change."""
    return [
        read_manifest_file(posixpath.normpath(posixpath.join(place, name)), data, host_paths)
        for name, data in attachment.files
    ]
