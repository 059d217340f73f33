"""Pods made from templates."""

from __future__ import annotations

from core.simulator.kubernetes.unstructured import Object, new_object, owner_reference


def new_pod(resource: str, owner: Object, template: Object, name: str) -> Object:
    """Build a pod for its controller; the template is not mutated."""
    metadata = {
        **template.get("metadata", {}),
        "name": name,
        "generateName": f"{owner['metadata']['name']}-",
        "namespace": owner["metadata"]["namespace"],
        "ownerReferences": [owner_reference(resource, owner)],
    }
    return new_object("pods", metadata, spec=template["spec"])
