"""Pods, Services and EndpointSlices for tests of connections in a simulated cluster."""

from __future__ import annotations

from typing import Any

from core.simulator.kubernetes.objects import Objects


def pod(name: str, address: str, image: str, port: int, *, protocol: str = "TCP", app: str = "app") -> dict[str, Any]:
    ports = [{"containerPort": port, "protocol": protocol}]
    return {
        "metadata": {"name": name, "namespace": "default"},
        "spec": {"containers": [{"name": app, "image": image, "ports": ports}]},
        "status": {"podIP": address, "phase": "Running"},
    }


def service(name: str, address: str, port: int, namespace: str = "default") -> dict[str, Any]:
    return {
        "metadata": {"name": name, "namespace": namespace},
        "spec": {"clusterIP": address, "ports": [{"port": port}]},
    }


def endpoints(name: str, port: int, *addresses: str) -> dict[str, Any]:
    return {
        "metadata": {
            "name": f"{name}-x",
            "namespace": "default",
            "labels": {"kubernetes.io/service-name": name},
        },
        "addressType": "IPv4",
        "endpoints": [{"addresses": [address], "conditions": {"ready": True}} for address in addresses],
        "ports": [{"port": port, "name": "", "protocol": "TCP"}],
    }


def run(objects: Objects, manifest: dict[str, Any]) -> None:
    """Create a running pod."""
    created = objects.create("pods", manifest)
    objects.update_status("pods", "default", created["metadata"]["name"], manifest["status"])
