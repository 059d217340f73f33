"""Takes the types of a document's fields apart."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Annotated, Literal, get_args, get_origin


def leaves(annotation: object) -> Iterator[object]:
    arguments = get_args(annotation)
    if get_origin(annotation) is not Literal:
        inner = arguments[:1] if get_origin(annotation) is Annotated else arguments
        yield from (leaf for part in inner for leaf in leaves(part)) if arguments else [annotation]
