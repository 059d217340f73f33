"""Names between applications, host names with paths, and chosen numbers; the tests build on each other."""

from __future__ import annotations

import asyncio
import json
import ssl
from http.client import HTTPConnection
from socket import create_connection

from core.kube.client import paths
from core.progress.plan_summary import plan_summary
from core.providers.simulated.provider import lowest_port
from tests.simulator.applications.conftest import Applications
from tests.simulator.applications.documents import CLUSTER, Part, application, document, host, pod, port

NGINX = "nginx.ingress.kubernetes.io/"
SECURE = CLUSTER | {"acme": {"email": "ops@example.org"}}
DOCUMENT = document(CLUSTER, pod("data", application("db", port(5432, "internal"))))

SITE = application("site", port(80) | {"host": ["example.org", "example.net"], "redirect_from": "www.example.org"})
API = application("api", port(80) | {"host": "example.org", "path": "/api"})
LOGIN = {f"{NGINX}auth-type": "basic", f"{NGINX}auth-secret": "logins"}


def raw(*objects: Part) -> Part:
    return {"kind": "KubernetesManifest", "name": "raw", "cluster": "alpha", "manifests": list(objects)}


def inner(name: str, of: str, number: int = 80) -> Part:
    return pod(of, application(name, port(number, "internal")))


async def planned(lab: Applications, text: str) -> str:
    """Everything that the plan of a document says."""
    await lab.backend.documents.apply(text, "lab.yaml")
    return json.dumps(await lab.plan(), ensure_ascii=False)


async def reached(lab: Applications, name: str, number: int) -> str | None:
    """The pod to which a name and a port lead in the cluster."""
    if (alias := await lab.object("v1", "services", name)) is None:
        return None
    target, _, domain = alias["spec"]["externalName"].partition(".")
    service = await lab.object("v1", "services", target)
    assert service and domain == "default.svc.cluster.local"
    assert (number, number) in [(each["port"], each["targetPort"]) for each in service["spec"]["ports"]]
    return str(service["spec"]["selector"]["id"])


async def visit(lab: Applications, url: str) -> tuple[int, str]:
    """The status of a page at the gateway, with where it redirects to, or else its text."""
    async with lab.cluster() as cluster:
        service = await cluster.get(paths.item("v1", "services", "kube-system", "gondolier-ingress"))
    assert service
    return await asyncio.to_thread(_get, service["status"]["loadBalancer"]["ingress"][0]["ip"], url)


def _get(address: str, url: str) -> tuple[int, str]:
    scheme, _, name, path = url.split("/", 3)
    number = 443 if scheme == "https:" else 80
    connection = HTTPConnection(name)
    connection.sock = create_connection((address, number if number >= lowest_port() else number + 10000), 30)
    if number == 443:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        connection.sock = context.wrap_socket(connection.sock, server_hostname=name)
    connection.request("GET", f"/{path}")
    with connection.getresponse() as answer:
        return answer.status, answer.getheader("Location") or answer.read().decode()


async def test_each_application_has_its_name_and_its_own_port(lab: Applications) -> None:
    replicas = await lab.uids("data")
    await lab.deployed_as(
        document(CLUSTER, pod("data", application("db", port(5432, "internal"))), inner("one", "a"), inner("two", "b"))
    )
    assert [await reached(lab, *place) for place in (("db", 5432), ("one", 80), ("two", 80))] == ["data", "a", "b"]
    assert await lab.uids("data") == replicas
    numbers = {(await lab.endpoint(name, "internal")).port for name in "ab"}
    assert len(numbers) == 2


async def test_a_namesake_is_reported_and_takes_nothing(lab: Applications) -> None:
    text = document(CLUSTER, inner("one", "first"), inner("one", "a"), inner("new", "b"), inner("new", "c"))
    plan = await planned(lab, text)
    assert "first/one and a/one share the name `one`, so it leads to a/one" in plan
    assert "b/new and c/new share the name `new`, so for other pods it leads to none" in plan
    await lab.deployed_as(text)
    assert [await reached(lab, name, 80) for name in ("one", "new", "two", "db")] == ["a", None, None, None]

    await lab.deployed_as(document(CLUSTER, inner("one", "first"), inner("new", "a")))
    assert [await reached(lab, name, 80) for name in ("one", "new")] == ["first", "a"]


async def test_a_manifests_service_takes_the_name_and_gives_it_back(lab: Applications) -> None:
    spec = {"selector": {"id": "other"}, "ports": [{"port": 7000}]}
    service = {"apiVersion": "v1", "kind": "Service", "metadata": {"name": "one"}, "spec": spec}
    await lab.deployed_as(document(CLUSTER, inner("one", "first"), raw(service)))
    live = await lab.object("v1", "services", "one")
    assert live and (live["spec"]["type"], live["spec"]["selector"]) == ("ClusterIP", {"id": "other"})
    assert "a manifest's Service has that name" in await planned(
        lab, document(CLUSTER, inner("one", "first", 81), raw(service))
    )

    await lab.deployed_as(document(CLUSTER, inner("one", "first")))
    assert await reached(lab, "one", 80) == "first"


