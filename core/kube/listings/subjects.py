"""Users and groups, which exist only as names in role bindings, and what these bindings allow them."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Any
from urllib.parse import unquote

from core.api.live.derived import PERMISSIONS, SERVICE_ACCOUNT_USER
from core.api.objects import ClusterRef, Kind, Target
from core.api.tables import LiveRow, TableQuery, TableShape
from core.kube.authorization.rules import Rule, by_resource
from core.kube.client.decoding import RowFormat, TypedRows
from core.kube.listings.derived import DerivedListing
from core.kube.listings.listing import ClusterOpener
from core.kube.rows import Metadata, ObjectReference, Part
from core.kube.tables.columns import NAME, text
from core.support.errors import Refusal

_RBAC = "rbac.authorization.k8s.io/v1"
_BINDINGS = (
    Kind("ClusterRoleBinding", "clusterrolebindings", _RBAC, False),
    Kind("RoleBinding", "rolebindings", _RBAC),
)
_ROLES = (Kind("ClusterRole", "clusterroles", _RBAC, False), Kind("Role", "roles", _RBAC))

Subject = tuple[str, str]
"""The kind, "User" or "Group", and the name."""


class _Role(Part, frozen=True):
    metadata: Metadata
    rules: tuple[Rule, ...] | None = None


class _Binding(Part, frozen=True):
    metadata: Metadata
    role_ref: ObjectReference = ObjectReference()
    subjects: tuple[ObjectReference, ...] | None = None


class _SubjectRow(Part, frozen=True):
    metadata: Metadata
    roles: str


class _PermissionRow(Part, frozen=True):
    """The verbs that a binding allows on one resource; `verbs` is "" if its role cannot be found."""

    metadata: Metadata
    verbs: str
    role: str
    group: str
    binding: Target


class _BindingListing(DerivedListing):
    def _row_format(self, kind: Kind) -> RowFormat[Any]:
        return TypedRows(_Binding if kind in _BINDINGS else _Role)

    @property
    def _bindings(self) -> list[LiveRow]:
        return [live for kind in _BINDINGS for live in self._of_kind(kind)]


class SubjectListing(_BindingListing):
    """The users or the groups that have roles."""

    def __init__(self, query: TableQuery, kind: Kind, open_cluster: ClusterOpener) -> None:
        super().__init__(query, kind, open_cluster)
        self.shape = TableShape(kind, (NAME, text("BOUND TO", lambda row: str(row.roles))), lambda live: "good")

    def _watched_kinds(self) -> Sequence[Kind]:
        return _BINDINGS

    def _derive(self) -> Iterator[LiveRow]:
        roles: dict[tuple[ClusterRef, str], set[str]] = defaultdict(set)
        for live in self._bindings:
            role = live.row.role_ref.name + (f" in {live.namespace}" if live.namespace else "")
            for subject in live.row.subjects or ():
                if subject.kind == self.kind.kind:
                    roles[live.cluster, subject.name].add(role)
        for (cluster, name), bound in roles.items():
            yield LiveRow(
                f"{cluster}/{name}", cluster, self.kind, _SubjectRow(Metadata(name), ", ".join(sorted(bound)))
            )


class PermissionListing(_BindingListing):
    """Lists the permissions of one user or group: a row for each binding and resource."""

    def __init__(self, query: TableQuery, open_cluster: ClusterOpener) -> None:
        kind, _, name = query.fields.partition("=")
        if kind not in ("User", "Group"):
            raise Refusal("permissions: open them from `:users`, `:groups` or `:serviceaccounts`")
        self._subject = (kind, unquote(name))
        super().__init__(replace(query, fields=""), PERMISSIONS, open_cluster)
        self.shape = TableShape(PERMISSIONS, _COLUMNS, lambda live: "good" if live.row.verbs else "warn")

    def _watched_kinds(self) -> Sequence[Kind]:
        return (*_BINDINGS, *_ROLES)

    def _derive(self) -> Iterator[LiveRow]:
        roles = {(live.cluster, live.namespace, live.name): live.row for kind in _ROLES for live in self._of_kind(kind)}
        for live in self._bindings:
            bound, reference = set(_subjects(live.row)), live.row.role_ref
            groups = [group for group in _implied_groups(*self._subject) if ("Group", group) in bound]
            if self._subject in bound or groups:
                role = roles.get((live.cluster, live.namespace if reference.kind == "Role" else "", reference.name))
                yield from _permissions(live, role, "" if self._subject in bound else groups[0])


def _subjects(binding: _Binding) -> Iterator[Subject]:
    """The users and groups that a binding applies to.

    Source: kubernetes/pkg/registry/rbac/validation/rule.go, appliesToUser.
    """
    for subject in binding.subjects or ():
        if subject.kind == "ServiceAccount":
            yield "User", f"{SERVICE_ACCOUNT_USER}{subject.namespace or binding.metadata.namespace}:{subject.name}"
        else:
            yield subject.kind, subject.name


def _implied_groups(kind: str, name: str) -> Sequence[str]:
    """The groups that a user has with any login (k8s.io/apiserver/pkg/authentication: group, serviceaccount)."""
    if kind != "User":
        return ()
    if name.startswith(SERVICE_ACCOUNT_USER):
        return f"system:serviceaccounts:{name.split(':')[2]}", "system:serviceaccounts", "system:authenticated"
    return ("system:unauthenticated" if name == "system:anonymous" else "system:authenticated",)


def _permissions(binding: LiveRow, role: _Role | None, group: str) -> Iterator[LiveRow]:
    rules = [(rule.resource, rule.allowed) for rule in by_resource(role.rules or ())] if role else [("?", "")]
    for resource, verbs in rules:
        # A request for a URL has no namespace, so no RoleBinding allows it.
        if not (binding.namespace and resource.startswith("/")):
            row = _PermissionRow(
                Metadata(resource, binding.namespace), verbs, binding.row.role_ref.name, group, binding.target
            )
            yield LiveRow(f"{binding.key} {resource} {verbs}", binding.cluster, PERMISSIONS, row)


_COLUMNS = (
    # The subject's own permissions come before those that it has through a group.
    replace(NAME, title="RESOURCE", sort=lambda live: (live.row.group, live.name.startswith("/"), live.name)),
    text("VERBS", lambda row: str(row.verbs or "role not found")),
    text("WHERE", lambda row: str(row.metadata.namespace or "everywhere")),
    text("ROLE", lambda row: str(row.role)),
    text("AS MEMBER OF", lambda row: str(row.group or "-")),
    text("BINDING", lambda row: str(row.binding.name), wide=True),
)
