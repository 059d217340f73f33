"""Records as JSON."""

from __future__ import annotations

import inspect
from typing import Any, TypeVar

JSON = dict[str, Any]
_Record = TypeVar("_Record")


def from_fields(record: type[_Record], fields: JSON) -> _Record:
    """A dataclass from JSON, with tuples for lists, and without the fields that a later version has added."""
    known = fields.keys() & inspect.signature(record).parameters
    return record(**{name: tuple(fields[name]) if isinstance(fields[name], list) else fields[name] for name in known})
