"""A plan names the ports that it opens or widens, and no others; the tests build on each other."""

from __future__ import annotations

import asyncio
import json
from contextlib import suppress

import pytest
import yaml

from core.progress.plan_summary import Verb, plan_summary
from tests.simulator.applications.conftest import Applications
from tests.simulator.applications.documents import CLUSTER, Part, application, document, host, pod, port

DOCUMENT = document()

SERVICE: Part = {
    "apiVersion": "v1",
    "kind": "Service",
    "metadata": {"name": "raw"},
    "spec": {"selector": {"id": "db"}, "ports": [{"name": "a", "port": 7000, "targetPort": 5432}]},
}


def with_scope(scope: str, *others: Part, image: str = "nginx:1.29") -> str:
    database = application("sql", port(5432, scope), image=image)
    return document(CLUSTER, pod("db", database), host(application("cache", port(6379, scope), image=image)), *others)


def raw(*objects: Part) -> Part:
    return {"kind": "KubernetesManifest", "name": "raw", "cluster": "alpha", "manifests": list(objects)}


async def opens(lab: Applications, text: str, verb: Verb = "Opens") -> str:
    await lab.backend.documents.apply(text, "lab.yaml")
    return plan_summary((await lab.backend.plans.deployment("lab")).steps)[verb]


async def accepts(address: str, number: int) -> bool:
    with suppress(ConnectionRefusedError):
        _, writer = await asyncio.open_connection(address, number)
        writer.close()
        return True
    return False


async def test_a_first_plan_has_the_ports_that_answer_afterwards(lab: Applications) -> None:
    assert await opens(lab, with_scope("internal")) == "nothing"
    await opens(lab, with_scope("cloud"))
    planned = sorted((opening for step in await lab.plan() for opening in step["opens"]), key=str)
    common = {"protocol": "TCP", "sources": ("network",), "route": "", "last_port": None}
    assert planned == [
        common | {"what": "box/cache", "port": 6379, "target_port": 6379, "where": "host", "place": "box"},
        common | {"what": "db/sql", "port": 5432, "target_port": 5432, "where": "gateways", "place": "alpha"},
    ]
    await lab.deployed_as(with_scope("cloud"))
    for opening in planned:
        endpoint = await lab.endpoint(opening["what"].partition("/")[0], "cloud")
        assert await accepts(endpoint.address, opening["port"])


async def test_only_a_wider_scope_opens_something(lab: Applications) -> None:
    assert await opens(lab, with_scope("cloud", image="nginx:1.30")) == "nothing"
    assert await opens(lab, with_scope("internal")) == "nothing"
    widened = await opens(lab, with_scope("public"))
    assert widened.startswith("to everybody: ")
    assert {*widened.partition(": ")[2].split(", ")} == {"db/sql at 5432/TCP", "box/cache at 6379/TCP"}

    await lab.deployed_as(with_scope("internal"))
    assert (await opens(lab, with_scope("public"))).count("/TCP") == 2


async def test_the_objects_of_a_manifest(lab: Applications) -> None:
    plain = with_scope("internal", raw(SERVICE))
    assert await opens(lab, plain) == "nothing"
    await lab.deployed_as(plain)
    opened = json.loads(plain)
    opened["components"][0]["gateways"]["open_ports"] = [{"port": 7000}]
    assert await opens(lab, json.dumps(opened)) == "to everybody: Service default/raw at 7000/TCP"
    await lab.deployed_as(json.dumps(opened))
    assert await opens(lab, plain, "Closes") == "to everybody: Service default/raw at 7000/TCP"
    await lab.deployed_as(plain)
    on_nodes = SERVICE | {"spec": SERVICE["spec"] | {"type": "NodePort"}}
    assert await opens(lab, with_scope("internal", raw(on_nodes))) == (
        "to everybody: Service raw at a node port for 7000/TCP"
    )
    await lab.deployed_as(with_scope("internal", raw(on_nodes)))
    labelled = on_nodes | {"metadata": {"name": "raw", "labels": {"tier": "data"}}}
    assert await opens(lab, with_scope("internal", raw(labelled))) == "nothing"


async def test_gateways_that_begin_to_serve_the_load_balancers_of_a_cluster(lab: Applications) -> None:
    balancer = SERVICE | {
        "metadata": {"name": "raw", "namespace": "kube-public"},
        "spec": SERVICE["spec"] | {"type": "LoadBalancer"},
    }

    def with_gateways(**fields: object) -> str:
        return document(CLUSTER | {"gateways": CLUSTER["gateways"] | fields}, raw(balancer))

    await lab.deployed_as(with_gateways(load_balancers=False), "box")
    assert await opens(lab, with_gateways()) == "to everybody: Service kube-public/raw at 7000/TCP"
    await lab.deployed_as(with_gateways())
    assert await opens(lab, with_gateways(count=2)) == "nothing"


async def test_the_ingress_controller_opens_its_ports_once(lab: Applications) -> None:
    text = document(CLUSTER | {"addons": {"ingress": True}})
    expected = "to everybody: the ingress controller at 80/TCP and 443/TCP"
    assert await opens(lab, text) == expected
    await lab.backend.documents.apply(text.replace('"lab"', '"new"'), "new.yaml")
    assert plan_summary((await lab.backend.plans.deployment("new")).steps)["Opens"] == expected


async def test_a_pod_in_a_cluster_of_others(lab: Applications, monkeypatch: pytest.MonkeyPatch) -> None:
    await lab.backend.documents.apply(with_scope("internal", raw(SERVICE)), "lab.yaml")
    (file := lab.home / "kubeconfig").write_text(await lab.backend.kubeconfigs.text("lab", "alpha"))
    monkeypatch.setenv("KUBECONFIG", str(file))
    provider = {"kind": "kubeconfig", "context": yaml.safe_load(file.read_text())["current-context"]}
    site = application(
        "site", port(80) | {"host": "shop.example.org"}, port(81), port(82, "cloud"), port(83, "internal")
    )
    guest = {"kind": "KubernetesPod", "name": "store", "applications": [site]}
    text = json.dumps({"environment": "guest", "provider": provider, "components": [guest]})
    await lab.backend.documents.apply(text, "guest.yaml")
    assert plan_summary((await lab.backend.plans.deployment("guest")).steps)["Opens"] == (
        "to everybody: store/site at a node port for 82/TCP and 81/TCP of a load balancer "
        "and a node port for 81/TCP and shop.example.org"
    )
