"""The registry of actions, from which key bindings, the palette, help and the command line are generated.

It says where an action is offered and why it is refused, but performs none and does no I/O.
"""

from __future__ import annotations

from core.actions.declared import DECLARED, INTERACTIVE
from core.actions.live import LIVE, subjects_of
from core.actions.registry import Action, Danger, Guard, Parameter, RequiredRight, Subject, always
from core.actions.selection import Selection
from core.actions.writing import LABEL, UNSELECTED

__all__ = [
    "ACTIONS",
    "COMPONENT_ACTIONS",
    "LIVE_ACTIONS",
    "Action",
    "Danger",
    "Guard",
    "Parameter",
    "RequiredRight",
    "Selection",
    "Subject",
    "action",
    "actions_for",
    "always",
    "subjects_of",
]

ACTIONS: tuple[Action, ...] = DECLARED
"""The actions on environments and their components."""

LIVE_ACTIONS: tuple[Action, ...] = (*LIVE, LABEL)
"""The actions on live objects."""

COMPONENT_ACTIONS: tuple[str, ...] = tuple(action.id for action in ACTIONS if action.kinds)


def action(name: str) -> Action:
    """The action with this id.

    Raises:
        KeyError: no action has this id.
    """
    for candidate in (*ACTIONS, *INTERACTIVE, *LIVE_ACTIONS, *UNSELECTED):
        if candidate.id == name:
            return candidate
    raise KeyError(name)


def actions_for(subject: Subject) -> tuple[Action, ...]:
    """The actions offered on this kind of subject, in the order of the registry."""
    return tuple(candidate for candidate in (*ACTIONS, *LIVE_ACTIONS) if subject in candidate.subjects)
