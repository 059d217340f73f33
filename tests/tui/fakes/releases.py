"""Fake Helm releases and managers with data that tests control."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field

from core.api.live.releases import Manager, Revision, Section
from core.api.objects import Target
from core.support.errors import Trouble


@dataclass
class FakeReleases:
    """Implements `ReleasesApi`; `manager_list` maps names of objects to what manages them."""

    revisions: list[Revision] = field(default_factory=list)
    texts: dict[Section, str] = field(default_factory=dict)
    compared: tuple[str, str] = ("", "")
    manager_list: dict[str, Sequence[Manager]] = field(default_factory=dict)
    failure: Trouble | None = None
    calls: list[tuple[object, ...]] = field(default_factory=list)

    async def history(self, release: Target) -> Sequence[Revision]:
        self._call("release", release)
        return self.revisions

    async def text(self, release: Target, revision: int, section: Section, *, reveal: bool = False) -> str:
        self._call("release_text", release, revision, section, reveal)
        return self.texts.get(section, "")

    async def compare(self, release: Target, before: int, after: int, *, reveal: bool = False) -> tuple[str, str]:
        self._call("release_compare", release, before, after, reveal)
        return self.compared

    async def compare_live(self, release: Target, revision: int, *, reveal: bool = False) -> tuple[str, str]:
        self._call("release_live", release, revision, reveal)
        return self.compared

    async def managers(self, target: Target, action: str = "") -> Sequence[Manager]:
        if self.failure is not None:
            raise self.failure
        return self.manager_list.get(target.name, ())

    def _call(self, *call: object) -> None:
        self.calls.append(call)
        if self.failure is not None:
            raise self.failure
