"""Decides which guardrails in the settings apply to an action; of several rules, the strictest wins.

No rule can loosen another one, so their order in the file does not matter. A rule applies to the targets of an action
and for everything that the action removes with them, which counts as deleted.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence
from typing import Protocol

from core.actions.selection import Selection
from core.api.objects import ClusterRef, Target
from core.model.schema.guardrails import READ_ONLY, Guardrail, Guardrails, matches

_SENSITIVE = frozenset({"shell", "attach", "forward", "copy-from", "reveal", "command"})
"""Actions that change nothing by themselves, and can nevertheless be guarded."""

_SAME_AS = {"container-shell": "shell", "run": "shell", "run-job": "shell", "passwords": "reveal"}
"""Maps actions on components to the action on live objects whose guardrails they follow."""

_DELETING = frozenset({"recreate", "recreate-pod", "uninstall", "command"})
"""Actions that delete their own target, so that a rule about `delete` applies to them."""

_COVERED_BY = {"label": "edit", "apply": "edit", "create": "apply"}
"""Actions that would be a way around a rule about another one."""

_NOT_PRODUCTION = re.compile(r"(?<![a-z])non[-_.]?prod", re.IGNORECASE)
"""The word that the pattern for production does not find in a name."""


class GuardedAction(Protocol):
    """What a guardrail needs to know of an action."""

    @property
    def id(self) -> str: ...

    @property
    def danger(self) -> str: ...

    @property
    def is_declared(self) -> bool: ...


def is_read_only(context: str, patterns: Iterable[str]) -> bool:
    """Whether nothing may be changed in a kubeconfig's context, by the patterns of the setting `read_only`."""
    without_negations = _NOT_PRODUCTION.sub("", context)
    return any(matches([pattern], [without_negations if pattern in READ_ONLY else context]) for pattern in patterns)


def is_guarded(action: GuardedAction) -> bool:
    """Whether guardrails can apply to an action."""
    return action.danger != "none" or _SAME_AS.get(action.id, action.id) in _SENSITIVE


def refusal(action: GuardedAction, selection: Selection) -> str | None:
    """Why a guardrail refuses the action; None if none does."""
    rails = selection.guardrails
    if not is_guarded(action):
        return None
    if rails.problem:
        return f"the settings are invalid, so a guardrail could be missing: {rails.problem}"
    for number, rule in enumerate(rails.rules, 1):
        matched_count, removed = _match_rule(rule, action, selection)
        location = f"guardrails[{number}] of the settings"
        if (matched_count or removed) and rule.deny:
            cause = "" if matched_count else f", because it would remove {_describe_targets(removed)}"
            return f"{location} refuses this{cause}" + (f": {rule.reason}" if rule.reason else "")
        if rule.at_once and matched_count + len(removed) > rule.at_once:
            cause = f"this would remove {matched_count + len(removed)}" if removed else f"{matched_count} are marked"
            return f"{location} allows {rule.at_once} at a time, {cause}"
    return None


def text_to_type(action: GuardedAction, selection: Selection) -> str:
    """What the user has to type before the action: the object's name, or the number of several objects.

    Empty if no guardrail asks for it.
    """
    objects = selection.objects
    if not (objects or action.id in _SAME_AS) or not is_guarded(action):
        return ""
    if not any(rule.confirm and any(_match_rule(rule, action, selection)) for rule in selection.guardrails.rules):
        return ""
    if not objects:
        return selection.place.rpartition("/")[2]
    return objects[0].name if len(objects) == 1 else str(len(objects))


def removals_to_confirm(action: GuardedAction, selection: Selection) -> Sequence[Target]:
    """The objects besides the targets for which a rule requires a confirmation."""
    rules = (rule for rule in selection.guardrails.rules if rule.confirm)
    return list(dict.fromkeys(target for rule in rules for target in _match_rule(rule, action, selection)[1]))


