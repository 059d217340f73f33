"""Decides which guardrails of the settings hold for an action; of several rules, the strictest wins.

No rule can loosen another one, so their order in the file does not matter. A rule holds for the targets of an action
and for everything that the action removes with them, which counts as deleted.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import TYPE_CHECKING

from core.api.objects import ClusterRef, Target
from core.model.schema.guardrails import Guardrail, Guardrails, matches

if TYPE_CHECKING:
    from core.actions.registry import Action, Selection

_SENSITIVE = frozenset({"shell", "attach", "forward", "copy-from", "reveal", "command"})
"""Actions that change nothing by themselves, and can nevertheless be guarded."""

_DELETING = frozenset({"recreate", "recreate-pod", "uninstall", "command"})
"""Actions that delete their own target, so that a rule about `delete` holds for them."""


def is_read_only(context: str, patterns: Iterable[str]) -> bool:
    """Whether nothing may be changed in a kubeconfig's context, by the patterns of the setting `read_only`."""
    listed = tuple(patterns)
    return bool(listed) and matches(listed, [context])


def is_guarded(action: Action) -> bool:
    """Whether guardrails can hold for an action."""
    return action.danger != "none" or action.id in _SENSITIVE


def refusal(action: Action, selection: Selection) -> str | None:
    """Why a guardrail refuses the action; None if none does."""
    rails = selection.guardrails
    if not is_guarded(action):
        return None
    if rails.problem:
        return f"the settings are invalid, so a guardrail could be missing: {rails.problem}"
    for number, rule in enumerate(rails.rules, 1):
        own, removed = _matched(rule, action, selection)
        place = f"guardrails[{number}] of the settings"
        if (own or removed) and rule.deny:
            cause = "" if own else f", because it would remove {_named(removed)}"
            return f"{place} refuses this{cause}" + (f": {rule.reason}" if rule.reason else "")
        if rule.at_once and own + len(removed) > rule.at_once:
            cause = f"this would remove {own + len(removed)}" if removed else f"{own} are marked"
            return f"{place} allows {rule.at_once} at a time, {cause}"
    return None


def text_to_type(action: Action, selection: Selection) -> str:
    """What the user has to type before the action: the object's name, or the number of several objects.

    Empty if no guardrail asks for it.
    """
    objects = selection.objects
    if not objects or not is_guarded(action):
        return ""
    if not any(rule.confirm and any(_matched(rule, action, selection)) for rule in selection.guardrails.rules):
        return ""
    return objects[0].name if len(objects) == 1 else str(len(objects))


def removals_to_confirm(action: Action, selection: Selection) -> Sequence[Target]:
    """The objects beside the targets because of which a rule asks for a confirmation."""
    rules = (rule for rule in selection.guardrails.rules if rule.confirm)
    return list(dict.fromkeys(target for rule in rules for target in _matched(rule, action, selection)[1]))


def depends_on_removals(action: Action, target: Target, rails: Guardrails) -> bool:
    """Whether a rule that does not hold for the target could hold for something that is removed with it."""
    # What a built-in object owns is in its namespace.
    inside = target.namespace if target.kind.built_in else ""
    return action.danger != "none" and any(
        matches(rule.actions, [action.id, "delete"])
        and matches(rule.clusters, _names(target.cluster, rails))
        and (not inside or matches(rule.namespaces, [inside]))
        and not (_is_about(rule, action) and _covers(rule, _place_of(target, rails)))
        for rule in rails.rules
    )


def check_names(rules: Sequence[Guardrail], known: Iterable[Action]) -> None:
    """Check that each rule names actions that it can hold for, because a misspelt one would guard nothing.

    Raises:
        ValueError: it does not; the message names the rule and its field.
    """
    guarded = [action for action in known if is_guarded(action)]
    for number, rule in enumerate(rules, 1):
        allowed = sorted(action.id for action in guarded if rule.deny or not _is_declared(action))
        unknown = next((name for name in rule.actions if not any(matches([name], [one]) for one in allowed)), None)
        if unknown is not None:
            fix = f"possible: {', '.join(allowed)}"
            raise ValueError(f"guardrails[{number}].actions: no action {unknown} can be guarded in this way; {fix}")


def _is_declared(action: Action) -> bool:
    """Whether it is an action on a document: it can be denied, but has its own questions."""
    return bool(action.kinds) or "environment" in action.subjects


def _matched(rule: Guardrail, action: Action, selection: Selection) -> tuple[int, Sequence[Target]]:
    """The number of targets that the rule holds for, and the objects it holds for that are removed with the others.

    A whole component or environment counts as one, and so does a target with all that it takes along.
    """
    rails, about = selection.guardrails, _is_about(rule, action)
    if not selection.objects:
        return int(about and _covers(rule, _declared_place(selection))), ()
    others = [target for target in selection.objects if not (about and _covers(rule, _place_of(target, rails)))]
    removed = [gone for target in others for gone in selection.removed.get(target, ())]
    guarded = [gone for gone in dict.fromkeys(removed) if _covers(rule, _place_of(gone, rails))]
    return len(selection.objects) - len(others), guarded if matches(rule.actions, [action.id, "delete"]) else ()


def _is_about(rule: Guardrail, action: Action) -> bool:
    """Without names, a rule is about changes: it should not refuse a port-forward by the way."""
    changes = action.danger != "none"
    names = [action.id, "delete"] if changes and action.id in _DELETING else [action.id]
    return matches(rule.actions, names) if rule.actions else changes


def _named(targets: Sequence[Target]) -> str:
    return f"{targets[0]} and {len(targets) - 1} more" if len(targets) > 1 else str(targets[0])


_Place = tuple[Iterable[str], Iterable[str], Iterable[str]]
"""The names of a cluster, of a namespace and of a kind."""


def _covers(rule: Guardrail, place: _Place) -> bool:
    return all(map(matches, (rule.clusters, rule.namespaces, rule.kinds), place))


def _declared_place(selection: Selection) -> _Place:
    environment, component = selection.environment.environment, selection.component
    names = [environment, f"{environment}/{component.name}"] if component else [environment]
    if component is None or component.kind != "KubernetesPod":
        return names, [""], [component.kind if component else "Environment"]
    # A declared pod stands for its replicas.
    return [*names, f"{environment}/{component.cluster}"], [component.namespace], [component.kind, "pod", "pods", "po"]


def _place_of(target: Target, rails: Guardrails) -> _Place:
    # Whoever deletes a namespace deletes what is in it.
    namespace = target.name if target.kind.id == "namespaces" else target.namespace
    return _names(target.cluster, rails), [namespace], target.kind.names


def _names(cluster: ClusterRef, rails: Guardrails) -> list[str]:
    return [cluster.context or cluster.environment, str(cluster), *rails.aliases.get(str(cluster), ())]
