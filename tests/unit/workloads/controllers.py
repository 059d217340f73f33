"""A sample controller of pods, as a live cluster has it."""

from __future__ import annotations

from typing import Any

Object = dict[str, Any]


def controller(name: str = "old", replicas: int = 2, **metadata: Any) -> Object:
    containers = [{"name": "a", "image": "a"}]
    template = {"metadata": {"labels": {"id": name}, "annotations": {}}, "spec": {"containers": containers}}
    return {
        "apiVersion": "v1",
        "kind": "ReplicationController",
        "metadata": {"name": name} | metadata,
        "spec": {"replicas": replicas, "selector": {"id": name}, "template": template},
    }
