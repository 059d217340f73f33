"""The actions that write what the user gives them: labels, and whole objects."""

from __future__ import annotations

from core.actions.registry import Action, Parameter, RequiredRight, Subject, always

_OBJECT: frozenset[Subject] = frozenset({"object"})
_LABELS = Parameter("labels", "Labels", help="tier=web sets a label, tier- removes it; separate several with spaces")

LABEL = Action("label", "Set labels", _OBJECT, "changes", always, "#", (RequiredRight("patch"),), (_LABELS,), bulk=True)

UNSELECTED: tuple[Action, ...] = (
    Action("create", "Create", _OBJECT, "changes", needs=(RequiredRight("create"),), bulk=True),
    Action("apply", "Apply", _OBJECT, "changes", needs=(RequiredRight("patch"),), bulk=True),
)
"""Their objects come from a file or an undo, so they are checked like the others, but offered on no selection."""
