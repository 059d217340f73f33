"""Reads the objects of manifest files, and finds their mistakes with file and line."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field

from core.model.base import Path
from core.model.checks.host_paths import forbidden_paths, mounted_by_objects
from core.model.checks.manifests import object_contradictions
from core.model.parsing.encoding import EncodingError, decode_stored
from core.model.parsing.published_yaml import read_published
from core.model.parsing.validation import problem_at, to_problem
from core.model.parsing.yaml_reader import Tree, UnreadableYaml
from core.model.parsing.yaml_scalars import object_scalar
from core.model.problem import Problem
from core.model.schema.manifest import Object, objects_in


@dataclass(frozen=True, slots=True)
class Located:
    """A valid object, and the place to which messages about it point."""

    manifest: Object
    file: str
    line: int
    field: str = "metadata.name"


@dataclass(slots=True)
class ManifestFile:
    """The valid objects of a file, and its mistakes."""

    objects: list[Located] = field(default_factory=list)
    problems: list[Problem] = field(default_factory=list)


def read_manifest_file(file: str, data: bytes, host_paths: Sequence[str]) -> ManifestFile:
    """Read a file whose objects may mount the directories `host_paths`."""
    result = ManifestFile()
    try:
        for tree in read_published(decode_stored(data), object_scalar, _is_checked):
            result.problems += (to_problem(mistake, file) for mistake in tree.mistakes)
            for item in _checked_objects(file, tree, host_paths):
                result.objects.append(item) if isinstance(item, Located) else result.problems.append(item)
    except EncodingError as error:
        result.problems.append(Problem(file, error.line, "document", error.found, "the encoding UTF-8"))
    except UnreadableYaml as error:
        result.problems.append(to_problem(error.mistake, file))
    return result


def _is_checked(path: Path) -> bool:
    """Whether a mistake can point to this path, so that its position in the file must be kept.

    That holds for an object, a field of it or of its metadata, and a host path.
    """
    while path[:1] == ("items",):
        path = path[2:]
    return len(path) < 2 or (path[0] == "metadata" and len(path) < 4) or "hostPath" in path


def _checked_objects(file: str, tree: Tree, host_paths: Sequence[str]) -> Iterator[Located | Problem]:
    for path, manifest in objects_in(tree.data):
        mistakes = [
            *object_contradictions(manifest, path),
            *forbidden_paths(mounted_by_objects(manifest, path), host_paths),
        ]
        yield from (problem_at(tree, file, mistake.path, mistake.found, mistake.allowed) for mistake in mistakes)
        if not mistakes:
            yield Located(manifest, file, tree.line((*path, "metadata", "name")))
