"""Table kinds that no API server provides: their rows are derived from objects of other kinds."""

from __future__ import annotations

from core.api.objects import Kind

GROUP = "derived.gondolier.io"

CONTAINERS = Kind("Container", "containers", f"{GROUP}/v1")
"""The selectors of its query choose pods; the rows are `TreeRow`s."""

WORKLOADS = Kind("Workload", "workloads", f"{GROUP}/v1")
USERS = Kind("User", "users", f"{GROUP}/v1", namespaced=False)
GROUPS = Kind("Group", "groups", f"{GROUP}/v1", namespaced=False)

PERMISSIONS = Kind("Permission", "permissions-of", f"{GROUP}/v1", namespaced=False)
"""The `fields` of its query are "User=NAME" or "Group=NAME", with the name percent-encoded."""

DERIVED = {kind.resource: kind for kind in (CONTAINERS, WORKLOADS, USERS, GROUPS, PERMISSIONS)}

SERVICE_ACCOUNT_USER = "system:serviceaccount:"
"""The prefix of a service account's user name, which continues with "NAMESPACE:NAME"."""
