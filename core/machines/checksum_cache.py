"""Remembers the checksums of a machine's large files, which a deployment looks at several times."""

from __future__ import annotations

from dataclasses import replace

from core.machines.observed import Facts, PathFact

_LARGE = 1024 * 1024
_SETTLED = 0.02
"""Seconds that a file must have been left alone: writes within one tick of the kernel's clock get the same ctime."""


class ChecksumCache:
    """A checksum holds as long as its file's ctime, which every write sets and no program can choose (inode(7))."""

    def __init__(self) -> None:
        self._seen: dict[str, PathFact] = {}

    def __contains__(self, path: object) -> bool:
        return path in self._seen

    def complete(self, facts: Facts) -> Facts | None:
        """The facts with the checksums that were not asked for; None if one of those files has changed since."""
        bare = {path: fact for path, fact in facts.paths.items() if fact.kind == "file" and not fact.sha256}
        asked = {path: replace(fact, sha256=self._seen[path].sha256) for path, fact in bare.items() if path in self}
        if changed := [path for path, fact in asked.items() if fact != self._seen[path]]:
            for path in changed:
                del self._seen[path]
            return None
        self._seen |= {path: fact for path, fact in facts.paths.items() if _is_worth_keeping(fact, facts.clock)}
        return replace(facts, paths={**facts.paths, **asked})


def _is_worth_keeping(fact: PathFact, clock: float) -> bool:
    return bool(fact.sha256) and fact.size > _LARGE and clock - fact.changed > _SETTLED
