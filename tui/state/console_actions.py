"""The console's own actions, defined like those of the registry, and the actions available for a selection."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import field, replace

from textual.events import Key
from textual.keys import format_key

from core.actions import ACTIONS, LIVE_ACTIONS, Action, Selection, Subject, always, subjects_of
from core.actions.declared import INTERACTIVE, SCALING_OF
from core.actions.guardrails import text_to_type
from core.actions.live import user_command
from core.actions.roles import describe_need, is_allowed
from core.api.access import Identity
from core.api.objects import Rights, Target
from core.api.status import LIVE_RUN, ComponentStatus, EnvironmentStatus
from core.model.schema.guardrails import Guardrails
from core.support.lazy_dataclasses import dataclass
from tui.key_names import NO_KEY, is_key, split_keys
from tui.state.lifecycle_actions import COMMAND_LINES, LIFECYCLE_ACTIONS, SERVER_ACTIONS
from tui.state.live_targets import target_of
from tui.state.tree import TreeLine


def _require_deployment(selection: Selection) -> str | None:
    environment = selection.environment
    if environment.status == "new":
        return f"environment {environment.environment} has no logs: it has not been deployed yet"
    return None


def _require_run(selection: Selection) -> str | None:
    environment = selection.environment
    if environment.status not in LIVE_RUN:
        return f"no run in progress in {environment.environment}"
    return None


def _require_draft(selection: Selection) -> str | None:
    environment = selection.environment
    return (
        None if environment.draft else f"environment {environment.environment} has no draft: its document is deployed"
    )


def _require_undeployed(selection: Selection) -> str | None:
    environment = selection.environment
    if environment.deployed:
        return f"the machines of {environment.environment} already use its name: clone it under another name"
    return None


_ENVIRONMENT: frozenset[Subject] = frozenset({"environment"})

CONSOLE_ACTIONS: tuple[Action, ...] = (
    Action("logs", "Logs", frozenset({"pod", "host", "container"}), "none", _require_deployment, "l", shows=True),
    Action("edit-environment", "Edit the document", _ENVIRONMENT, "changes", always, "e", shows=True),
    Action("catalogue", "Add from the catalogue", _ENVIRONMENT, "changes", always, "A", shows=True),
    Action("document", "Document", _ENVIRONMENT, "none", always, "y", shows=True),
    Action("runs", "Deployment history", _ENVIRONMENT, "none", always, "h", shows=True),
    Action("draft", "Changes in the draft", _ENVIRONMENT, "none", _require_draft, "x", shows=True),
    Action("component-log", "Reports of all runs", frozenset({"cluster", "pod"}), "none", always, "h", shows=True),
    Action("cancel", "Cancel the run", _ENVIRONMENT, "changes", _require_run, "K"),
    Action("pause", "Pause or resume the run", _ENVIRONMENT, "changes", _require_run, "H"),
    Action("rename-environment", "Rename", _ENVIRONMENT, "changes", _require_undeployed),
    Action("clone-environment", "Clone under another name", _ENVIRONMENT, "none"),
    Action("export-environment", "Export the document to a file", _ENVIRONMENT, "none"),
    Action("drop-draft", "Discard the draft", _ENVIRONMENT, "destroys", _require_draft),
    Action("endpoints", "Endpoints", _ENVIRONMENT, "none", shows=True),
    *LIFECYCLE_ACTIONS,
)
"""The console's actions in addition to the registry's; the command line has its own commands for them."""

_COMMANDS = {
    **COMMAND_LINES,
    "logs": "gondolier logs {environment}/{place} --follow",
    "edit-environment": "gondolier apply FILE",
    "endpoints": "gondolier endpoints {environment}",
    "runs": "gondolier history {environment}",
    "stats": "gondolier stats {environment}/{place}",
    "jobs": "gondolier job-runs {environment}/{place}",
    "run": "gondolier run {environment}/{place} -- COMMAND",
    "ship": "gondolier deploy {environment} --image {place}=IMAGE",
    "run-job": "gondolier run {environment}/{place} --job JOB",
    "restore-data": "gondolier restore FILE --volume NAME",
    "draft": "gondolier drafts {environment}",
}
"""The equivalent command lines, where they exist."""

_ON_SERVER = {
    **SERVER_ACTIONS,
    **{action.id: action.id for action in ACTIONS},
    **dict.fromkeys(("edit-environment", "catalogue", "drop-draft"), "plan"),
    **dict.fromkeys(("cancel", "pause"), "cancel"),
    "rename-environment": "deploy",
    **{name: name for name in SCALING_OF},
    **dict.fromkeys(("upgrade", "set-control-planes"), "plan"),
    "passwords": "deploy",
    "container-shell": "ssh",
    "run": "run",
    "run-job": "run-job",
    "ship": "plan",
    "restore-data": "restore",
}
"""The action that a server must allow for each of these; on live objects, the cluster decides."""


ALL_ACTIONS: tuple[Action, ...] = (*ACTIONS, *INTERACTIVE, *CONSOLE_ACTIONS, *LIVE_ACTIONS)
"""Every action, in the registry's order."""

