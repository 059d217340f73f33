"""Authorization by roles and bindings, which are read again when they change.

Source: kubernetes.io, "Using RBAC Authorization" and "Using Node Authorization".
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass

from core.simulator.kubernetes.auth.authentication import User
from core.simulator.kubernetes.errors import ApiError
from core.simulator.kubernetes.objects import Objects
from core.simulator.kubernetes.selectors import selects
from core.simulator.kubernetes.unstructured import Object

_GROUP = "rbac.authorization.k8s.io"
_ROLES, _BINDINGS = f"roles.{_GROUP}", f"rolebindings.{_GROUP}"
_CLUSTER_ROLES, _CLUSTER_BINDINGS = f"clusterroles.{_GROUP}", f"clusterrolebindings.{_GROUP}"
_MASTERS = "system:masters"
_NODES, _NODE = "system:nodes", "system:node:"


@dataclass(frozen=True, slots=True)
class AccessRequest:
    """An action to authorize: a verb on a resource or subresource, or on a non-resource `path`."""

    verb: str
    group: str = ""
    resource: str = ""
    subresource: str = ""
    namespace: str = ""
    name: str = ""
    path: str = ""

    @property
    def target(self) -> str:
        """The resource as written in rules: "pods/log"."""
        return f"{self.resource}/{self.subresource}" if self.subresource else self.resource


class Authorizer:
    """Authorizes users by the cluster's roles and bindings; members of system:masters have full access."""

    def __init__(self, objects: Objects) -> None:
        self._objects = objects
        self._changes = objects.subscribe(_ROLES, _BINDINGS, _CLUSTER_ROLES, _CLUSTER_BINDINGS)
        self._cache: dict[tuple[User, str], list[Object]] = {}

    def close(self) -> None:
        """End the subscription to changes."""
        self._changes.close()

    def allows(self, user: User, access: AccessRequest) -> bool:
        """Whether a user is permitted to do something."""
        if _MASTERS in user.groups:
            return True
        if not _may_change_node(user, access):
            return False
        return any(_permits(rule, access) for rule in self.rules(user, access.namespace))

    def require(self, user: User, access: AccessRequest) -> None:
        """Raise ApiError 403 unless a user is permitted to do something."""
        if not self.allows(user, access):
            raise _forbidden(user, access)

    def rules(self, user: User, namespace: str) -> list[Object]:
        """All rules for a user in a namespace, or cluster-wide if it is empty."""
        if self._changes.drain():
            self._cache.clear()
        user_rules = self._cache.get((user, namespace))
        if user_rules is None:
            user_rules = self._cache[user, namespace] = list(self._collect(user, namespace))
        return user_rules

    def _collect(self, user: User, namespace: str) -> Iterable[Object]:
        if _NODES in user.groups:
            yield from self._role(_CLUSTER_ROLES, "", "system:node")
        if _MASTERS in user.groups:
            yield from self._role(_CLUSTER_ROLES, "", "cluster-admin")
        bindings = self._objects.list(_CLUSTER_BINDINGS)
        bindings += self._objects.list(_BINDINGS, namespace) if namespace else []
        for binding in bindings:
            if any(_matches_user(subject, user) for subject in binding.get("subjects") or ()):
                role, binding_namespace = binding["roleRef"], binding["metadata"].get("namespace", "")
                kind = _ROLES if role["kind"] == "Role" else _CLUSTER_ROLES
                yield from self._role(kind, binding_namespace if kind == _ROLES else "", role["name"])

    def _role(self, resource: str, namespace: str, name: str) -> list[Object]:
        role = self._objects.get(resource, namespace, name)
        if role is None:
            return []
        direct_rules: list[Object] = role.get("rules") or []
        selectors = (role.get("aggregationRule") or {}).get("clusterRoleSelectors") or ()
        return [*direct_rules, *(self._aggregated(name, selectors) if selectors else ())]

    def _aggregated(self, name: str, selectors: Iterable[Object]) -> Iterable[Object]:
        for role in self._objects.list(_CLUSTER_ROLES):
            metadata = role["metadata"]
            chosen = any(selects(selector, metadata.get("labels") or {}) for selector in selectors)
            if chosen and metadata["name"] != name:
                yield from self._role(_CLUSTER_ROLES, "", metadata["name"])


def _matches_user(subject: Object, user: User) -> bool:
    match subject.get("kind"):
        case "User":
            return bool(subject["name"] == user.name)
        case "Group":
            return subject["name"] in user.groups
        case "ServiceAccount":
            return user.name == f"system:serviceaccount:{subject.get('namespace', '')}:{subject['name']}"
    return False


def _permits(rule: Object, access: AccessRequest) -> bool:
    if not _contains(rule.get("verbs"), access.verb):
        return False
    if access.path:
        return any(_covers(url, access.path) for url in rule.get("nonResourceURLs") or ())
    if not _contains(rule.get("apiGroups"), access.group) or not _matches_resource(rule.get("resources") or (), access):
        return False
    resource_names = rule.get("resourceNames")
    return not resource_names or access.name in resource_names


def _contains(values: Iterable[str] | None, value: str) -> bool:
    allowed = tuple(values or ())
    return "*" in allowed or value in allowed


def _matches_resource(resources: Iterable[str], access: AccessRequest) -> bool:
    accepted = {"*", access.target} | ({f"*/{access.subresource}"} if access.subresource else set())
    return any(resource in accepted for resource in resources)


def _covers(url: str, path: str) -> bool:
    return path.startswith(url[:-1]) if url.endswith("*") else url == path


def _may_change_node(user: User, access: AccessRequest) -> bool:
    """Whether a node changes only itself (the admission plug-in NodeRestriction)."""
    if _NODES not in user.groups or access.resource != "nodes" or access.verb in ("get", "list", "watch", "create"):
        return True
    return user.name == _NODE + access.name


def _forbidden(user: User, access: AccessRequest) -> ApiError:
    if access.path:
        return ApiError(403, "Forbidden", f'forbidden: User "{user.name}" cannot {access.verb} path "{access.path}"')
    resource = f"{access.resource}.{access.group}" if access.group else access.resource
    subject = f'{resource} "{access.name}"' if access.name else resource
    scope = f'in the namespace "{access.namespace}"' if access.namespace else "at the cluster scope"
    denial = f'cannot {access.verb} resource "{access.target}" in API group "{access.group}" {scope}'
    identity = {"name": access.name, "group": access.group, "kind": access.resource}
    details = {key: value for key, value in identity.items() if value}
    return ApiError(403, "Forbidden", f'{subject} is forbidden: User "{user.name}" {denial}', details=details)
