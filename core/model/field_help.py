"""The help of a document's fields, for the console's form and the manual's reference.

It is the docstring below each field, in Markdown. Two sentences may end it: "Default: …" where the value itself would
mislead, and "Example: `…`" as it is typed into the form.
"""

from __future__ import annotations

import ast
import inspect
import re
from functools import cache
from itertools import pairwise
from pathlib import Path
from typing import NamedTuple

from pydantic import BaseModel

_PARTS = re.compile(r"(.*?)\.?(?: Default: (.*?)\.)?(?: Example: `(.*)`\.)?")


class FieldHelp(NamedTuple):
    """The meaning of `kind` is that of its class."""

    markdown: str = ""
    default: str = ""
    example: str = ""

    @property
    def meaning(self) -> str:
        """As plain text."""
        return re.sub(r"\[([^]]+)\]\([^)]+\)", r"\1", self.markdown).replace("`", "")


@cache
def field_help(model: type[BaseModel], name: str) -> FieldHelp:
    """The help that the model or its nearest base class has for a field."""
    owners = (owner for owner in model.__mro__ if name in inspect.get_annotations(owner))
    texts = (_docstrings(inspect.getfile(owner)).get((owner.__name__, name)) for owner in owners)
    parts = _PARTS.fullmatch(" ".join(next(filter(None, texts), "").split()))
    return FieldHelp(*parts.groups("")) if parts else FieldHelp()


@cache
def _docstrings(file: str) -> dict[tuple[str, str], str]:
    """By class and field. Python keeps none of them, and pydantic would read the source at every start."""
    classes = (node for node in ast.parse(Path(file).read_bytes()).body if isinstance(node, ast.ClassDef))
    return {
        (owner.name, ast.unparse(field.target)): ast.literal_eval(text.value)
        for owner in classes
        for field, text in pairwise(owner.body)
        if isinstance(field, ast.AnnAssign) and isinstance(text, ast.Expr)
    }