KEYED_ACTIONS: tuple[Action, ...] = tuple(action for action in ALL_ACTIONS if action.key is not None)
"""Every action with a default key."""

_BOTH_KEYS = {"delete": "delete,backspace"}
"""The key that many laptops label "delete" sends a backspace."""

_KEYS_OF = {"remove-node": "minus,underscore"}
"""Actions that keep a key of earlier releases."""


def keys_of(action: Action, keys: Mapping[str, str]) -> list[str]:
    """Textual's names of the keys of an action: those in `keys`, or the default ones."""
    default = _KEYS_OF.get(action.id) or _BOTH_KEYS.get(action.key or "", action.key)
    chosen = keys.get(f"action.{action.id}") or default or NO_KEY
    return [key for key in split_keys(chosen) if is_key(key)]


def key_text(action: Action, keys: Mapping[str, str]) -> str:
    """The key of an action, as it is shown: the first of the user's `keys`, or the default; "" if it has none."""
    return next(map(format_key, keys_of(action, keys)), "")


def is_key_of(action: Action, event: Key, keys: Mapping[str, str]) -> bool:
    """Whether this is a key of an action: one of the user's `keys`, or the default."""
    return event.key in keys_of(action, keys)


SUBJECT_NAMES: dict[Subject, str] = {
    "environment": "an environment",
    "cluster": "a cluster",
    "control-plane": "its control plane",
    "workers": "its workers",
    "pool": "one of its pools",
    "gateways": "its gateways",
    "machine": "one of its machines",
    "pod": "a declared workload",
    "host": "a Docker host",
    "container": "an application on a Docker host",
    "object": "an object",
    "node": "a node",
    "instance": "a pod",
    "workload": "a workload",
    "rollout": "a Deployment, StatefulSet or DaemonSet",
    "scalable": "an object with replicas",
    "cronjob": "a CronJob",
    "service": "a Service",
    "secret": "a Secret",
    "flux": "an object of Flux",
    "application": "an Application of Argo CD",
    "applicationset": "an ApplicationSet",
    "release": "a Helm release",
}
"""The names of the lines that offer actions."""

_LIVE = frozenset(action.id for action in (*LIVE_ACTIONS, user_command()))


@dataclass(frozen=True, slots=True)
class Permissions:
    """The results of access reviews so far, the read-only environments, the guardrails, and the roles on a server."""

    rights: Rights = field(default_factory=Rights)
    read_only: frozenset[str] = frozenset()
    guardrails: Guardrails = field(default_factory=Guardrails)
    identity: Identity | None = None


@dataclass(frozen=True, slots=True)
class Offer:
    """An action for a selection; `refusal` is the reason why it is not available now."""

    action: Action
    selection: Selection
    refusal: str | None
    marked: bool = False
    """Whether its objects are the marked ones instead of the one under the cursor."""

    @property
    def is_live(self) -> bool:
        """Whether the action applies to live objects."""
        return self.action.id in _LIVE

    @property
    def is_of_environment(self) -> bool:
        """Whether the action applies to a whole environment."""
        return not self.is_live and self.selection.component is None

    @property
    def text_to_type(self) -> str:
        """What the user has to type before the action, "" if no guardrail asks for it."""
        return text_to_type(self.action, self.selection)

    @property
    def confirmed(self) -> Offer:
        """The same offer after the user typed that text."""
        objects = tuple(replace(target, confirmed=self.text_to_type) for target in self.selection.objects)
        return replace(self, selection=replace(self.selection, objects=objects))

    @property
    def command(self) -> str:
        """The equivalent command line, "" if there is none."""
        if self.action not in (*INTERACTIVE, *CONSOLE_ACTIONS):
            return self.action.command(self.selection)
        template = _COMMANDS.get(self.action.id, "")
        return template.format(environment=self.selection.environment.environment, place=self.selection.place)

    @property
    def title(self) -> str:
        """The action and what it applies to."""
        return f"{self.action.title.partition(':')[0]}: {self.target}"

    @property
    def target(self) -> str:
        """The name of the object that the action applies to, or the number of objects."""
        objects = self.selection.objects
        if self.is_live and objects:
            return describe_objects(objects)
        return self.selection.place or self.selection.environment.environment

    @property
    def subject(self) -> str:
        """A key that identifies the action's target, even among targets with the same name."""
        return repr((self.selection.environment.environment, self.selection.place, self.selection.objects))


def describe_objects(objects: Sequence[Target]) -> str:
    """The name of one object, or how many there are of each kind."""
    if len(objects) == 1:
        return str(objects[0])
    counts = Counter((target.kind.kind.lower(), target.kind.resource) for target in objects)
    return ", ".join(f"{count} {plural if count > 1 else singular}" for (singular, plural), count in counts.items())


