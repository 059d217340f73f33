"""Lists what the user may do in a namespace, by a SelfSubjectRulesReview."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable

import msgspec

from core.api.live.access import AccessRule, AccessRules
from core.kube.client.api import Cluster
from core.support.decodable import decodable

_PATH = "/apis/authorization.k8s.io/v1/selfsubjectrulesreviews"

_VERBS = ("get", "list", "watch", "create", "update", "patch", "delete", "deletecollection")
"""The order in which verbs are shown; others follow."""


class Rule(msgspec.Struct, frozen=True, rename="camel"):
    """A rule of a role or of a review."""

    verbs: tuple[str, ...] = ()
    api_groups: tuple[str, ...] = ()
    resources: tuple[str, ...] = ()
    resource_names: tuple[str, ...] = ()
    urls: tuple[str, ...] = msgspec.field(default=(), name="nonResourceURLs")


class _Status(msgspec.Struct, frozen=True, rename="camel"):
    resource_rules: tuple[Rule, ...] = ()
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
    status = msgspec.convert(await cluster.create(_PATH, review), decodable(_Review)).status
    incomplete = status.evaluation_error or "the server cannot list all rules" if status.incomplete else ""
    return AccessRules(by_resource(status.resource_rules), incomplete)


def by_resource(rules: Iterable[Rule]) -> tuple[AccessRule, ...]:
    """Merge the rules into the allowed verbs for each resource or URL."""
    allowed: dict[tuple[str, tuple[str, ...]], set[str]] = defaultdict(set)
    for rule in rules:
        resources = [_name(resource, group) for resource in rule.resources for group in rule.api_groups or ("",)]
        for resource in (*resources, *("/*" if url == "*" else url for url in rule.urls)):
            allowed[resource, tuple(sorted(rule.resource_names))] |= set(rule.verbs)
    return tuple(AccessRule(name, _sorted(verbs), names) for (name, names), verbs in sorted(allowed.items()))


def _name(resource: str, group: str) -> str:
    """The name of a resource with its group, in front of a subresource: "deployments.apps/scale"."""
    if resource == group == "*":
        return "*"
    plural, slash, part = resource.partition("/")
    return f"{plural}.{group}{slash}{part}" if group else resource


def _sorted(verbs: set[str]) -> tuple[str, ...]:
    return tuple([verb for verb in _VERBS if verb in verbs] + sorted(verbs - set(_VERBS)))
