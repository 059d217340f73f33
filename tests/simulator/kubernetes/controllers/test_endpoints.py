"""Tests of the EndpointSlice and Endpoints controllers."""

from __future__ import annotations

from typing import Any

from core.simulator.kubernetes.controllers import endpoints, endpointslice
from core.simulator.kubernetes.controllers.changes import Change, Create, Delete, Update
from core.simulator.kubernetes.unstructured import Object
from tests.simulator.kubernetes.builders import NOW, meta, pod, row


def service(*ports: Object, **spec: Any) -> Object:
    body = {"selector": {"app": "web"}, "ports": list(ports) or [{"name": "http", "port": 80}], **spec}
    return {"metadata": meta("web"), "spec": body}


def slices(owner: Object, *pods: Object, known: tuple[Object, ...] = ()) -> list[Change]:
    return list(endpointslice.reconcile(owner, known, [row(manifest) for manifest in pods], NOW))


def only(planned: list[Change]) -> Object:
    assert len(planned) == 1
    assert isinstance(planned[0], Create | Update)
    return planned[0].object


def test_a_service_without_pods_has_an_empty_slice() -> None:
    endpoint_slice = only(slices(service()))
    assert (endpoint_slice["endpoints"], endpoint_slice["ports"]) == ([], [])
    assert endpoint_slice["metadata"]["labels"]["kubernetes.io/service-name"] == "web"
    assert endpoint_slice["metadata"]["ownerReferences"][0]["kind"] == "Service"


def test_conditions_of_ready_unready_and_terminating_pods() -> None:
    pods = [pod("a", ip="10.0.0.1"), pod("b", ip="10.0.0.2", ready=False), pod("c", ip="10.0.0.3", leaving=True)]
    conditions = {
        endpoint["targetRef"]["name"]: endpoint["conditions"]
        for endpoint in only(slices(service(), *pods))["endpoints"]
    }
    assert conditions["a"] == {"ready": True, "serving": True, "terminating": False}
    assert conditions["b"] == {"ready": False, "serving": False, "terminating": False}
    assert conditions["c"] == {"ready": False, "serving": True, "terminating": True}


def test_finished_pods_and_pods_without_an_address_are_omitted() -> None:
    endpoint_slice = only(slices(service(), pod("a"), pod("b", ip="10.0.0.2", phase="Succeeded")))
    assert endpoint_slice["endpoints"] == []


def test_unready_pods_are_published_on_request() -> None:
    manifest = service(publishNotReadyAddresses=True)
    endpoint_slice = only(slices(manifest, pod("a", ip="10.0.0.1", ready=False)))
    assert endpoint_slice["endpoints"][0]["conditions"]["ready"] is True


def test_named_ports_are_resolved_for_each_pod() -> None:
    def named(name: str, port: int) -> Object:
        ports = {"ports": [{"name": "http", "containerPort": port}]}
        return pod(name, ip=f"10.0.0.{port % 100}", spec={"container": ports})

    manifest = service({"name": "http", "port": 80, "targetPort": "http"})
    planned = slices(manifest, named("a", 8001), named("b", 8002), named("c", 8001))
    ports = {
        change.object["ports"][0]["port"]: len(change.object["endpoints"])
        for change in planned
        if isinstance(change, Create)
    }
    assert ports == {8001: 2, 8002: 1}


def test_slices_are_added_and_removed_at_a_hundred_endpoints() -> None:
    pods = [pod(f"p{number:03}", ip=f"10.0.1.{number}") for number in range(150)]
    created = [entry.object for entry in slices(service(), *pods) if isinstance(entry, Create)]
    assert [len(entry["endpoints"]) for entry in created] == [100, 50]
    for entry in created:
        entry["metadata"] |= {"uid": entry["metadata"]["name"], "creationTimestamp": "2026-01-01T00:00:00Z"}
    planned = slices(service(), *pods[:3], known=tuple(created))
    assert [type(entry) for entry in planned] == [Update, Delete]


def test_unchanged_pods_cause_no_changes() -> None:
    endpoint_slice = only(slices(service(), pod("a", ip="10.0.0.1")))
    assert slices(service(), pod("a", ip="10.0.0.1"), known=(endpoint_slice,)) == []


def test_service_without_a_selector_is_ignored() -> None:
    assert slices(service(selector=None), pod("a", ip="10.0.0.1")) == []


def test_endpoints_separate_ready_and_unready_addresses() -> None:
    pods = [row(pod("a", ip="10.0.0.1", node="n1")), row(pod("b", ip="10.0.0.2", ready=False))]
    subset = only(list(endpoints.reconcile(service(), None, pods)))["subsets"][0]
    assert [address["ip"] for address in subset["addresses"]] == ["10.0.0.1"]
    assert [address["ip"] for address in subset["notReadyAddresses"]] == ["10.0.0.2"]
    assert subset["ports"] == [{"name": "http", "port": 80, "protocol": "TCP"}]