def offers(line: TreeLine | None, permissions: Permissions | None = None) -> list[Offer]:
    """The actions for a line, those of the nearest subject first; empty if no line is selected."""
    if line is None:
        return []
    allowed = permissions or Permissions()
    target = target_of(line)
    subjects: tuple[Subject, ...] = line.subjects
    if target is not None:
        subjects = (*subjects_of(target.kind), *subjects)
    all_offers = _offers_on(
        subjects, lambda action, subject: _selection(line, target, action, subject, allowed), allowed
    )
    return list(_unique(offer for offer in all_offers if _is_offered_on(offer, line)))


def offers_on(objects: Sequence[Target], environment: EnvironmentStatus, permissions: Permissions) -> list[Offer]:
    """The actions for several live objects of one kind."""
    if not objects:
        return []
    selection = _selection_of(environment, permissions, objects=tuple(objects))
    kinds = {target.kind for target in objects}
    # A table may hold several kinds: then only what all of them offer.
    first, *others = [subjects_of(kind) for kind in kinds]
    subjects = [subject for subject in first if all(subject in other for other in others)]
    return list(_unique(_offers_on(subjects, lambda action, subject: selection, permissions, LIVE_ACTIONS)))


def offer_on(environment: EnvironmentStatus, name: str, permissions: Permissions) -> Offer:
    """An action for a whole environment, independent of the selection."""
    action = next(action for action in ALL_ACTIONS if action.id == name)
    return _offer(action, _selection_of(environment, permissions), permissions)


def offer_for(action: Action, objects: Sequence[Target], environment: EnvironmentStatus, allowed: Permissions) -> Offer:
    """An action that is not in the registry, such as a user-defined command, for live objects."""
    return _offer(action, _selection_of(environment, allowed, objects=tuple(objects)), allowed)


def find_offer(offered: Iterable[Offer], name: str) -> Offer | None:
    """The offer of the action with this ID, or None."""
    return next((offer for offer in offered if offer.action.id == name), None)


def describe_subjects(actions: Iterable[Action]) -> str:
    """Tell the user which lines to select for these actions."""
    subjects = [subject for subject in SUBJECT_NAMES if any(subject in action.subjects for action in actions)]
    *others, last = [SUBJECT_NAMES[subject] for subject in subjects]
    return f"select {', '.join(others)} or {last}" if others else f"select {last}"


def _selection(
    line: TreeLine, target: Target | None, action: Action, subject: Subject, allowed: Permissions
) -> Selection:
    objects = (target,) if target is not None and action.id in _LIVE else ()
    component = None if subject == "environment" else line.component
    return _selection_of(line.environment, allowed, component=component, objects=objects, part=line.part(subject))


def _selection_of(
    environment: EnvironmentStatus,
    allowed: Permissions,
    component: ComponentStatus | None = None,
    objects: tuple[Target, ...] = (),
    part: str = "",
) -> Selection:
    """A selection with everything that is known about what the user may do."""
    return Selection(environment, component, objects, allowed.rights, allowed.read_only, part, allowed.guardrails)


def _offers_on(
    subjects: Sequence[Subject],
    select: Callable[[Action, Subject], Selection],
    allowed: Permissions,
    actions: Sequence[Action] = ALL_ACTIONS,
) -> Iterator[Offer]:
    for subject in subjects:
        for action in actions:
            if subject in action.subjects:
                yield _offer(action, select(action, subject), allowed)


def _offer(action: Action, selection: Selection, allowed: Permissions) -> Offer:
    lacking = missing_role(_ON_SERVER.get(action.id), selection.environment, allowed.identity, selection.place)
    return Offer(action, selection, lacking or action.refusal(selection))


def missing_role(
    needed: str | None, status: EnvironmentStatus, identity: Identity | None, place: str = ""
) -> str | None:
    """The text that says which role the user lacks for an action on the environment's server; None if none."""
    if (
        needed is None
        or identity is None
        or not status.server
        or is_allowed(identity, needed, status.environment, place)
    ):
        return None
    return f"{describe_need(identity, needed, status.environment, place)} in {status.environment}"


def _is_offered_on(offer: Offer, line: TreeLine) -> bool:
    """An environment can be destroyed only from its own line, not from one of its parts."""
    return line.kind == "environment" or offer.action.danger != "destroys" or not offer.is_of_environment


def _unique(all_offers: Iterable[Offer]) -> Iterator[Offer]:
    """Keep one offer for each action and for each key: the one of the nearest subject."""
    used_names: set[str] = set()
    for offer in all_offers:
        names = {offer.action.id, f"key {offer.action.key}"} if offer.action.key else {offer.action.id}
        if used_names.isdisjoint(names):
            used_names |= names
            yield offer
