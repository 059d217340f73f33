"""The list of keys in docs/reference/keys.md, made from the registry of actions and the console's bindings.

`python -m tests.manual.key_table` prints it; the page holds it between the two marks.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from textual.binding import Binding
from textual.keys import format_key

from core.actions import Action
from tui.key_names import is_key
from tui.keymap import classes_with_bindings
from tui.state.console_actions import KEYED_ACTIONS, SUBJECT_NAMES, keys_of
from tui.state.keymaps import K9S

BEGIN = "<!-- python -m tests.manual.key_table -->"
END = "<!-- end of keys -->"

_K9S = """## The keymap `k9s`

With [`keymap = "k9s"`](../guides/from-k9s.md#the-keymap), these replace the keys above."""
_MOST_IN_A_LINE = 6
_AREAS: dict[str, str] = {
    "ActingScreen": "main screen",
    "MainScreen": "main screen",
    "CommandingScreen": "main screen",
    "PanesScreen": "main screen",
    "GondolierApp": "everywhere",
    "EnvironmentTree": "tree",
    "LineList": "tree, text",
    "LineView": "pane, plan, help",
    "TableLines": "table",
    "ObjectLines": "table",
    "LogLines": "log",
    "LogPane": "log",
    "TextScreen": "text",
    "ObjectsTab": "table",
    "NamespaceKeys": "table",
    "LogScreen": "log",
    "ChangesScreen": "changes",
    "FindScreen": "search results",
    "AliasesScreen": "aliases",
    "NamespacesScreen": "compared namespaces",
    "VariablesScreen": "variables",
    "PreviewScreen": "undo, apply",
    "DifferenceScreen": "difference",
    "DiagnosisScreen": "why",
    "JournalScreen": "journal",
    "ForwardsScreen": "port-forwards",
    "OperationsScreen": "operations",
    "PulseScreen": "pulse",
    "ConflictScreen": "conflict",
    "DocumentScreen": "document form",
    "CatalogueScreen": "catalogue",
    "AdditionScreen": "catalogue form",
    "StartScreen": "first screen",
    "QuitScreen": "question",
    "EndpointsTab": "endpoints",
    "DeploymentTab": "deployment",
    "RunPane": "deployment",
    "StageLines": "deployment",
    "RunsScreen": "deployments",
    "ReleaseScreen": "Helm release",
    "LiveRunsScreen": "runs",
    "RunScreen": "deployment",
    "BackupsScreen": "backups",
    "TrashScreen": "trash",
    "TasksScreen": "tasks",
    "PlansScreen": "plans",
    "JobsScreen": "jobs",
    "TokensScreen": "tokens",
    "ListPage": "backups, trash, tasks, plans, tokens",
    "ReportScreen": "report",
    "ChooseScreen": "list",
    "SearchDialog": "palette, list of the cloud",
    "AskScreen": "form",
    "FieldInput": "form",
    "PromptLine": "typing",
    "PlanScreen": "plan",
    "ConfirmScreen": "question",
    "Answer": "question",
    "HelpScreen": "help",
}
"""What the page calls the place where a class's keys work, in the order of the table."""

Row = tuple[str, str, str]
"""Where, the keys, what they do."""


def key_table() -> str:
    """The list in Markdown, an item a place: first the lines that actions are offered on, then the console's parts."""
    keys = _table((*(_of_action(action) for action in KEYED_ACTIONS), *_of_bindings()))
    return f"{keys}\n\n{_K9S}\n\n{_table(_of_keymap())}"


def _of_keymap() -> Iterator[Row]:
    for action in KEYED_ACTIONS:
        if keys := K9S.get(f"action.{action.id}"):
            yield _of_action(action)[0], _keys(keys), action.title
    for place, binding in _bindings():
        if keys := K9S.get(binding.id or ""):
            yield place, _keys(keys) or "no key:", binding.description


def _table(entries: Iterable[Row]) -> str:
    places: dict[str, list[str]] = {}
    for place, keys, text in entries:
        places.setdefault(place, []).append(f"{keys} {text}")
    return "\n".join(_item(place, keys) for place, keys in places.items())


def _item(place: str, keys: list[str]) -> str:
    """A place with its keys, on one line if they are few."""
    title = f"- **{place[0].upper()}{place[1:]}:**"
    return f"{title} {'; '.join(keys)}" if len(keys) <= _MOST_IN_A_LINE else "\n    - ".join((title, *keys))


def _of_action(action: Action) -> Row:
    places = " or ".join(words for subject, words in SUBJECT_NAMES.items() if subject in action.subjects)
    mark = " (destroys)" if action.danger == "destroys" else ""
    return places, _keys(",".join(keys_of(action, {}))), f"{action.title}{mark}"


def _of_bindings() -> list[Row]:
    """A row for each thing that bindings do beside actions, with all its keys and the places where it is the same.

    Raises:
        ValueError: a class binds keys and `_AREAS` does not say what its place is called.
    """
    keys: dict[tuple[str, str], list[str]] = {}
    for place, binding in (pair for pair in _bindings() if is_key(pair[1].key)):
        keys.setdefault((place, binding.description), []).append(_keys(binding.key))
    places: dict[tuple[str, str], list[str]] = {}
    for (place, text), names in keys.items():
        places.setdefault((" ".join(names), text), []).append(place)
    return [(", ".join(where), names, text) for (names, text), where in places.items()]


def _bindings() -> Iterator[tuple[str, Binding]]:
    classes = {owner.__name__: owner for owner in classes_with_bindings()}
    for name in sorted(classes, key=list(_AREAS).index):
        for binding in classes[name].BINDINGS:
            if isinstance(binding, Binding) and not binding.action.startswith("act("):
                yield _AREAS[name], binding


def _keys(names: str) -> str:
    """Keys as the console shows them."""
    return " ".join(f"`{format_key(name)}`" for name in names.split(",") if is_key(name))


if __name__ == "__main__":
    print(key_table())
