"""Validation messages, and the shapes of all kinds."""

from __future__ import annotations

from typing import Any

import pytest

from core.simulator.kubernetes.defaults import with_defaults
from core.simulator.kubernetes.kinds import BY_RESOURCE, KINDS, Kind
from core.simulator.kubernetes.objects import ApiError
from core.simulator.kubernetes.validation.rules import validate
from core.simulator.kubernetes.validation.schemas import check_schema

Object = dict[str, Any]

CONTAINER = {"name": "main", "image": "nginx:1.29"}


def validation_error(resource: str, obj: Object, before: Object | None = None) -> str:
    """The message for an invalid object, empty if it is valid."""
    kind = BY_RESOURCE[resource]
    metadata = {"name": "x", "namespace": "default"} | obj.get("metadata", {})
    try:
        fresh = with_defaults(kind, check_schema(kind, obj | {"metadata": metadata}))
        validate(kind, fresh, with_defaults(kind, before | {"metadata": metadata}) if before else None)
    except ApiError as error:
        return error.message
    return ""


@pytest.mark.parametrize("kind", KINDS, ids=lambda kind: kind.resource)
def test_every_kind_rejects_labels_that_are_not_strings(kind: Kind) -> None:
    with pytest.raises(ApiError) as caught:
        check_schema(kind, {"metadata": {"labels": {"a": 1}}})
    assert caught.value.status == 400


def pod(**spec: object) -> Object:
    return {"spec": {"containers": [CONTAINER], **spec}}


@pytest.mark.parametrize(
    ("obj", "text"),
    [
        (pod(), ""),
        (pod(containers=[]), "spec.containers: Required value"),
        (pod(containers=[CONTAINER, CONTAINER]), 'spec.containers[1].name: Duplicate value: "main"'),
        (pod(containers=[{"name": "main"}]), "spec.containers[0].image: Required value"),
        (pod(containers=[CONTAINER | {"ports": [{"containerPort": 0}]}]), "must be between 1 and 65535"),
        (pod(containers=[CONTAINER | {"volumeMounts": [{"name": "v", "mountPath": "/"}]}]), 'Not found: "v"'),
        (pod(containers=[CONTAINER | {"resources": {"limits": {"cpu": "much"}}}]), "quantities must match"),
        (pod(restartPolicy="Often"), 'Unsupported value: "Often"'),
        (pod(restartPolicy=3), "cannot be handled as a Pod"),
        (pod() | {"metadata": {"name": "Web"}}, "a lowercase RFC 1123 subdomain"),
        (pod() | {"metadata": {"labels": {"a b": "c"}}}, "name part must consist of"),
        (pod() | {"metadata": {"labels": {"a": "-"}}}, "a valid label must be"),
    ],
)
def test_pods(obj: Object, text: str) -> None:
    message = validation_error("pods", obj)
    assert text in message and bool(text) is bool(message)


@pytest.mark.parametrize(
    ("spec", "text"),
    [
        ({"ports": [{"port": 80}]}, ""),
        ({}, "spec.ports: Required value"),
        ({"clusterIP": "None"}, ""),
        ({"ports": [{"port": 80}, {"port": 81}]}, "spec.ports[0].name: Required value"),
        ({"ports": [{"port": 70000}]}, "must be between 1 and 65535"),
        ({"ports": [{"port": 80, "protocol": "ICMP"}]}, 'Unsupported value: "ICMP"'),
        ({"ports": [{"name": "a", "port": 80}, {"name": "b", "port": 80}]}, "Duplicate value"),
        ({"type": "ExternalName"}, "spec.externalName: Required value"),
        ({"type": "Cloudy", "ports": [{"port": 80}]}, 'Unsupported value: "Cloudy"'),
    ],
)
def test_services(spec: Object, text: str) -> None:
    message = validation_error("services", {"spec": spec})
    assert text in message and bool(text) is bool(message)


def workload(**spec: object) -> Object:
    template = {"metadata": {"labels": {"a": "b"}}, "spec": {"containers": [CONTAINER]}}
    return {"spec": {"selector": {"matchLabels": {"a": "b"}}, "template": template, **spec}}


def test_workloads() -> None:
    assert validation_error("deployments.apps", workload()) == ""
    assert "`selector` does not match" in validation_error(
        "deployments.apps", workload(selector={"matchLabels": {"a": "c"}})
    )
    assert "spec.selector: Required value" in validation_error("deployments.apps", workload(selector=None))
    assert "spec.replicas: Invalid value: -1" in validation_error("deployments.apps", workload(replicas=-1))
    strategy = {"type": "Recreate", "rollingUpdate": {"maxSurge": 1}}
    assert "may not be specified" in validation_error("deployments.apps", workload(strategy=strategy))
    once = workload()
    once["spec"]["template"]["spec"]["restartPolicy"] = "Never"
    assert 'Unsupported value: "Never"' in validation_error("daemonsets.apps", once)
    assert 'Unsupported value: "Always"' in validation_error("jobs.batch", workload(selector=None))


def test_immutable_fields() -> None:
    other = workload(selector={"matchLabels": {"a": "b"}, "matchExpressions": [{"key": "a", "operator": "Exists"}]})
    assert "field is immutable" in validation_error("deployments.apps", other, workload())
    assert "pod updates may not change fields" in validation_error("pods", pod(nodeName="n2"), pod(nodeName="n1"))
    assert validation_error("pods", pod(containers=[CONTAINER | {"image": "nginx:1.30"}]), pod()) == ""
    sealed = {"immutable": True, "data": {"a": "b"}}
    assert "immutable" in validation_error("configmaps", {"immutable": True, "data": {"a": "c"}}, sealed)
    role, subject = {"kind": "ClusterRole", "name": "view"}, [{"kind": "User", "name": "bob"}]
    resource = "clusterrolebindings.rbac.authorization.k8s.io"
    before = {"roleRef": role, "subjects": subject}
    assert "cannot change roleRef" in validation_error(resource, {"roleRef": role | {"name": "edit"}}, before)


def test_definitions_of_custom_kinds() -> None:
    resource, names = "customresourcedefinitions.apiextensions.k8s.io", {"plural": "boats", "kind": "Boat"}
    spec = {"group": "x.io", "scope": "Namespaced", "names": names, "versions": [{"name": "v1", "storage": True}]}
    assert "must be spec.names.plural" in validation_error(resource, {"spec": spec})
    assert validation_error(resource, {"metadata": {"name": "boats.x.io"}, "spec": spec}) == ""
    assert "exactly one version" in validation_error(
        resource, {"metadata": {"name": "boats.x.io"}, "spec": spec | {"versions": [{"name": "v1"}]}}
    )
