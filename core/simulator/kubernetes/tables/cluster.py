"""Columns for nodes, namespaces, events, access control and other cluster resources.

Source: k8s.io/kubernetes/pkg/printers/internalversion/printers.go.
"""

from __future__ import annotations

from core.simulator.kubernetes.tables.column import (
    AGE,
    CREATED,
    NAME,
    NONE,
    UNKNOWN,
    TableColumn,
    at,
    condition,
    joined,
    metadata,
    since,
)
from core.simulator.kubernetes.unstructured import Object

_ROLE = "node-role.kubernetes.io/"
_OLD_ROLE = "kubernetes.io/role"


def _node_status(node: Object) -> str:
    ready = condition(node, "Ready")
    words = ["Unknown" if ready is None else "Ready" if ready.get("status") == "True" else "NotReady"]
    if node.get("spec", {}).get("unschedulable"):
        words.append("SchedulingDisabled")
    return ",".join(words)


def _roles(node: Object) -> str:
    node_labels = node["metadata"].get("labels") or {}
    roles = {key.removeprefix(_ROLE) for key in node_labels if key.startswith(_ROLE) and key != _ROLE}
    roles |= {node_labels[_OLD_ROLE]} if node_labels.get(_OLD_ROLE) else set()
    return joined(sorted(roles))


def _address(kind: str) -> TableColumn:
    def of(node: Object) -> str:
        addresses = node.get("status", {}).get("addresses") or ()
        return next((address["address"] for address in addresses if address["type"] == kind), NONE)

    return TableColumn({"InternalIP": "Internal-IP"}.get(kind, "External-IP"), of, priority=1)


def _node_info(name: str, key: str, priority: int = 1) -> TableColumn:
    return TableColumn(name, at(f"status.nodeInfo.{key}", UNKNOWN), priority=priority)


NODE = (
    NAME,
    TableColumn("Status", _node_status),
    TableColumn("Roles", _roles),
    AGE,
    _node_info("Version", "kubeletVersion", 0),
    _address("InternalIP"),
    _address("ExternalIP"),
    _node_info("OS-Image", "osImage"),
    _node_info("Kernel-Version", "kernelVersion"),
    _node_info("Container-Runtime", "containerRuntimeVersion"),
)
NAMESPACE = (NAME, TableColumn("Status", at("status.phase")), AGE)


def _first_seen(event: Object) -> str:
    return since(event.get("firstTimestamp") or event.get("eventTime"))


def _last_seen(event: Object) -> str:
    series = event.get("series") or {}
    last = series.get("lastObservedTime") or event.get("lastTimestamp")
    return since(last) if last else _first_seen(event)


def _about(event: Object) -> str:
    involved = event.get("involvedObject") or {}
    kind, name = str(involved.get("kind", "")).lower(), involved.get("name", "")
    return f"{kind}/{name}" if name else kind


def _source(event: Object) -> str:
    source = event.get("source") or {}
    parts = [source.get("component") or event.get("reportingComponent"), source.get("host")]
    return ", ".join(part for part in parts if part)


EVENT = (
    TableColumn("Last Seen", _last_seen),
    TableColumn("Type", at("type")),
    TableColumn("Reason", at("reason")),
    TableColumn("Object", _about),
    TableColumn("Subobject", at("involvedObject.fieldPath"), priority=1),
    TableColumn("Source", _source, priority=1),
    TableColumn("Message", lambda obj: str(obj.get("message", "")).strip()),
    TableColumn("First Seen", _first_seen, priority=1),
    TableColumn("Count", lambda obj: str((obj.get("series") or obj).get("count", 1)), priority=1),
    TableColumn("Name", metadata("name"), priority=1),
)


def _subjects(kind: str) -> TableColumn:
    def of(binding: Object) -> str:
        subjects = [subject for subject in binding.get("subjects") or () if subject.get("kind") == kind]
        return ", ".join(
            f"{subject['namespace']}/{subject['name']}" if "namespace" in subject else subject["name"]
            for subject in subjects
        )

    return TableColumn(f"{kind}s", of, priority=1)


def _role(binding: Object) -> str:
    role = binding.get("roleRef") or {}
    return f"{role.get('kind')}/{role.get('name')}"


ROLE = (NAME, CREATED)
BINDING = (NAME, TableColumn("Role", _role), AGE, _subjects("User"), _subjects("Group"), _subjects("ServiceAccount"))


def _request(request: Object) -> str:
    conditions = request.get("status", {}).get("conditions") or ()
    words = [entry["type"] for entry in conditions if entry["type"] in ("Approved", "Denied", "Failed")] or ["Pending"]
    return ",".join([*words, *(["Issued"] if request.get("status", {}).get("certificate") else [])])


SIGNING_REQUEST = (
    NAME,
    AGE,
    TableColumn("SignerName", at("spec.signerName")),
    TableColumn("Requestor", at("spec.username")),
    TableColumn("RequestedDuration", at("spec.expirationSeconds", NONE)),
    TableColumn("Condition", _request),
)


def _service_of(service: Object) -> str:
    reference = service.get("spec", {}).get("service")
    return f"{reference['namespace']}/{reference['name']}" if reference else "Local"


def _available(service: Object) -> str:
    available = condition(service, "Available")
    if available is None:
        return "Unknown"
    return "True" if available.get("status") == "True" else f"{available.get('status')} ({available.get('reason')})"


API_SERVICE = (NAME, TableColumn("Service", _service_of), TableColumn("Available", _available), AGE)
LEASE = (NAME, TableColumn("Holder", at("spec.holderIdentity")), AGE)
PRIORITY_CLASS = (
    NAME,
    TableColumn("Value", at("value", 0), "integer"),
    TableColumn("Global-Default", at("globalDefault", False), "boolean"),
    AGE,
    TableColumn("PreemptionPolicy", at("preemptionPolicy")),
)
RUNTIME_CLASS = (NAME, TableColumn("Handler", at("handler")), AGE)
DEFINITION = (NAME, CREATED)
WEBHOOKS = (NAME, TableColumn("Webhooks", lambda obj: len(obj.get("webhooks") or ()), "integer"), AGE)
BUDGET = (
    NAME,
    TableColumn("Min Available", lambda obj: str(at("spec.minAvailable", "N/A")(obj))),
    TableColumn("Max Unavailable", lambda obj: str(at("spec.maxUnavailable", "N/A")(obj))),
    TableColumn("Allowed Disruptions", at("status.disruptionsAllowed", 0), "integer"),
    AGE,
)
