"""Which ports get which requests: HTTP goes only where it is known to be spoken."""

from __future__ import annotations

from typing import Any

import pytest

from core.environment.http_checks.declared_objects import Exposure, object_routes
from core.environment.http_checks.declared_ports import pod_routes
from core.model.ports.endpoint import Endpoint
from core.model.schema.pod import KubernetesPod
from core.model.schema.scope import Protocol, Scope
from core.workloads.object_reference import reference_to

Part = dict[str, Any]

SITE = Exposure("alpha", gateways=True, load_balancers=True, ingress=True)
PROBED = {"readinessProbe": {"httpGet": {"port": "web", "path": "/ready"}}}


def requests_of_pod(port: Part, probe: Part | None = None, *, acme: bool = False) -> list[tuple[object, ...]]:
    application = {"name": "site", "image": "nginx", "ports": [{"port": 80, "scope": "public"} | port], "probe": probe}
    pod = KubernetesPod.model_validate({"kind": "KubernetesPod", "name": "web", "applications": [application]})
    declared = pod.applications[0].ports[0]
    scope = min(declared.scope, Scope.CLOUD)
    recorded = [Endpoint("web", "site", "192.0.2.1", 1025, scope, declared.scope, 80, declared.protocol)]
    return [(each.port, *each.request("gateway")[2:5]) for each in pod_routes(pod, recorded, "default", acme=acme)]


@pytest.mark.parametrize(
    ("port", "probe", "expected"),
    [
        ({}, None, [(1025, None, "", False)]),
        ({}, {"kind": "tcp", "port": 80}, [(1025, None, "", False)]),
        ({}, {"kind": "http", "port": 81, "path": "/up"}, [(1025, None, "", False)]),
        ({}, {"kind": "http", "port": 80, "path": "/up"}, [(1025, "/up", "", False)]),
        ({"host": "a.example.org"}, None, [(80, "/", "a.example.org", False)]),
        ({"scope": "internal"}, None, [(None, None, "", False)]),
        ({"protocol": Protocol.UDP}, None, [(None, None, "", False)]),
        ({"scope": "host"}, None, []),
        ({"check": False}, {"kind": "http", "port": 80}, []),
    ],
)
def test_the_request_for_a_declared_port(port: Part, probe: Part | None, expected: list[tuple[object, ...]]) -> None:
    assert requests_of_pod(port, probe) == expected


def test_with_acme_a_host_name_is_asked_over_https() -> None:
    probe = {"kind": "http", "port": 80, "path": "/up"}
    assert requests_of_pod({"host": "a.example.org"}, probe, acme=True) == [(443, "/up", "a.example.org", True)]


def declared(kind: str, version: str, spec: Part, annotations: Part | None = None) -> Part:
    metadata = {"name": "shop", "namespace": "sales", "annotations": annotations}
    return {"apiVersion": version, "kind": kind, "metadata": metadata, "spec": spec}


def deployment(container: Part = PROBED, **spec: object) -> Part:
    containers = [{"ports": [{"name": "web", "containerPort": 8080}]} | container]
    template = {"metadata": {"labels": {"app": "shop", "tier": "front"}}, "spec": {"containers": containers}}
    return declared("Deployment", "apps/v1", {"template": template} | spec)


def service(annotations: Part | None = None, port: Part | None = None, **spec: object) -> Part:
    ports = [{"name": "http", "port": 81, "targetPort": 8080} | (port or {})]
    return declared("Service", "v1", {"selector": {"app": "shop"}, "ports": ports} | spec, annotations)


def ingress(path: str = "/", host: str = "a.example.org", **spec: object) -> Part:
    paths = [{"path": path, "pathType": "Prefix", "backend": {"service": {"name": "shop", "port": {"name": "http"}}}}]
    return declared("Ingress", "networking.k8s.io/v1", {"rules": [{"host": host, "http": {"paths": paths}}]} | spec)


BALANCER: Part = {"type": "LoadBalancer"}
INTERNAL = None, "/ready"


@pytest.mark.parametrize(
    ("objects", "expected"),
    [
        ([deployment(), service()], [INTERNAL]),
        ([deployment(), service(**BALANCER)], [(81, "/ready")]),
        ([deployment(), service({"gondolier.io/publish": "81"})], [(81, "/ready")]),
        ([deployment({}), service(**BALANCER)], [(81, None)]),
        ([deployment({}), service(port={"appProtocol": "http"}, **BALANCER)], [(81, "/")]),
        ([deployment(), service(loadBalancerSourceRanges=["192.0.2.0/24"], **BALANCER)], [(81, None)]),
        ([deployment(), service({"gondolier.io/check": "none"}, **BALANCER)], []),
        ([deployment(), service({"gondolier.io/check": "80,81"}, **BALANCER)], [(81, "/ready")]),
        ([deployment(replicas=0), service(**BALANCER)], []),
        ([service()], []),
        ([service(**BALANCER)], [(81, None)]),
        ([deployment(), service(), ingress()], [(80, "/ready"), INTERNAL]),
        ([deployment(), service(), ingress("/api")], [(80, "/api"), INTERNAL]),
        ([deployment(), service(), ingress(tls=[{"hosts": ["a.example.org"]}])], [(443, "/ready"), INTERNAL]),
        ([deployment(), service(), ingress("/(a|b)")], [(None, None), INTERNAL]),
        ([deployment(), service(), ingress(host="*.example.org")], [(None, None), INTERNAL]),
        ([deployment(), service(), ingress(ingressClassName="nginx")], [(None, None), INTERNAL]),
    ],
)
def test_the_requests_for_the_objects_of_a_chart(objects: list[Part], expected: list[tuple[object, ...]]) -> None:
    routes = object_routes("shop", SITE, {reference_to(each): each for each in objects})
    assert [(route.port, route.request("gateway").path) for route in routes] == expected