async def test_a_chosen_number_is_planned_served_and_taken_from_nobody(lab: Applications) -> None:
    forge = application("forge", port(22) | {"published": 2222})
    text = document(CLUSTER, pod("git", forge), inner("other", "a", 2222), host(forge))
    await lab.backend.documents.apply(text, "lab.yaml")
    opens = plan_summary((await lab.backend.plans.deployment("lab")).steps)["Opens"]
    assert {*opens.removeprefix("to everybody: ").split(", ")} == {"git/forge at 2222/TCP", "box/forge at 2222/TCP"}
    await lab.deployed_as(text)
    for component in ("git", "box"):
        endpoint = await lab.endpoint(component, "public")
        reader, writer = await asyncio.open_connection(endpoint.address, 2222)
        writer.write(b"hello\n")
        assert endpoint.port == 2222 and (await reader.readline()).startswith(b"forge ")
        writer.close()
    assert (await reached(lab, "forge", 22), await reached(lab, "other", 2222)) == ("git", "a")

    kept, rival = application("forge", port(22)), application("rival", port(23) | {"published": 2222})
    plan = await planned(lab, document(CLUSTER, pod("git", kept), pod("new", rival), host(kept, rival)))
    assert "new/rival cannot be published at 2222/TCP: port 22 of git/forge has it" in plan
    assert "box/rival cannot be published at 2222/TCP: port 22 of box/forge has it" in plan


async def test_names_paths_and_redirections_are_served_with_certificates(lab: Applications) -> None:
    await lab.deployed_as(
        document(CLUSTER, pod("old", application("old", port(80) | {"host": "old.example.org"}))), "box"
    )
    assert "<h1>old</h1>" in (await visit(lab, "http://old.example.org/"))[1]
    text = document(SECURE, pod("web", SITE), pod("back", API))
    await lab.backend.documents.apply(text, "lab.yaml")
    routes = {(each["route"], each["port"]) for step in await lab.plan() for each in step["opens"] if each["route"]}
    names = ("example.org", "example.net", "example.org/api", "www.example.org")
    assert routes == {(name, 443) for name in names} | {("www.example.org", 80)}
    await lab.deployed_as(text)
    assert not any("do not serve it yet" in line for line in lab.report.texts)

    pages = {
        "example.org/": "site",
        "example.net/api": "site",
        "example.org/api/1": "api",
        "example.org/apiary": "site",
    }
    for page, name in pages.items():
        assert f"<h1>{name}</h1>" in (await visit(lab, f"https://{page}"))[1]
    assert await visit(lab, "http://www.example.org/a?b=c") == (308, "https://example.org/a?b=c")
    assert await visit(lab, "http://example.net/a") == (301, "https://example.net/a")
    assert (await visit(lab, "https://other.example.org/"))[0] == 404
    assert all([await lab.object("v1", "secrets", name) for name in names if "/" not in name])
    assert (await lab.condition("HostCertificatesValid"))[0] == "True"
    public = [each for name in ("web", "back") for each in await lab.endpoints(name) if each.port == 443]
    assert [each.address + each.path for each in public] == list(names[:3])
    assert (await lab.backend.environments.status("lab")).health == "well"


async def test_a_login_is_asked_or_nothing_is_served(lab: Applications) -> None:
    admin = pod("admin", application("admin", port(80) | {"host": "admin.example.org", "annotations": LOGIN}))
    secret = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "logins"}, "stringData": {"auth": "ada:x"}}
    assert not (await lab.deploy(document(SECURE, admin))).good
    assert "needs the Secret logins" in "\n".join(lab.report.texts)
    assert await lab.object("networking.k8s.io/v1", "ingresses", "admin-admin.80") is None

    await lab.deployed_as(document(SECURE, admin, raw(secret)))
    assert (await visit(lab, "https://admin.example.org/"))[0] == 401
    assert (await lab.backend.environments.status("lab")).health == "well"

    async with lab.cluster() as cluster:
        await cluster.delete(paths.item("v1", "secrets", "default", "logins"))
    assert (await visit(lab, "https://admin.example.org/"))[0] == 404
    assert (await lab.backend.environments.status("lab")).health == "down"


async def test_a_manifests_login_needs_the_class_that_asks_for_it(lab: Applications) -> None:
    backend = {"service": {"name": "web-site", "port": {"number": 80}}}
    rule = {"host": "raw.example.org", "http": {"paths": [{"path": "/", "pathType": "Prefix", "backend": backend}]}}
    metadata = {"name": "raw", "annotations": {f"{NGINX}allowlist-source-range": "198.51.100.0/24"}}
    ingress: Part = {"apiVersion": "networking.k8s.io/v1", "kind": "Ingress", "metadata": metadata}
    outcome = await lab.deploy(document(SECURE, pod("web", SITE), raw(ingress | {"spec": {"rules": [rule]}})))
    assert not outcome.good
    assert "Ingress raw would be open" in "\n".join([*lab.report.texts, outcome.message])
    assert await lab.object("networking.k8s.io/v1", "ingresses", "raw") is None

    spec = {"rules": [rule], "ingressClassName": "gondolier-nginx"}
    text = document(SECURE, pod("web", SITE), raw(ingress | {"spec": spec}))
    await lab.backend.documents.apply(text, "lab.yaml")
    opens = [each for step in await lab.plan() for each in step["opens"] if each["route"] == "raw.example.org"]
    assert {each["sources"] for each in opens} == {("198.51.100.0/24",)}
    await lab.deployed_as(text)
    assert (await visit(lab, "https://raw.example.org/"))[0] == 403
