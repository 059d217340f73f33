"""The Ingresses of ports with a host name, beside ACME and cert-manager."""

from __future__ import annotations

from contextlib import nullcontext
from typing import Any

import pytest
from pydantic import ValidationError

from core.kube.rows import DIGEST
from core.machines.artifacts import version_table
from core.model.checks.ingress_hosts import acme_hosts, is_left_to_cert_manager
from core.model.ports.nginx import NGINX_CLASS, PREFIX
from core.model.schema.container_port import ApplicationPort
from core.model.schema.declaration import Declaration
from core.model.schema.versions import VERSIONS
from core.support.errors import Refusal
from core.workloads.pods.ingress.guards import ingress_warnings, refuse_open_ingresses
from core.workloads.pods.publishing import publishing_manifests
from core.workloads.pods.rendering import workload_manifest
from core.workloads.tenant import SOLE_TENANT, Tenant
from tests.unit.workloads.world import World, application, declare, web

ISSUER = {"cert-manager.io/cluster-issuer": "main"}
ENTRY_POINTS = "traefik.ingress.kubernetes.io/router.entrypoints"
PORTS = [
    {"port": 80, "scope": "public", "host": "shop.test"},
    {"port": 81, "scope": "public", "host": "own.test"},
    {"port": 82, "scope": "public", "host": "api.test", "annotations": ISSUER},
    {"port": 83, "scope": "public", "host": "plain.test", "annotations": {ENTRY_POINTS: "web,websecure"}},
]


def declaration() -> Declaration:
    site = {"name": "site", "image": "nginx:1.30", "ports": PORTS}
    secret = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "own.test"}}
    components = [
        {"kind": "KubernetesPod", "name": "web", "cluster": "alpha", "applications": [site]},
        {"kind": "KubernetesManifest", "name": "raw", "cluster": "alpha", "manifests": [secret]},
    ]
    return Declaration.model_validate({"environment": "lab", "provider": {"kind": "nspawn"}, "components": components})


def test_a_port_with_annotations_has_its_own_ingress() -> None:
    ingresses = {
        ingress["metadata"]["name"]: (
            [entry["secretName"] for entry in ingress["spec"]["tls"]],
            {key: text for key, text in ingress["metadata"]["annotations"].items() if key != DIGEST},
        )
        for ingress in publishing_manifests(declaration().pods()[0], "LoadBalancer", SOLE_TENANT, {}, https=True)
    }
    assert ingresses == {
        "web-site": (["shop.test", "own.test"], {ENTRY_POINTS: "websecure"}),
        "web-site.82": (["api.test"], {ENTRY_POINTS: "websecure"} | ISSUER),
        "web-site.83": (["plain.test"], {ENTRY_POINTS: "web,websecure"}),
    }


def test_nothing_is_ordered_for_the_secrets_of_others() -> None:
    assert acme_hosts(declaration(), "alpha") == ["plain.test", "shop.test"]


@pytest.mark.parametrize("value", ["true", "false"])
def test_cert_manager_can_be_switched_off_for_a_port(value: str) -> None:
    port = ApplicationPort(port=80, host="shop.test", annotations={"kubernetes.io/tls-acme": value})
    assert is_left_to_cert_manager(port) == (value == "true")


def test_a_port_without_annotations_is_digested_as_before() -> None:
    assert [*ApplicationPort(port=80).model_dump()] == ["port", "scope", "protocol", "host"]


@pytest.mark.parametrize("fields", [{"annotations": ISSUER}, {"host": "shop.test", "annotations": {DIGEST: "0"}}])
def test_annotations_need_a_host_and_are_not_ours(fields: dict[str, Any]) -> None:
    with pytest.raises(ValidationError):
        ApplicationPort(port=80, **fields)


def shared(*ports: dict[str, Any]) -> list[dict[str, Any]]:
    """The objects that publish these ports in a kubeconfig's cluster."""
    pod = declare(web(application(ports=list(ports)))).pods()[0]
    return list(publishing_manifests(pod, "LoadBalancer", Tenant("shop", "lab.1"), {}))


