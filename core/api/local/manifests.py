"""Reads the manifests that a user applies directly, on the computer of the front end."""

from __future__ import annotations

import asyncio
from collections.abc import Iterator, Sequence

from core.api.local.attachments import read_manifest_files
from core.model.checks.manifests import object_contradictions
from core.model.parsing.encoding import EncodingError, decode_text
from core.model.parsing.published_yaml import read_published
from core.model.parsing.validation import problem_at, to_problem
from core.model.parsing.yaml_reader import Tree, UnreadableYaml
from core.model.parsing.yaml_scalars import object_scalar
from core.model.problem import Problem
from core.model.schema.manifest import Object, objects_in
from core.support.errors import Refusal

MOST = 1000
"""The number of objects that are applied at once."""

_LEFT_TO_SERVER = frozenset({"labels", "annotations"})
"""A document reserves some labels, which a cluster does not."""

_NAMED = 3


async def read_manifests(path: str) -> tuple[Object, ...]:
    """The objects of a file, of the files in a folder and its subfolders, or of a kustomization.

    Raises:
        Refusal: they cannot be read, or have mistakes.
    """
    attachment = await read_manifest_files(path)
    if attachment.trouble:
        raise Refusal(f"found {path}, {attachment.trouble}; allowed: {attachment.fix}".removesuffix(_OF_DOCUMENT))
    files = [(f"{path.rstrip('/')}/{name}" if name else path, content) for name, content in attachment.files]
    return await asyncio.to_thread(parse_manifests, files)


_OF_DOCUMENT = ", relative to the document"


def parse_manifests(files: Sequence[tuple[str, bytes]]) -> tuple[Object, ...]:
    """The objects of these files, by their names; a text from the editor has none.

    Raises:
        Refusal: there are none, too many, or mistakes.
    """
    parsed = [each for name, content in files for each in _read(name, content)]
    if problems := [_describe(each) for each in parsed if isinstance(each, Problem)]:
        more = [f"and {len(problems) - _NAMED} more mistakes"] if len(problems) > _NAMED else []
        raise Refusal("\n".join([*problems[:_NAMED], *more]))
    if not 0 < len(parsed) <= MOST:
        raise Refusal(f"found {len(parsed)} objects; allowed: 1 to {MOST}, in files that end in .yaml, .yml or .json")
    return tuple(each for each in parsed if not isinstance(each, Problem))


def _describe(problem: Problem) -> str:
    return str(problem) if problem.file else f"line {str(problem).removeprefix(':')}"


def _read(file: str, content: bytes) -> Iterator[Object | Problem]:
    try:
        for tree in read_published(decode_text(content), object_scalar, lambda path: len(path) < 5):
            yield from (to_problem(mistake, file) for mistake in tree.mistakes)
            yield from _objects(file, tree)
    except EncodingError as error:
        yield Problem(file, error.line, "document", error.found, "the encoding UTF-8")
    except UnreadableYaml as error:
        yield to_problem(error.mistake, file)


def _objects(file: str, tree: Tree) -> Iterator[Object | Problem]:
    for path, manifest in objects_in(tree.data):
        mistakes = [each for each in object_contradictions(manifest, path) if _LEFT_TO_SERVER.isdisjoint(each.path)]
        yield from [problem_at(tree, file, each.path, each.found, each.allowed) for each in mistakes] or [manifest]