def depends_on_removals(action: GuardedAction, target: Target, rails: Guardrails) -> bool:
    """Whether a rule that does not apply to the target could apply to something that is removed with it."""
    # What a built-in object owns is in its namespace.
    namespace = target.namespace if target.kind.built_in else ""
    return action.danger != "none" and any(
        matches(rule.actions, [action.id, "delete"])
        and matches(rule.clusters, _cluster_names(target.cluster, rails))
        and (not namespace or matches(rule.namespaces, [namespace]))
        and not (_applies_to(rule, action) and _covers(rule, _scope_of(target, rails)))
        for rule in rails.rules
    )


def check_names(rules: Sequence[Guardrail], actions: Iterable[GuardedAction]) -> None:
    """Check that each rule names actions that it can apply to, because a misspelt one would guard nothing.

    Raises:
        ValueError: it does not; the message names the rule and its field.
    """
    guarded = [action for action in actions if is_guarded(action)]
    for number, rule in enumerate(rules, 1):
        # An action on a document can be denied, but has its own confirmation.
        allowed = sorted(action.id for action in guarded if rule.deny or not action.is_declared)
        unknown = next(
            (name for name in rule.actions if not any(matches([name], [action_id]) for action_id in allowed)), None
        )
        if unknown is not None:
            fix = f"possible: {', '.join(allowed)}"
            raise ValueError(f"guardrails[{number}].actions: no action {unknown} can be guarded in this way; {fix}")


def _match_rule(rule: Guardrail, action: GuardedAction, selection: Selection) -> tuple[int, Sequence[Target]]:
    """The number of targets that the rule applies to, and the matching objects that are removed with the others.

    A whole component or environment counts as one, and so does a target with all its dependents.
    """
    rails, applies = selection.guardrails, _applies_to(rule, action)
    if not selection.objects:
        clusters, namespaces, kinds = _declared_scope(selection)
        secrets = ("secret", "secrets") if action.id == "passwords" else ()
        return int(applies and _covers(rule, (clusters, namespaces, (*kinds, *secrets)))), ()
    unmatched = [target for target in selection.objects if not (applies and _covers(rule, _scope_of(target, rails)))]
    removed = [dependent for target in unmatched for dependent in selection.removed.get(target, ())]
    guarded = [dependent for dependent in dict.fromkeys(removed) if _covers(rule, _scope_of(dependent, rails))]
    return len(selection.objects) - len(unmatched), guarded if matches(rule.actions, [action.id, "delete"]) else ()


def _applies_to(rule: Guardrail, action: GuardedAction) -> bool:
    """A rule without action names applies only to changes, so that it does not block a port-forward."""
    changes = action.danger != "none"
    names = [action.id, "delete"] if changes and action.id in _DELETING else [_SAME_AS.get(action.id, action.id)]
    names += [_COVERED_BY[action.id]] if action.id in _COVERED_BY else []
    return matches(rule.actions, names) if rule.actions else changes


def _describe_targets(targets: Sequence[Target]) -> str:
    return f"{targets[0]} and {len(targets) - 1} more" if len(targets) > 1 else str(targets[0])


_Scope = tuple[Iterable[str], Iterable[str], Iterable[str]]
"""The names of a cluster, of a namespace and of a kind."""


def _covers(rule: Guardrail, scope: _Scope) -> bool:
    return all(map(matches, (rule.clusters, rule.namespaces, rule.kinds), scope))


def _declared_scope(selection: Selection) -> _Scope:
    environment, component = selection.environment.environment, selection.component
    names = [environment, f"{environment}/{component.name}"] if component else [environment]
    if component is None or component.kind != "KubernetesPod":
        return names, [""], [component.kind if component else "Environment"]
    # Rules for pods also apply to a declared pod.
    return [*names, f"{environment}/{component.cluster}"], [component.namespace], [component.kind, "pod", "pods", "po"]


def _scope_of(target: Target, rails: Guardrails) -> _Scope:
    # Deleting a namespace deletes its contents.
    namespace = target.name if target.kind.id == "namespaces" else target.namespace
    return _cluster_names(target.cluster, rails), [namespace], target.kind.names


def _cluster_names(cluster: ClusterRef, rails: Guardrails) -> list[str]:
    return [cluster.context or cluster.environment, str(cluster), *rails.aliases.get(str(cluster), ())]
