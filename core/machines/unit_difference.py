"""Decides whether a systemd unit must be started, stopped, restarted or enabled. Pure functions.

Source: systemctl(1), "UnitFileState" and the states of units.
"""

from __future__ import annotations

from collections.abc import Collection

from core.engine.step import Action, Change
from core.machines.observed import Facts, UnitFact
from core.machines.state import Unit

_NEEDS_ENABLING = ("disabled", "", "masked", "masked-runtime", "enabled-runtime", "bad")
"""Values of `enabled` for units that are not started at boot; others (static, alias, generated…) cannot be enabled."""

RUNNING = ("active", "reloading")
"""States of a running unit."""

_STOPPED = ("inactive", "failed")

_UP = ("active", "activating", "reloading")
"""States of a unit that may have read its files already."""


def unit_change(unit: Unit, facts: Facts, changed: Collection[str]) -> Change | None:
    """The change that a unit needs, or None. `changed` are paths that are about to be written."""
    fact = facts.units.get(unit.name, UnitFact())
    action = _action(unit, fact, facts, changed)
    if action is None:
        return None
    return Change(
        action, f"unit {unit.name}", before=_describe_state(fact), after=_describe_target(unit, fact, facts, changed)
    )


def _action(unit: Unit, fact: UnitFact, facts: Facts, changed: Collection[str]) -> Action | None:
    if not unit.running and fact.active not in _STOPPED:
        return "stop"
    if unit.running and fact.active in _UP and stale_reads(unit, fact, facts, changed):
        return "restart"
    if unit.running and fact.active not in RUNNING:
        return "start"
    if needs_enabling(unit, fact) or needs_disabling(unit, fact) or fact.needs_reload:
        return "update"
    return None


def stale_reads(unit: Unit, fact: UnitFact, facts: Facts, changed: Collection[str]) -> list[str]:
    """The files that have changed since the unit read them.

    A path counts if it is about to be written, or if it changed after the unit started: if a run is killed between the
    write and the restart, the next one restarts the unit. A change in the future, after the clock was set back, does
    not count, because the unit would be restarted forever.
    """
    since = fact.settled if unit.reload else fact.started
    return [
        path
        for path in unit.reads
        if path in changed
        or any(changed_path.startswith(f"{path}/") for changed_path in changed)
        or (since is not None and _is_later(path, since, facts))
    ]


def needs_enabling(unit: Unit, fact: UnitFact) -> bool:
    """Whether a unit should start at boot, but would not."""
    return unit.enabled and fact.enabled in _NEEDS_ENABLING


def needs_disabling(unit: Unit, fact: UnitFact) -> bool:
    """Whether a unit would start at boot, but should not."""
    return not unit.enabled and fact.load != "not-found" and fact.enabled in ("enabled", "enabled-runtime")


def _is_later(path: str, since: float, facts: Facts) -> bool:
    fact = facts.paths.get(path)
    return fact is not None and since < fact.changed <= facts.clock


def _describe_state(fact: UnitFact) -> str:
    if fact.load == "not-found":
        return "no such unit"
    return f"{fact.active} ({fact.sub}), {fact.enabled or 'not enabled'}"


def _describe_target(unit: Unit, fact: UnitFact, facts: Facts, changed: Collection[str]) -> str:
    state = "active" if unit.running else "inactive"
    description = f"{state}, {'enabled' if unit.enabled else 'disabled'}"
    stale = stale_reads(unit, fact, facts, changed) if unit.running and fact.active in _UP else []
    if stale:
        return f"{description}, {'reloaded' if unit.reload else 'restarted'} for {', '.join(stale)}"
    return f"{description}, daemon-reload for its changed unit file" if fact.needs_reload else description
