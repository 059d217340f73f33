"""Objects that no document declares, sound and broken."""

from __future__ import annotations

from typing import Any

from tests.outliving import raw

Object = dict[str, Any]


def deployment(name: str, **container: Any) -> Object:
    main = {"name": name, "image": "nginx:1.29", "ports": [{"containerPort": 80}], **container}
    template = {"metadata": {"labels": {"app": name}}, "spec": {"containers": [main]}}
    spec = {"selector": {"matchLabels": {"app": name}}, "template": template}
    return raw("Deployment", name, version="apps/v1", spec=spec)


def service(name: str, app: str, target: int = 80) -> Object:
    return raw("Service", name, spec={"selector": {"app": app}, "ports": [{"port": 80, "targetPort": target}]})


def bare(name: str, **container: Any) -> Object:
    return raw("Pod", name, spec={"containers": [{"name": "main", "image": "nginx:1.29", **container}]})


def key(name: str) -> Object:
    return {"name": name, "valueFrom": {"configMapKeyRef": {"name": "settings", "key": name}}}


SOUND = [
    raw("ConfigMap", "settings", data={"MODE": "a", "SIZE": "1"}),
    deployment("cart", envFrom=[{"configMapRef": {"name": "settings"}}]),
    deployment("till", env=[key("SIZE")]),
    service("cart", "cart"),
]
BACKEND = {"service": {"name": "missing", "port": {"number": 80}}}
BROKEN = [
    bare("huge", resources={"requests": {"memory": "500Gi"}}),
    service("typo", "crat"),
    service("wrong-port", "cart", 8080),
    raw("Service", "by-hand", spec={"ports": [{"port": 80}]}),
    raw("Ingress", "front", version="networking.k8s.io/v1", spec={"defaultBackend": BACKEND}),
]
