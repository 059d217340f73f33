"""Reads what the user has closed or guarded: read-only environments and contexts, and the settings' guardrails."""

from __future__ import annotations

from collections.abc import Iterable

from core.actions import ACTIONS, LIVE_ACTIONS
from core.actions.guardrails import check_names, is_read_only
from core.api.objects import CONTEXT
from core.model.guardrails import READ_ONLY as DEFAULT_PATTERNS
from core.model.guardrails import Guardrails
from core.store.settings import read_settings, settings_file
from core.store.store import Store
from core.support.errors import Trouble

READ_ONLY = "read-only"
"""The key in the store that makes an environment read-only."""


def read_guardrails() -> Guardrails:
    """The guardrails of the settings file; an invalid file closes everything, because one could be missing."""
    try:
        rules = read_settings().guardrails
        check_names(rules, (*ACTIONS, *LIVE_ACTIONS))
    except Trouble as trouble:
        return Guardrails(problem=str(trouble))
    except ValueError as error:
        return Guardrails(problem=f"{settings_file()}: {error}")
    return Guardrails(rules)


class ReadOnly:
    """Which environments and contexts may not be changed.

    An environment's setting is in the store. A context follows the patterns in the settings file, until the user
    decides otherwise for this process.
    """

    def __init__(self, store: Store) -> None:
        self._store = store
        self._decided: dict[str, bool] = {}

    def among(self, places: Iterable[str]) -> frozenset[str]:
        """Those of these environments and contexts ("@prod") that are read-only."""
        return frozenset(place for place in places if self._is_closed(place))

    def set(self, place: str, on: bool) -> None:
        """Make an environment or a context read-only, or writable again."""
        if place.startswith(CONTEXT):
            self._decided[place] = on
        else:
            self._store.values.set(place, "", READ_ONLY, on)

    def _is_closed(self, place: str) -> bool:
        if not place.startswith(CONTEXT):
            return bool(self._store.values.get(place, "", READ_ONLY, False))
        if place in self._decided:
            return self._decided[place]
        return is_read_only(place.removeprefix(CONTEXT), _patterns())


def _patterns() -> tuple[str, ...]:
    try:
        return read_settings().read_only
    except Trouble:
        # Every change is refused anyway, with what is wrong in the file.
        return DEFAULT_PATTERNS
