"""Paths of the Kubernetes API."""

from __future__ import annotations

from urllib.parse import quote


def root(api_version: str) -> str:
    """The path of an API version: "apps/v1" → /apis/apps/v1."""
    return f"/apis/{api_version}" if "/" in api_version else f"/api/{api_version}"


def collection(api_version: str, resource: str, namespace: str | None = None) -> str:
    """The path of a kind's collection: ("apps/v1", "deployments", "default") → /apis/apps/v1/namespaces/…"""
    scope = f"/namespaces/{quote(namespace, safe='')}" if namespace else ""
    return f"{root(api_version)}{scope}/{resource}"


def item(api_version: str, resource: str, namespace: str | None, name: str, part: str = "") -> str:
    """The path of an object, or of a subresource ("scale", "eviction", "log", "exec")."""
    path = f"{collection(api_version, resource, namespace)}/{quote(name, safe='')}"
    return f"{path}/{part}" if part else path


def pods(namespace: str | None = None) -> str:
    """The collection of pods, by default in all namespaces."""
    return collection("v1", "pods", namespace)


def pod(namespace: str, name: str, part: str = "") -> str:
    """A pod, or a subresource of it."""
    return item("v1", "pods", namespace, name, part)


def node(name: str) -> str:
    """A node."""
    return item("v1", "nodes", None, name)


def services(namespace: str) -> str:
    """The collection of services in a namespace."""
    return collection("v1", "services", namespace)


def events(namespace: str) -> str:
    """The collection of events in a namespace (core/v1, which all supported servers have)."""
    return collection("v1", "events", namespace)


def selector(labels: dict[str, str]) -> str:
    """A label selector that requires all of these labels."""
    return ",".join(f"{key}={value}" for key, value in labels.items())
