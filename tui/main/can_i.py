"""The command `:can-i`: what the user may do in a namespace, and the reason for one action."""

from __future__ import annotations

from collections.abc import Sequence

from core.api.live.access import AccessRules
from core.api.objects import ClusterRef, Kind, Right
from core.support.columns import aligned
from tui.main.base_screen import BaseScreen
from tui.state.command_parser import CommandError
from tui.widgets.messages import Notice

USAGE = "write `:can-i`, `:can-i NAMESPACE`, or with an action `:can-i NAMESPACE delete pods`"


async def can_i(screen: BaseScreen, cluster: ClusterRef, namespace: str, words: Sequence[str]) -> None:
    """Show the rules of a namespace, or answer for one action; `namespace` is the shown one.

    Raises:
        CommandError: the words are not a namespace and an action.
    """
    if len(words) > 3:
        raise CommandError(USAGE)
    if len(words) < 2:
        _show_rules(screen, cluster, words[0] if words else namespace)
        return
    *named, verb, resource = words
    await _answer(screen, cluster, named[0] if named else namespace, verb, resource)


def _show_rules(screen: BaseScreen, cluster: ClusterRef, namespace: str) -> None:
    from tui.dialogs.text import TextScreen

    async def read() -> str:
        return rules_text(await screen.shared.backend().live.access_rules(cluster, namespace))

    title = f"what you may do in {namespace} of {cluster}"
    screen.app.push_screen(TextScreen(screen.shared, title, read, "describe"))


async def _answer(screen: BaseScreen, cluster: ClusterRef, namespace: str, verb: str, resource: str) -> None:
    plural, _, part = resource.partition("/")
    kind = _find_kind(await screen.discovery.kinds(cluster), plural)
    right = Right(verb, kind.resource, kind.group, part, namespace if kind.namespaced else "")
    answers = (await screen.shared.backend().live.rights([(cluster, right)])).answers
    if (cluster, right) not in answers:
        screen.show_notice(Notice(f"{cluster} did not say whether you may {verb} {resource}"))
        return
    refusal = answers[cluster, right]
    where = f" in {namespace}" if kind.namespaced else ""
    screen.show_notice(Notice(refusal or f"yes, you may {verb} {resource}{where}", "degraded" if refusal else "ready"))


def _find_kind(kinds: Sequence[Kind], name: str) -> Kind:
    lower_name = name.lower()
    for kind in kinds:
        if lower_name in kind.names:
            return kind
    raise CommandError(f"the cluster has no kind {name}; {USAGE}")


def rules_text(access: AccessRules) -> str:
    """The rules as lines: the resource, then its verbs."""
    lines = aligned([(rule.resource, rule.allowed) for rule in access.rules]) or ["nothing"]
    if access.incomplete:
        lines = [f"More may be allowed: {access.incomplete}", "", *lines]
    return "\n".join(lines)
