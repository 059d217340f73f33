"""The confirmations of actions: their texts, fields and suggestions."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from typing import Any

from core.actions import Parameter, subjects_of
from core.api.data_ages import data_title
from core.api.objects import Target
from core.api.status import ComponentStatus, DataStatus
from tui.dialogs.deletions import describe_undo
from tui.dialogs.form import Field, confirmation_field, field_of
from tui.dialogs.question import Question
from tui.state.console_actions import Offer
from tui.widgets.text import Tone

_MAX_NAMED = 6
"""Objects that a question names, at most."""

_FINAL = "This cannot be undone."
_MAX_DATA = 3

_RUNNING = frozenset({"instance", "workload", "cronjob", "node", "release"})

UNCONFIRMED = frozenset({"scale-up", "scale-down"})
"""Actions without confirmation, because the opposite key undoes them."""


_SCALE_CHANGES = {
    "scale-workers-up": ("workers", 1),
    "scale-workers-down": ("workers", -1),
    "scale-gateways-up": ("gateways", 1),
    "scale-gateways-down": ("gateways", -1),
    "scale-pod-up": ("replicas", 1),
    "scale-pod-down": ("replicas", -1),
}
"""The declared number that an action changes, and by how much."""


def needs_no_question(offer: Offer) -> bool:
    """Whether the action starts at once; not for marked objects, which may be out of sight."""
    return offer.action.id in UNCONFIRMED and not offer.text_to_type and not offer.marked


def question(offer: Offer, affected: Sequence[tuple[str, Tone]] = ()) -> Question:
    """The confirmation of an action on a declared component; it defaults to "no" if something is destroyed."""
    name = offer.selection.environment.environment
    component = offer.selection.component
    target = f"{name}/{offer.selection.place}" if component else name
    if offer.action.id == "cancel":
        text = "The run finishes or aborts its current steps, then reports what is incomplete."
        return Question(
            f"Cancel the run of {name}?", [(text, "text")], "Cancel the run", "Keep running", defaults_to_no=True
        )
    sentences: list[tuple[str, Tone]] = [
        *affected,
        (offer.action.command(offer.selection), "dim"),
    ]
    destroys = offer.action.danger == "destroys"
    if offer.action.id in _CONSEQUENCES:
        sentences.insert(0, (_CONSEQUENCES[offer.action.id].format(offer.selection.part or offer.target), "warn"))
    if component is not None and offer.action.id in _SCALE_CHANGES:
        sentences.insert(0, _describe_scaling(component, *_SCALE_CHANGES[offer.action.id], offer.selection.part))
    if offer.action.id == "replace-node":
        sentences.insert(0, (_REPLACEMENTS[offer.selection.environment.provider == "inventory"], "text"))
    if component is not None and offer.action.id in _UPKEEP:
        sentences[:0] = [(_UPKEEP[offer.action.id], "text"), _describe_outage(component, offer.selection.part)]
    is_risky = destroys or offer.action.id in (*_UPKEEP, "stop-containers")
    return Question(f"{offer.action.title}: {target}", sentences, offer.action.title, defaults_to_no=is_risky)


_CONSEQUENCES = {
    "remove-node": "{} will be drained and removed.",
    "recreate-pod": "All replicas of {} are replaced. What they wrote outside persistent volumes is lost.",
    "recreate-containers": "The containers of {} are replaced. What they wrote outside volumes is lost.",
    "rollback": "The deployed document of {} changes to match.",
    "rollback-keeping-data": "{} gets its previous version, on the present data. The document changes.",
    "restart-containers": "The containers of {} stop and start again.",
    "stop-containers": "{} stays down until you start it or deploy, also after a reboot. Alerts report that.",
}

_UPKEEP = {
    "update-system": "Upgrades all packages, and reboots where they need it.",
    "reboot": "Reboots, and waits until everything is back in service.",
}


def _describe_outage(component: ComponentStatus, machine: str) -> tuple[str, Tone]:
    if component.kind == "DockerStandaloneHost":
        return "Its applications stop during a reboot.", "warn"
    if len(component.nodes) == 1:
        return "This is the only machine: the API and all applications stop during a reboot.", "warn"
    return "The node is drained first." if machine else "All nodes take their turn, each drained first.", "warn"


_ROLE_CHANGES = {
    ("workers", 0, 1): "Pods and their volumes move from the control planes to it.",
    ("gateways", 0, 1): "The published ports move from the control planes to it.",
}

_REPLACEMENTS = {
    False: "Its pods move to other nodes, then its machine is deleted and created again.",
    True: "Its pods move to other nodes, then a free machine of the inventory takes its place.",
}


def _describe_scaling(component: ComponentStatus, group: str, delta: int, name: str = "") -> tuple[str, Tone]:
    """The old and new declared number, of a pool if it has a name, with the running number if it differs."""
    pool = next((pool for pool in component.pools if pool.name == name), None)
    declared: int = pool.count if pool else getattr(component, group)
    machines = [node for node in component.nodes if f"{node.role}s" == group and node.pool == (name if pool else "")]
    group = pool.name if pool else group
    running = len(component.instances if group == "replicas" else machines)
    if not pool and (text := _ROLE_CHANGES.get((group, declared, delta))):
        return f"{group}: {declared} now, then {declared + delta}. {text}", "warn"
    if running in (0, declared):
        return f"{group}: {declared} now, then {declared + delta}", "strong"
    return f"{group}: {declared} declared, {running} running now, then {declared + delta}", "warn"


def live_question(offer: Offer, command: str, affected: Sequence[tuple[str, Tone]] = ()) -> Question:
    """The confirmation of an action on live objects; `command` is the equivalent command line."""
    sentences = _named(offer.selection.objects)
    destroys = offer.action.danger == "destroys"
    if destroys:
        undoing = describe_undo(offer.selection.objects) if offer.action.id == "delete" else ""
        sentences.append((" ".join(filter(None, [_describe_stopping(offer), undoing])) or _FINAL, "warn"))
    sentences += [*affected, ("", "text"), (command, "dim")]
    return Question(f"{offer.action.title}: {offer.target}", sentences, offer.action.title, defaults_to_no=destroys)


def _describe_stopping(offer: Offer) -> str:
    if offer.action.id == "drain":
        return "Its pods are evicted, and no new ones are scheduled there."
    active = (
        target for target in offer.selection.objects if _get(target.row, "status.phase") not in ("Succeeded", "Failed")
    )
    runs = _RUNNING & {subject for target in active for subject in subjects_of(target.kind)}
    them = "it" if len(offer.selection.objects) == 1 else "them"
    if any(target.kind.built_in == "Namespace" for target in offer.selection.objects):
        return f"Every object in {them} is deleted, too."
    return f"Everything running in {them} will stop." if runs else ""


def command_question(offer: Offer, run: str) -> Question:
    """The confirmation of a user-defined command, which shows its command line."""
    title, target, dangerous = offer.action.title, offer.selection.objects[0], offer.action.danger != "none"
    sentences: list[tuple[str, Tone]] = [*_named([target]), ("", "text"), (run, "dim")]
    return Question(f"{title}: {target}", sentences, "Run", defaults_to_no=dangerous)


def removal_question(offer: Offer, removed: Sequence[Target]) -> Question:
    """The confirmation of what an action would remove besides its targets."""
    warning: list[tuple[str, Tone]] = [("This also removes objects that a guardrail protects:", "warn")]
    sentences = [*warning, *_named(removed)] if removed else _named(offer.selection.objects)
    return Question(f"{offer.action.title}: {offer.target}", sentences, offer.action.title, defaults_to_no=True)


def _named(objects: Sequence[Target]) -> list[tuple[str, Tone]]:
    sentences: list[tuple[str, Tone]] = [(f"{target.cluster}   {target}", "text") for target in objects[:_MAX_NAMED]]
    if len(objects) > _MAX_NAMED:
        sentences.append((f"and {len(objects) - _MAX_NAMED} more", "dim"))
    return sentences


def live_fields(offer: Offer) -> list[Field]:
    """The fields for an action on live objects.

    To destroy several, the user has to type their number; a guardrail can ask for this, or for the name, before others.
    """
    objects = offer.selection.objects
    fields = [field_of(ask, _default_text(ask, objects[0])) for ask in offer.action.parameters]
    if offer.action.danger == "destroys" and len(objects) > 1:
        count = str(len(objects))
        consequence = f"this deletes {count} objects at once"
        fields.insert(0, confirmation_field(f"Type {count} to continue", count, consequence))
    elif offer.text_to_type:
        fields.insert(0, guardrail_field(offer.text_to_type))
    return fields


def guardrail_field(text: str) -> Field:
    """The field for what a guardrail asks the user to type."""
    return confirmation_field(f"Type {text} to continue", text, "a guardrail of your settings asks for this")


def port_field(field: Field, ports: Sequence[int]) -> Field:
    """The field for a port, with the object's first port as its text and all ports in its help."""
    if not ports:
        return field
    others = f"ports: {', '.join(map(str, ports))}" if len(ports) > 1 else ""
    return replace(field, text=field.text or str(ports[0]), help=others)


