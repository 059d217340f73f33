"""Incident reports: everything about an object or a namespace in one text."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Protocol

from core.api.objects import Target


@dataclass(frozen=True, slots=True)
class Incident:
    """A report as Markdown; `caveat` says what is hidden in it, which is less unless `secrets_read`."""

    text: str
    caveat: str
    secrets_read: bool = True


class IncidentsApi(Protocol):
    """Writes incident reports."""

    async def report(self, target: Target) -> Incident:
        """A report about an object, or about everything in a namespace.

        A part that cannot be read says why.

        Raises:
            NotFound: the object does not exist, and no event mentions it.
            Trouble: the cluster does not answer.
        """
        ...
