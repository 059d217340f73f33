"""The schemas of access control objects.

Source: k8s.io/api.
"""

from __future__ import annotations

import msgspec

from core.simulator.kubernetes.validation.pod_schemas import AnyObject, Condition, Metadata, Schema
from core.simulator.kubernetes.validation.workload_schemas import LabelSelector


class RuleSchema(Schema):
    """A rule of a role."""

    verbs: list[str]
    api_groups: list[str] | None = None
    resources: list[str] | None = None
    resource_names: list[str] | None = None
    non_resource_u_r_ls: list[str] = msgspec.field(default_factory=list, name="nonResourceURLs")


class Aggregation(Schema):
    """The roles that are aggregated into a role."""

    cluster_role_selectors: list[LabelSelector] | None = None


class Role(Schema):
    """A Role or ClusterRole."""

    metadata: Metadata
    rules: list[RuleSchema] | None = None
    aggregation_rule: Aggregation | None = None


class RoleReference(Schema):
    """The role in a binding."""

    kind: str
    name: str
    api_group: str = ""


class SubjectSchema(Schema):
    """A user, group or service account in a binding."""

    kind: str
    name: str
    namespace: str = ""
    api_group: str = ""


class Binding(Schema):
    """A RoleBinding or ClusterRoleBinding."""

    metadata: Metadata
    role_ref: RoleReference
    subjects: list[SubjectSchema] | None = None


class SigningStatus(Schema):
    """A CertificateSigningRequest's status."""

    conditions: list[Condition] | None = None
    certificate: str = ""


class SigningRequest(Schema):
    """A CertificateSigningRequest."""

    metadata: Metadata
    spec: AnyObject
    status: SigningStatus | None = None
