"""Each command has an entry in the console's palette, or a reason why it has none."""

from __future__ import annotations

from core.actions import COMPONENT_ACTIONS, Selection
from core.api.status import EnvironmentStatus
from tests.unit.cli.walking import COMMANDS
from tui.state import command_parser
from tui.state.console_actions import ALL_ACTIONS, Offer

ONLY_ON_THE_COMMAND_LINE = {
    "it serves a shell or an editor": ("completion", "schema", "kubectl", "exec"),
    "it sets up what a console starts with": ("demo", "k9s", "login", "logout"),
    "it runs on the server's own machine": ("server",),
    "it prepares or cleans up machines and clouds": ("bundle", "image", "orphans", "versions update"),
    "it is a tool for tests": ("simulator",),
}
"""Commands and groups, by the reason. Keep it short."""

OTHER_ENTRIES = {
    "action": COMPONENT_ACTIONS,
    "apply": ("edit-environment", ":import"),
    "init": (":new",),
    "compose": (":new",),
    "up": (":import", "deploy"),
    "drafts": ("draft", "drop-draft"),
    "history": ("runs",),
    "job-runs": ("jobs",),
    "environments": (":env",),
    "status": (":pulse",),
    "catalogue show": (":catalogue",),
    "rotate": ("rotate-authorities", "rotate-encryption-key"),
    "versions": ("upgrade",),
    "approve": (":plans",),
}
"""The entries of the commands that have another name there: ids of actions, and `:` commands."""

_SELECTION = Selection(EnvironmentStatus("lab", "ready", "simulated", True))
ENTRIES = {
    **{action.id: f"{action.id} {action.title} {Offer(action, _SELECTION, None).command}" for action in ALL_ACTIONS},
    **{f":{verb}": f"{verb} {title}" for verb, title in command_parser.COMMANDS.items()},
}
"""What the palette searches in."""

_EXCUSED = {name for names in ONLY_ON_THE_COMMAND_LINE.values() for name in names}


def has_own_entry(command: str) -> bool:
    """A subcommand must be named by the entry of its group."""
    name, *words = command.split()
    return any(all(word in ENTRIES[entry].lower() for word in words) for entry in {name, f":{name}"} & ENTRIES.keys())


def test_every_command_is_in_the_palette_or_has_a_reason() -> None:
    expected = [command for command in COMMANDS if _EXCUSED.isdisjoint((command, command.split()[0]))]
    assert [command for command in expected if not has_own_entry(command) and command not in OTHER_ENTRIES] == []


def test_the_lists_name_only_what_exists_and_needs_them() -> None:
    names = {*COMMANDS, *(command.split()[0] for command in COMMANDS)}
    assert [name for name in (*_EXCUSED, *OTHER_ENTRIES) if name not in names] == []
    assert not any(map(has_own_entry, _EXCUSED))
    assert {entry for entries in OTHER_ENTRIES.values() for entry in entries} <= ENTRIES.keys()
