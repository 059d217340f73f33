"""Draws what a restless user types."""

from __future__ import annotations

import string
from collections.abc import Sequence
from random import Random

from core.actions import Action
from tui.keymap import bindings
from tui.state.command_parser import COMMANDS
from tui.state.console_actions import ALL_ACTIONS

_BOUND = sorted({key for binding in bindings() for key in binding.keys})
_OFTEN = ("enter", "enter", "escape", "escape", "tab", "space", "y", "plus", "minus", "delete", *"1234567")
_MOVES = ("down", "down", "down", "up", "right", "left", "pagedown", "home", "end")
_KINDS = (
    *("pods", "pods all", "pods @all", "deployments", "nodes", "services", "events", "secrets", "namespaces"),
    *("cronjobs", "jobs", "pv", "workloads", "users", "find web", "compare default kube-system", "nonsense"),
)
_WORDS = ("lab", "web", "2", "0", "[red]", "(", "a|b", "cpu>1", "日本", "ж")
_PLANNING = (("D",), ("P",), ("U", "enter"), ("equals_sign", "down", "enter"), ("plus",), ("minus",))
_PAUSES = (0, 0, 0, 0.002, 0.01, 0.05, 0.2)

READ = ""
"""Stands between keys where the user waits for a plan."""

_CHANGES = (
    ("deployments all", ("plus",)),
    ("nodes", ("C", "y")),
    *((kind, ("number_sign", *"tier=web", "enter")) for kind in ("pods all", "nodes")),
    *((kind, ("delete", READ, "tab", "enter")) for kind in ("deployments all", "services all", "configmaps all")),
)
_UNDOS = (("ctrl+u", READ, "y"), ("ctrl+u", READ, "y"), ("colon", *"journal", "enter", READ, "u", READ, "y"))

SIZES = ((80, 24), (80, 24), (110, 28), (160, 45), (30, 8))


def draw_keys(random: Random, offered: Sequence[Action]) -> list[str]:
    """A few keys that arrive at once: single ones, or a sequence that chance alone would hardly find."""
    changing = [action for action in offered if action.danger != "none"]
    actions = random.choice([ALL_ACTIONS, offered, changing]) or ALL_ACTIONS
    action = actions[int(random.random() * len(actions))]
    answer = random.choice([["y"], ["enter"], ["tab", "enter"], [*random.choice(_WORDS), "enter"]])
    first, second = (["colon", *kind, "enter"] for kind in random.choices(_KINDS, k=2))
    opening = [action.key] if action.key else ["ctrl+p", *action.id, "enter"]
    table, change = random.choice(_CHANGES)
    to_a_line = [*["escape"] * 3, "home", *["down"] * random.randint(0, 4)]
    weighted = [
        (30, [random.choice(_BOUND)]),
        (20, [random.choice(_OFTEN)]),
        (15, [random.choice(_MOVES)] * random.randint(1, 6)),
        (5, random.choices(string.ascii_letters + string.punctuation, k=3)),
        (12, [action.key or "plus", *answer] * random.randint(1, 2)),
        (6, answer),
        (5, [*opening, READ, *answer, READ, random.choice(["escape", "D"])]),
        (8, [*to_a_line, *random.choice(_PLANNING), READ, random.choice(["escape", "D", "y"])]),
        (3, first),
        (2, [*first, random.choice(_OFTEN), *second]),
        (3, ["colon", *random.choice(list(COMMANDS)), "enter"]),
        (3, ["ctrl+p", *action.id, "enter", *answer]),
        (3, ["escape"] * 3),
        (3, ["escape", "colon", *table, "enter", READ, *change, READ, *random.choice(_UNDOS)]),
        (2, [*random.choice(_UNDOS)]),
        (2, ["slash", *random.choice(_WORDS), "enter"]),
    ]
    return random.choices([keys for _, keys in weighted], [weight for weight, _ in weighted])[0]


def draw_pause(random: Random) -> float:
    """Seconds until the next keys."""
    return random.choice(_PAUSES)
