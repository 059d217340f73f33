"""Lists what the user may do in a namespace, by a SelfSubjectRulesReview."""

from __future__ import annotations

from collections import defaultdict

import msgspec

from core.api.live.access import AccessRule, AccessRules
from core.kube.client.api import Cluster

_PATH = "/apis/authorization.k8s.io/v1/selfsubjectrulesreviews"

_VERBS = ("get", "list", "watch", "create", "update", "patch", "delete", "deletecollection")
"""The order in which verbs are shown; others follow."""


class _Rule(msgspec.Struct, frozen=True, rename="camel"):
    verbs: tuple[str, ...] = ()
    api_groups: tuple[str, ...] = ()
    resources: tuple[str, ...] = ()
    resource_names: tuple[str, ...] = ()


class _Status(msgspec.Struct, frozen=True, rename="camel"):
    resource_rules: tuple[_Rule, ...] = ()
    incomplete: bool = False
    evaluation_error: str = ""


class _Review(msgspec.Struct, frozen=True):
    status: _Status = _Status()


async def read_access_rules(cluster: Cluster, namespace: str) -> AccessRules:
    """What the user may do in a namespace.

    Raises:
        Trouble: the cluster does not answer.
    """
    review = {
        "apiVersion": "authorization.k8s.io/v1",
        "kind": "SelfSubjectRulesReview",
        "spec": {"namespace": namespace},
    }
    status = msgspec.convert(await cluster.create(_PATH, review), _Review).status
    verbs_by_resource: dict[tuple[str, tuple[str, ...]], set[str]] = defaultdict(set)
    for rule in status.resource_rules:
        for resource in rule.resources:
            for group in rule.api_groups or ("",):
                verbs_by_resource[_name(resource, group), tuple(sorted(rule.resource_names))] |= set(rule.verbs)
    rules = tuple(AccessRule(name, _sorted(verbs), names) for (name, names), verbs in sorted(verbs_by_resource.items()))
    incomplete = status.evaluation_error or "the server cannot list all rules" if status.incomplete else ""
    return AccessRules(rules, incomplete)


def _name(resource: str, group: str) -> str:
    """The name of a resource with its group, in front of a subresource: "deployments.apps/scale"."""
    if resource == group == "*":
        return "*"
    plural, slash, part = resource.partition("/")
    return f"{plural}.{group}{slash}{part}" if group else resource


def _sorted(verbs: set[str]) -> tuple[str, ...]:
    return tuple([verb for verb in _VERBS if verb in verbs] + sorted(verbs - set(_VERBS)))
