"""Manifests as a client sends them to the simulated API."""

from __future__ import annotations

from typing import Any

Object = dict[str, Any]


def deployment(name: str, replicas: int = 2, image: str = "nginx:1.29") -> Object:
    template = {"metadata": {"labels": {"app": name}}, "spec": {"containers": [{"name": "main", "image": image}]}}
    spec = {"replicas": replicas, "selector": {"matchLabels": {"app": name}}, "template": template}
    metadata = {"name": name, "namespace": "default"}
    return {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": metadata, "spec": spec}