def test_a_chosen_number_is_the_load_balancers_port_or_the_node_port() -> None:
    ports = {"port": 22, "scope": "public", "published": 2222}, {"port": 53, "scope": "cloud", "published": 30053}
    assert {service["spec"]["type"]: service["spec"]["ports"] for service in shared(*ports)} == {
        "LoadBalancer": [{"name": "22-tcp", "port": 2222, "targetPort": 22, "protocol": "TCP"}],
        "NodePort": [{"name": "53-tcp", "port": 53, "nodePort": 30053, "protocol": "TCP"}],
    }


def test_only_a_wildcard_ranks_below_other_names() -> None:
    exact, wildcard = shared({"port": 80, "scope": "public", "host": ["shop.test", "*.shop.test"]})
    assert (exact["metadata"]["name"], [*exact["metadata"]["annotations"]]) == ("web-site", [DIGEST])
    assert wildcard["metadata"]["name"] == "web-site.80.wildcard"


def test_applications_of_one_pod_reach_each_other_before_it_is_ready() -> None:
    pod = declare(web(application(), application("db", ports=[{"port": 5432, "scope": "host"}]))).pods()[0]
    manifest: Any = workload_manifest(pod, {"site": {}, "db": {}})
    assert manifest["spec"]["template"]["spec"]["hostAliases"] == [{"ip": "127.0.0.1", "hostnames": ["site", "db"]}]


LOGIN = {f"{PREFIX}auth-url": "https://login.test"}
OURS = {"ingressClassName": NGINX_CLASS}


@pytest.mark.parametrize(
    ("default", "annotations", "spec", "refusal", "warning"),
    [
        ("k8s.io/ingress-nginx", LOGIN, {}, "", ""),
        ("haproxy.org/ingress-controller", LOGIN, {}, "does not read", "does not read"),
        ("nginx.org/ingress-controller", LOGIN, {}, "does not read", "does not read"),
        ("haproxy.org/ingress-controller", {f"{PREFIX}proxy-body-size": "8m"}, {}, "", "does not read"),
        ("k8s.io/ingress-nginx", LOGIN, {"ingressClassName": "unknown"}, "", "it is not known whether"),
        ("", LOGIN, {}, f"give it the class {NGINX_CLASS}", "does not read"),
        ("", LOGIN, OURS, "", ""),
        ("", LOGIN, OURS | {"defaultBackend": {"service": {}}}, "`defaultBackend`", "`defaultBackend`"),
        ("", {f"{PREFIX}denylist-source-range": "10.0.0.0/8"}, OURS, "would do nothing", "would do nothing"),
        ("", {f"{PREFIX}load-balance": "ewma"}, OURS, "", "would do nothing"),
    ],
)
async def test_a_guard_that_would_be_passed_over_is_refused(
    world: World, *, default: str, annotations: dict[str, str], spec: dict[str, Any], refusal: str, warning: str
) -> None:
    """`default` is the controller of a default class that the document brings."""
    marked = {"name": "theirs", "annotations": {"ingressclass.kubernetes.io/is-default-class": "true"}}
    theirs = {"apiVersion": "networking.k8s.io/v1", "kind": "IngressClass", "metadata": marked}
    raw = {"kind": "KubernetesManifest", "name": "raw", "manifests": [theirs | {"spec": {"controller": default}}]}
    guarded = application(ports=[{"port": 80, "scope": "public", "host": "shop.test", "annotations": LOGIN}])
    world.exists = False
    context = world.site(declare(web(guarded), *([raw] if default else [])))
    ingress = {"kind": "Ingress", "metadata": {"name": "shop", "annotations": annotations}, "spec": spec}

    assert [warning in text for text in await ingress_warnings(context, [ingress])] == [True] * bool(warning)
    with pytest.raises(Refusal, match=refusal) if refusal else nullcontext():
        await refuse_open_ingresses(context, [ingress])


@pytest.mark.parametrize("minor", VERSIONS)
def test_traefik_serves_nothing_if_the_secret_of_a_login_is_deleted(minor: str) -> None:
    """Earlier ones serve the page without the login (pkg/provider/kubernetes/ingress-nginx/build.go)."""
    assert [*map(int, version_table().versions(minor)["traefik"].split("."))] >= [3, 7, 5]
