"""What the change of a Kubernetes object opens, to whom, and how a plan words it."""

from __future__ import annotations

from functools import partial
from typing import Any

import pytest

from core.cluster.openings import opened_by
from core.model.audience import audience_of
from core.model.document import parse
from core.model.ports.opening import Opening
from core.progress.opened_ports import opening_lines

Part = dict[str, Any]

CLUSTER = '[{kind: KubernetesCluster, name: alpha, version: "1.36", %s}]'
OPENSTACK = "{kind: openstack, cloud: c, flavor: f, image: i, access: [192.0.2.0/24], public_access: [198.51.100.0/24]}"
PORT_80 = {"ports": [{"port": 80}]}


def service(annotations: Part | None = None, **spec: Any) -> Part:
    metadata = {"name": "web", "annotations": annotations}
    return {"apiVersion": "v1", "kind": "Service", "metadata": metadata, "spec": PORT_80 | spec}


def balancer(*ranges: str, **spec: Any) -> Part:
    return service(type="LoadBalancer", allocateLoadBalancerNodePorts=False, loadBalancerSourceRanges=ranges, **spec)


def ingress(*routes: tuple[str | None, str], **spec: Any) -> Part:
    rules = [{"host": host, "http": {"paths": [{"path": path}]}} for host, path in routes]
    head = {"apiVersion": "networking.k8s.io/v1", "kind": "Ingress", "metadata": {"name": "web"}}
    return head | {"spec": {"rules": rules} | spec}


def daemons(*ports: Part, **pod: Any) -> Part:
    template = {"spec": {"containers": [{"name": "a", "ports": list(ports)}, {"name": "b", "ports": None}]} | pod}
    return {"apiVersion": "apps/v1", "kind": "DaemonSet", "metadata": {"name": "web"}, "spec": {"template": template}}


def openings(
    before: Part | None, after: Part, namespace: str = "shop", provider: str = "{kind: simulated}", fields: str = ""
) -> tuple[Opening, ...]:
    components = "[]" if "kubeconfig" in provider else CLUSTER % fields
    declaration = parse(f"environment: lab\nprovider: {provider}\ncomponents: {components}")
    return opened_by(audience_of(declaration, "alpha"), "web", namespace, before, after)


def words(before: Part | None, after: Part, **site: str) -> str:
    return "; ".join(line.removeprefix("opens web at ") for line in opening_lines(openings(before, after, **site)))


@pytest.mark.parametrize(
    ("manifest", "expected"),
    [
        (service(), ""),
        (service({"gondolier.io/publish": "80/TCP"}), "80/TCP to everybody"),
        (service({"gondolier.io/publish": "eighty"}), ""),
        (service(type="NodePort"), "a node port for 80/TCP to everybody"),
        (service(type="NodePort", ports=[{"port": 53, "protocol": "UDP", "nodePort": 30053}]),
         "30053/UDP of the nodes to everybody"),
        (service(type="LoadBalancer"), "80/TCP and a node port for 80/TCP to everybody"),
        (service(type="LoadBalancer", loadBalancerSourceRanges=["10.0.0.0/8"]),
         "a node port for 80/TCP to everybody; 80/TCP to 10.0.0.0/8"),
        (balancer(ports=[{"port": 22}]), ""),
        (balancer(externalTrafficPolicy="Local"), "80/TCP and a node port for checks to everybody"),
        (balancer(loadBalancerClass="metallb.io/metallb"), "80/TCP of a load balancer to everybody"),
        (service(externalIPs=["203.0.113.7"]), "80/TCP of 203.0.113.7 to everybody"),
        (service(type="NodePort", ports="all"), ""),
        (service() | {"apiVersion": "serving.knative.dev/v1", "spec": {"type": "NodePort"} | PORT_80}, ""),
        (ingress(("a.example.org", "/"), (None, "/api")), "a.example.org and any host name/api to everybody"),
        (ingress(defaultBackend={"service": {"name": "web"}}), "any host name to everybody"),
        (daemons({"containerPort": 80}), ""),
        (daemons({"containerPort": 80, "hostPort": 8080}), "8080/TCP of the nodes to everybody"),
        (daemons({"containerPort": 9100}, hostNetwork=True), "9100/TCP of the nodes to everybody"),
    ],
)  # fmt: skip
def test_a_new_object(manifest: Part, expected: str) -> None:
    assert words(None, manifest) == expected
    assert words(manifest, manifest) == ""


def test_gateways_publish_a_service_of_the_default_namespace_at_an_open_port() -> None:
    opened = partial(openings, namespace="default", fields="gateways: {open_ports: [{port: 80}]}")
    assert not openings(None, service(), "default")
    assert opened(None, service()) == (Opening("web", "TCP", 80, "gateways", "alpha", ("anywhere",), 80),)
    assert not opened(None, service(clusterIP="None"))
    hidden = service({"gondolier.io/publish": "none"})
    assert not opened(None, hidden) and opened(hidden, service())


def test_only_what_is_wider_than_before_is_named() -> None:
    assert words(balancer("10.0.0.0/8"), balancer("10.1.0.0/16", "192.0.2.0/24")) == "80/TCP to 192.0.2.0/24"
    assert words(balancer("10.0.0.0/8"), balancer("0.0.0.0/0")) == "80/TCP to everybody"
    assert words(balancer(), balancer("10.0.0.0/8")) == ""
    home = ("a.example.org", "/shop")
    assert words(ingress(home), ingress(home, ("a.example.org", "/admin"))) == "a.example.org/admin to everybody"


def test_a_service_keeps_the_node_port_that_it_was_given() -> None:
    live = service(type="NodePort", ports=[{"port": 80, "nodePort": 31000}])
    assert words(live, service(type="NodePort", ports=[{"port": 80}, {"port": 81}])) == (
        "a node port for 81/TCP to everybody"
    )
    assert words(live, service(type="NodePort", ports=[{"port": 80, "nodePort": 31001}])).startswith("31001/TCP")


def test_security_groups_admit_only_listed_ports_of_the_gateways() -> None:
    listed, everything = "gateways: {open_ports: [{port: 80}]}", service(type="LoadBalancer")
    assert words(None, everything, provider=OPENSTACK) == ""
    assert words(None, everything, provider=OPENSTACK, fields=listed) == (
        "80/TCP to the machines' network and 198.51.100.0/24"
    )
    assert words(None, balancer("198.51.0.0/16"), provider=OPENSTACK, fields=listed).endswith("198.51.100.0/24")
    octavia = "addons: {octavia: true}"
    assert words(None, everything, provider=OPENSTACK, fields=octavia) == "80/TCP of a load balancer to everybody"


def test_a_cluster_of_others_has_no_gateways() -> None:
    theirs = "{kind: kubeconfig, context: prod}"
    assert words(None, service(), namespace="default", provider=theirs) == ""
    assert words(None, balancer(), provider=theirs) == "80/TCP of a load balancer to everybody"
