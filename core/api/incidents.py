"""Incident reports: everything about an object or a namespace in one text, without secrets."""

from __future__ import annotations

from typing import Protocol

from core.api.objects import Target


class IncidentsApi(Protocol):
    """Writes incident reports."""

    async def report(self, target: Target) -> str:
        """A Markdown text about an object, or about everything in a namespace.

        A part that cannot be read says why.

        Raises:
            Trouble: the cluster does not answer.
        """
        ...