def destroy_question(environment: str, removed: Sequence[str], data: Sequence[DataStatus] = ()) -> Question:
    """The confirmation before an environment is destroyed; `removed` lists what is deleted."""
    sentences: list[tuple[str, Tone]] = [(_as_sentence(sentence), "text") for sentence in removed]
    if data:
        # What no backup has comes first.
        ordered = sorted(data, key=lambda each: each.saved or 0)
        names = [data_title(each) + ("" if each.saved else " (in no backup)") for each in ordered[:_MAX_DATA]]
        rest = f" and {len(data) - _MAX_DATA} more" if len(data) > _MAX_DATA else ""
        sentences.append((f"Loses {', '.join(names)}{rest}.", "bad"))
    sentences += [
        (
            "Its machines or objects will be deleted for good, with their data.",
            "warn",
        ),
        ("", "text"),
        (f"gondolier destroy {environment}", "dim"),
    ]
    return Question(f"Destroy {environment}?", sentences, "Destroy", defaults_to_no=True)


def abandon_question(environment: str, left: Sequence[str]) -> Question:
    """The confirmation before an environment is abandoned; `left` lists what keeps running."""
    sentences: list[tuple[str, Tone]] = [(_as_sentence(sentence), "text") for sentence in left]
    sentences += [
        ("Abandoning destroys nothing: Gondolier only moves its record and its keys to the trash.", "warn"),
        (
            "The machines keep running until you remove them yourself, or bring it back from the trash.",
            "warn",
        ),
        ("", "text"),
        (f"gondolier abandon {environment}", "dim"),
    ]
    return Question(f"Abandon {environment}?", sentences, "Abandon", defaults_to_no=True)


def _as_sentence(text: str) -> str:
    return f"{text[:1].upper()}{text[1:].removesuffix('.')}."


def destroy_fields(environment: str) -> list[Field]:
    """The field for the name of the environment."""
    return [confirmation_field("Environment name", environment, f"type {environment} to confirm")]


def _default_text(ask: Parameter, target: Target) -> str:
    """The object's current value for an argument, "" if it has none."""
    row = target.row
    if ask.name == "replicas":
        replicas = _get(row, "spec.replicas")
        return "" if replicas is None else str(replicas)
    spec = "spec" if _get(row, "spec.containers") else "spec.template.spec"
    containers = (*(_get(row, f"{spec}.containers") or ()), *(_get(row, f"{spec}.init_containers") or ()))
    if ask.name in ("container", "image") and containers and not ask.optional:
        chosen = next((container for container in containers if container.name == target.container), containers[0])
        return str(chosen.name if ask.name == "container" else chosen.image)
    ports = _get(row, "spec.ports") or ()
    return str(ports[0].port) if ask.name == "remote" and ask.kind == "number" and ports else ""


def _get(row: Any, path: str) -> Any:
    for name in path.split("."):
        row = getattr(row, name, None)
    return row
