"""The Kubernetes manifests of pods."""

from __future__ import annotations

import re
from typing import Any

from hypothesis import given
from hypothesis import strategies as st

from core.kube.rows import Metadata, ServiceRow, ServiceSpec
from core.model.schema.pod import KubernetesPod
from core.model.schema.scope import Scope
from core.workloads.pods.endpoints import pod_endpoints
from core.workloads.pods.plan_summary import summarise_object
from core.workloads.pods.ports import desired_services, service_manifest
from core.workloads.pods.rendering import (
    Manifest,
    digest_of,
    service_name,
    volume_name,
    workload_manifest,
)
from tests.unit.workloads.world import application, declare, web

_LABEL = re.compile(r"[a-z]([a-z0-9-]{0,61}[a-z0-9])?")
_names = st.from_regex(r"[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?", fullmatch=True)


def _pod(*applications: dict[str, Any], **fields: Any) -> KubernetesPod:
    component = declare(web(*applications, **fields)).component("web")
    assert isinstance(component, KubernetesPod)
    return component


def _workload(pod: KubernetesPod) -> Manifest | None:
    """The workload of a pod without secret variables."""
    return workload_manifest(
        pod,
        {
            declared_application.name: {name: str(value) for name, value in declared_application.env.items()}
            for declared_application in pod.applications
        },
    )


def _container(**fields: Any) -> dict[str, Any]:
    manifest = _workload(_pod(application(**fields)))
    assert manifest is not None
    container: dict[str, Any] = manifest["spec"]["template"]["spec"]["containers"][0]
    return container


def test_a_container_has_all_declared_fields() -> None:
    container = _container(
        command=["--port", "80"],
        env={"B": "2", "A": "1"},
        ports=[{"port": 53, "scope": "cloud", "protocol": "UDP"}],
        privileged=True,
        resources={"requests": {"cpu": "100m"}, "limits": {"memory": "64Mi"}},
        probe={"kind": "http", "port": 80, "path": "/up", "delay": 3},
    )
    assert container == {
        "lifecycle": {"preStop": {"sleep": {"seconds": 2}}},
        "name": "site",
        "image": "nginx:1.29",
        "args": ["--port", "80"],
        "env": [{"name": "A", "value": "1"}, {"name": "B", "value": "2"}],
        "ports": [{"containerPort": 53, "protocol": "UDP"}],
        "securityContext": {"privileged": True},
        "resources": {"requests": {"cpu": "100m"}, "limits": {"memory": "64Mi"}},
        "readinessProbe": {
            "initialDelaySeconds": 3,
            "periodSeconds": 10,
            "timeoutSeconds": 1,
            "failureThreshold": 3,
            "httpGet": {"port": 80, "path": "/up"},
        },
    }


def test_undeclared_fields_are_left_to_kubernetes() -> None:
    assert set(_container()) == {"name", "image", "ports", "lifecycle", "startupProbe"}


def test_every_kind_of_volume_is_mounted() -> None:
    volumes = {
        "/tmp/x": {"kind": "temporary"},
        "/data": {"kind": "host-path", "path": "/srv/data"},
        "/claim": {"kind": "claim", "claim": "disk", "read_only": True},
    }
    manifest = _workload(_pod(application(volumes=volumes)))
    assert manifest is not None
    spec = manifest["spec"]["template"]["spec"]
    sources = {volume["name"]: volume for volume in spec["volumes"]}
    mounted = {mount["mountPath"]: sources[mount["name"]] for mount in spec["containers"][0]["volumeMounts"]}
    assert mounted["/tmp/x"]["emptyDir"] == {}
    assert mounted["/data"]["hostPath"] == {"path": "/srv/data"}
    assert mounted["/claim"]["persistentVolumeClaim"] == {"claimName": "disk", "readOnly": True}


def test_identifying_labels_take_precedence() -> None:
    # Documents with these labels are refused; even pods from other sources must not make us select foreign objects.
    manifest = _workload(_pod().model_copy(update={"labels": {"id": "evil", "tier": "front"}}))
    assert manifest is not None
    expected = {"id": "web", "tier": "front", "app.kubernetes.io/managed-by": "gondolier"}
    assert manifest["metadata"]["labels"] == expected
    assert manifest["spec"]["template"]["metadata"]["labels"] == expected
    assert manifest["spec"]["selector"] == {"matchLabels": {"id": "web"}}


def test_a_pod_without_applications_has_no_workload() -> None:
    assert _workload(_pod(applications=[])) is None


