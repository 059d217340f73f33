"""Finds the environment ids to which a caller's role applies.

Roles refer to an environment by name, but its tasks, journal and trash by id, because a name can pass to another team.
"""

from __future__ import annotations

from core.server.access.callers import Caller
from core.server.state.state import State
from core.store.store import Store


def known_origins(store: Store, state: State, caller: Caller, name: str) -> set[str]:
    """The ids of the environments of this name to which the caller's role applies. Blocking.

    These are the current environment, and the former ones in whose journal the caller appears. Until the name is used
    again, the last one counts too, except for a token that an administrator has created since.
    """
    known = store.operations.origins_of(caller.name, name)
    if (present := store.environments.get(name)) is not None:
        return known | {present.id}
    last, token = store.operations.last_of_any_origin(name), state.tokens.get(caller.token)
    if last is not None and token is not None and (token.kind != "token" or token.created < last.started):
        known.add(last.origin)
    return known
