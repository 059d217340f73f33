"""The latest known status of every environment, and how current it is."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import replace

from core.api.status import LIVE_RUN, ComponentStatus, EnvironmentStatus
from core.support.lazy_dataclasses import dataclass
from tui.state.inferences import is_absent, with_inferences
from tui.widgets.health import age


@dataclass(frozen=True, slots=True)
class Branch:
    """An environment's branch of the tree: its status as last seen.

    `live` means that the status is from the environment itself, not only from the database. `stale_since` is the time
    of that status, in seconds since the epoch, once the environment no longer answers.
    """

    status: EnvironmentStatus
    live: bool = False
    stale_since: float | None = None
    trouble: str = ""

    @property
    def running(self) -> bool:
        """Whether a run is in progress."""
        return self.status.status in LIVE_RUN

    def for_component(self, component: ComponentStatus) -> Branch:
        """The branch for one component, which may be stale when others are not."""
        if self.stale_since is not None or not component.seen:
            return self
        trouble = next((condition.message for condition in component.conditions if condition.status == "Unknown"), "")
        return replace(self, stale_since=component.seen, trouble=trouble)

    def staleness(self, now: float) -> str:
        """The age of a stale status, such as "stale 3 min"; empty for a current one."""
        return "" if self.stale_since is None else f"stale {age(now - self.stale_since)}"


class EnvironmentStatuses:
    """All branches, in alphabetical order of their environments."""

    def __init__(self) -> None:
        self._branches: dict[str, Branch] = {}
        self.loaded = False

    def __iter__(self) -> Iterator[Branch]:
        return (self._branches[name] for name in sorted(self._branches))

    def __len__(self) -> int:
        return len(self._branches)

    def get(self, name: str) -> Branch | None:
        """The branch of this environment, or None."""
        return self._branches.get(name)

    def reload(self, statuses: Iterable[EnvironmentStatus]) -> tuple[list[str], list[str]]:
        """Update from the database, but keep live statuses; returns the names of added and removed environments."""
        by_name = {status.environment: status for status in statuses}
        added = [name for name in by_name if name not in self._branches]
        removed = [name for name in self._branches if name not in by_name]
        for name in removed:
            del self._branches[name]
        for name, status in by_name.items():
            old = self._branches.get(name)
            if old is None or not old.live:
                self._branches[name] = replace(old or Branch(status), status=status)
        self.loaded = True
        return added, removed

    def receive(self, status: EnvironmentStatus) -> None:
        """Store a live status; components that could not be checked keep what was last seen of them.

        The status of an unlisted environment is ignored.
        """
        old = self._branches.get(status.environment)
        if old is not None:
            status = with_inferences(status, old.status)
            self._branches[status.environment] = Branch(_with_last_seen(status, old) if old.live else status, live=True)

    def mark_stale(self, name: str, trouble: str, now: float) -> None:
        """Mark an environment that no longer answers as stale since its last status."""
        branch = self._branches.get(name)
        if branch is None:
            return
        since = branch.stale_since or (branch.status.taken if branch.live else 0.0) or now
        self._branches[name] = replace(branch, stale_since=since, trouble=trouble)

    @property
    def running(self) -> list[str]:
        """The environments with a run in progress."""
        return [branch.status.environment for branch in self if branch.running]

    @property
    def has_ages(self) -> bool:
        """Whether any displayed age has to be updated."""
        return any(branch.stale_since is not None or any(map(_has_age, branch.status.components)) for branch in self)


def _has_age(component: ComponentStatus) -> bool:
    return bool(component.seen)


def _with_last_seen(status: EnvironmentStatus, before: Branch) -> EnvironmentStatus:
    previous_components = {component.name: component for component in before.status.components}
    taken_at = before.status.taken
    parts = tuple(
        _last_seen(component, previous_components.get(component.name), taken_at) for component in status.components
    )
    return replace(status, components=parts)


def _last_seen(component: ComponentStatus, last: ComponentStatus | None, taken_at: float) -> ComponentStatus:
    """A component that could not be checked, with its machines and replicas as last seen."""
    if component.seen is None or last is None or last.kind != component.kind or last.seen == 0 or is_absent(last):
        return component
    return replace(
        component,
        nodes=last.nodes,
        instances=last.instances,
        others=last.others,
        ready_replicas=last.ready_replicas,
        seen=last.seen or taken_at,
    )