def test_the_digest_covers_everything_except_the_number_of_replicas() -> None:
    base = _workload(_pod(application(env={"A": "1"})))
    assert base is not None
    others = [
        _pod(application(env={"A": "2"})),
        _pod(application(env={"A": "1"}), labels={"tier": "front"}),
        _pod(application(env={"A": "1"}, command=["x"])),
        _pod(application(env={"A": "1"}), workload="ReplicationController"),
    ]
    for other in others:
        manifest = _workload(other)
        assert manifest is not None
        assert digest_of(manifest) != digest_of(base)
    scaled = _workload(_pod(application(env={"A": "1"}), replicas=5))
    assert scaled is not None
    assert digest_of(scaled) == digest_of(base)
    assert scaled["spec"]["replicas"] == 5


def test_services_publish_cloud_and_public_ports_only() -> None:
    ports = [
        {"port": 80, "scope": "public"},
        {"port": 53, "scope": "cloud", "protocol": "UDP"},
        {"port": 81, "scope": "internal"},
        {"port": 82, "scope": "host"},
    ]
    pod = _pod(application(ports=ports))
    declared = pod.applications[0].ports
    service = service_manifest(
        pod, pod.applications[0], "web-site", dict(zip(declared[:3], (8080, 53, 81), strict=True))
    )
    assert service["metadata"]["annotations"]["gondolier.io/publish"] == "8080/TCP,53/UDP"
    assert [
        (port["name"], port["port"], port["targetPort"], port["protocol"]) for port in service["spec"]["ports"]
    ] == [
        ("8080-tcp", 8080, 80, "TCP"),
        ("53-udp", 53, 53, "UDP"),
        ("81-tcp", 81, 81, "TCP"),
        ("80-tcp", 80, 80, "TCP"),
    ]


@given(_names, _names)
def test_service_names_are_valid_in_kubernetes(pod: str, name: str) -> None:
    for unique in (True, False):
        assert _LABEL.fullmatch(service_name(pod, name, unique=unique))
    assert service_name(pod, name) == service_name(pod, name)


@given(_names, st.text(max_size=100), st.text(max_size=100))
def test_volume_names_are_valid_stable_and_unique(name: str, path: str, other: str) -> None:
    assert re.fullmatch(r"[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?", volume_name(name, path))
    assert (volume_name(name, path) == volume_name(name, other)) == (path == other)


def test_long_service_names_are_unique() -> None:
    assert service_name("a" * 60, "site-1") != service_name("a" * 60, "site-2")


def test_applications_with_colliding_service_names_get_separate_services() -> None:
    pods = [web(application("b-c"), name="a"), web(application("c"), name="a-b")]
    declaration = declare(*pods)
    names = [
        desired.manifest["metadata"]["name"]
        for pod in declaration.pods("alpha")
        for desired in desired_services(declaration, "alpha", pod, [])
    ]
    assert len(set(names)) == 2
    assert names[0] == "a-b-c"


def test_an_existing_service_keeps_its_name() -> None:
    labels = {"id": "a-b", "gondolier.io/application": "c", "app.kubernetes.io/managed-by": "gondolier"}
    live = [ServiceRow(Metadata("a-b-c", namespace="default", labels=labels), ServiceSpec(cluster_ip="10.96.0.1"))]
    declaration = declare(web(application("b-c"), name="a"), web(application("c"), name="a-b"))
    names = {
        pod.name: desired.manifest["metadata"]["name"]
        for pod in declaration.pods("alpha")
        for desired in desired_services(declaration, "alpha", pod, live)
    }
    assert names["a-b"] == "a-b-c"
    assert names["a"] != "a-b-c"


def test_a_port_without_a_service_has_no_endpoint() -> None:
    pod = _pod(application(ports=[{"port": 80, "scope": "public"}, {"port": 81, "scope": "host"}]))
    assert [(endpoint.scope, endpoint.container_port) for endpoint in pod_endpoints(pod, [], [])] == [(Scope.HOST, 81)]


def test_the_outlines_of_live_object_and_manifest_are_equal() -> None:
    volumes = {"/data": {"kind": "host-path", "path": "/srv"}}
    manifest = _workload(_pod(application(volumes=volumes, probe={"kind": "tcp", "port": 80}, env={"A": "secret"})))
    assert manifest is not None
    text = summarise_object(manifest)
    manifest["status"] = {"replicas": 2}
    container = manifest["spec"]["template"]["spec"]["containers"][0]
    container |= {"imagePullPolicy": "IfNotPresent", "terminationMessagePath": "/dev/termination-log"}
    container["readinessProbe"]["successThreshold"] = 1
    container["volumeMounts"].append({"name": "kube-api-access-x", "mountPath": "/var/run/secrets"})
    assert summarise_object(manifest) == text
    assert "secret" not in text.replace("/var/run/secrets", "")
