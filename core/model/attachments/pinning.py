"""Writes the digests of a document's paths into its text, so that other content makes it another document."""

from __future__ import annotations

import re
from collections.abc import Mapping
from contextlib import suppress

from core.model.document import DocumentError, dump, parse
from core.model.environment import Environment
from core.model.parsing.yaml_writer import to_inline_yaml

_COMMENT = "# the stored content of each path; remove a line to read that path again"
_FIELD = re.compile(r"^attachments:.*\n(?:[ \t].*\n)*", re.MULTILINE)
_COMPONENTS = re.compile(r"^(?:#.*\n)*components:", re.MULTILINE)


def with_digests(text: str, declared: Environment, digests: Mapping[str, str]) -> str:
    """The document with these `attachments`; its text is kept if `components:` begins a line."""
    if declared.attachments == digests:
        return text
    expected = declared.model_copy(update={"attachments": dict(digests)})
    lines = [f"  {to_inline_yaml(path)}: {digest}\n" for path, digest in digests.items()]
    field = "".join([f"attachments:  {_COMMENT}\n", *lines]) if lines else ""
    changed = _COMPONENTS.sub(lambda components: field + components[0], _FIELD.sub("", text), count=1)
    with suppress(DocumentError):
        if parse(changed) == expected:
            return changed
    return dump(expected)
