"""The refusal to use machines that belong to somebody else."""

from __future__ import annotations

from collections.abc import Mapping

from core.support.errors import Refusal


class AlreadyOwned(Refusal):
    """Machines belong to somebody else; `owners` maps the name that users know a machine by to its owner."""

    def __init__(self, owners: Mapping[str, str], *, fix: str = "") -> None:
        super().__init__(_describe_owners(owners), fix=fix)
        self.owners = dict(owners)


def _describe_owners(owners: Mapping[str, str]) -> str:
    """The error message, with machines grouped by owner."""
    names: dict[str, list[str]] = {}
    for name, owner in owners.items():
        names.setdefault(owner, []).append(name)
    return "; ".join(
        f"{', '.join(machines)} {'belongs' if len(machines) == 1 else 'belong'} to {owner}"
        for owner, machines in names.items()
    )
