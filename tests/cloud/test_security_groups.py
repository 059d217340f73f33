"""Clusters behind the rules that Neutron enforces. Servers are containers; the tests run in order."""

from __future__ import annotations

import json
import subprocess
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

import pytest

from tests.cloud.containers import Containers, containers
from tests.cloud.host import NAME, NAMESPACE, OPERATOR, STRANGER, Cloud, cloud_running
from tests.cloud.internet import certify_registries, internet
from tests.cloud.namespaces import inside
from tests.cloud.ports import echoes, ip, listening, neighbour, reachable
from tests.kubernetes.applications import ECHO, SIDE, Part, pod
from tests.kubernetes.authority import Authority, authority_running
from tests.kubernetes.lab import Lab, Wire
from tests.kubernetes.probes import curl, eventually
from tests.mirror import store
from tests.vms.deployment import ENVIRONMENT, logged

pytestmark = pytest.mark.long

SHARED, SHOP, POD_MTU = "10.76.0.5", "shop.example.test", 1400

LAYOUTS: dict[str, Part] = {
    "calico": {"workers": {"count": 1}, "gateways": {"count": 2, "address": SHARED}},
    "flannel": {"control_plane": {"count": 3}, "workers": {"count": 0}, "gateways": {"count": 0, "address": SHARED}},
}

PUBLIC, PRIVATE, DATAGRAMS = {80, 443}, 8081, 5353
"""The ports of the ingress controller, and those whose scope is `cloud` at first."""

_PROBE = {"name": "probe", "image": "busybox:1.36", "command": ["httpd", "-f", "-p", "8080", "-h", "/bin"]}
_PROBES = {
    "apiVersion": "apps/v1",
    "kind": "DaemonSet",
    "metadata": {"name": "probe"},
    "spec": {
        "selector": {"matchLabels": {"app": "probe"}},
        "template": {
            "metadata": {"labels": {"app": "probe"}},
            "spec": {"containers": [_PROBE], "tolerations": [{"operator": "Exists"}]},
        },
    },
}


@dataclass(frozen=True)
class Site:
    """A cluster with a pod on every machine; `before` is what its project had."""

    cloud: Cloud
    lab: Lab
    machines: Containers
    authority: Authority
    pod_network: str
    before: dict[str, list[str]]

    def up(self, scope: str = "cloud", **provider: object) -> str:
        cluster = {"kind": "KubernetesCluster", "name": "alpha", "version": store.kubernetes()}
        shop = {"name": "shop", "image": "nginx:1.30", "ports": [{"port": 80, "scope": "public", "host": SHOP}]}
        components = [
            {**cluster, "network": self.pod_network, **LAYOUTS[self.pod_network], **self.authority.fields},
            pod("web", shop, replicas=3),
            pod("tools", *(tool | {"ports": [tool["ports"][0] | {"scope": scope}]} for tool in (SIDE, ECHO))),
            {"kind": "KubernetesManifest", "name": "probes", "cluster": "alpha", "manifests": [_PROBES]},
        ]
        provider |= {"kind": "openstack", "cloud": NAME, "flavor": "m1.medium", "image": "debian-13"}
        document = {"environment": ENVIRONMENT, "provider": provider | {"access": [f"{OPERATOR}/32"]}}
        (file := self.lab.home / "site.yaml").write_text(json.dumps(document | {"components": components}))
        return logged(self.lab, "up", str(file), "--yes")

    def kubectl(self, *words: str) -> str:
        return self.lab.kubectl(self.lab.home / "kubeconfig", *words)

    def items(self, *words: str) -> list[Any]:
        return list(json.loads(self.kubectl("get", "--output=json", *words))["items"])

    @property
    def nodes(self) -> list[Any]:
        """As in the status, each with the set of its `roles`."""
        nodes = self.lab.component(ENVIRONMENT, "alpha")["nodes"]
        assert len(nodes) >= 3
        return [node | {"roles": {node["role"], *node["extra_roles"]}} for node in nodes]

    @property
    def network_id(self) -> str:
        (network,) = self.cloud.tenant.network.networks(is_router_external=False)
        return str(network.id)

    def floating(self, fixed: str) -> str:
        (address,) = self.cloud.tenant.network.ips(fixed_ip_address=fixed)
        return str(address.floating_ip_address)

    def run(self, node: Any, *words: str) -> str:
        """Run a program in a machine's network namespace."""
        with inside(self.machines.network(node["name"])):
            return subprocess.check_output(words, text=True)

    def ports(self) -> set[int]:
        """All that a machine or a Service might answer on."""
        services = (item["spec"] for item in self.items("services", "-A"))
        node_ports = (port.get("nodePort") for service in services for port in service.get("ports", ()))
        return listening("".join(self.run(node, "ss", "-Hltn") for node in self.nodes)) | set(filter(None, node_ports))


@pytest.fixture(scope="module")
def cloud(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Cloud]:
    with cloud_running(folder := tmp_path_factory.mktemp("cloud"), "fake.FakeDriver") as running:
        (image := folder / "debian-13.raw").write_bytes(bytes(2**20))
        running.add_image(image, "raw")
        yield running


@pytest.fixture(scope="module")
def first_boot(cloud: Cloud) -> str:
    return certify_registries(cloud.folder)


@pytest.fixture(scope="module")
def lab(cloud: Cloud, first_boot: str) -> Iterator[Lab]:
    with internet(cloud) as tenant:
        yield tenant


@pytest.fixture(scope="module", params=LAYOUTS)
def site(request: pytest.FixtureRequest, cloud: Cloud, lab: Lab, first_boot: str) -> Iterator[Site]:
    pebble = Authority(cloud.folder / request.param, wire=Wire(NAMESPACE, registry_address=STRANGER))
    with containers(cloud, first_boot) as machines, authority_running(pebble):
        yield Site(cloud, lab, machines, pebble, request.param, cloud.objects())


def test_the_cluster_is_deployed_and_machines_pass_programs_on(site: Site) -> None:
    assert " fetched /" in site.up()
    (site.lab.home / "kubeconfig").write_text(site.lab.run("kubeconfig", f"{ENVIRONMENT}/alpha"))
    ports = [port for port in site.cloud.tenant.network.ports() if port.device_owner.startswith("compute:")]
    assert [port.is_port_security_enabled for port in ports] == [True] * len(site.nodes)


def test_the_shared_address_gets_a_certificate(site: Site) -> None:
    site.authority.point(SHOP, address := site.floating(SHARED))
    # Each replica of the ingress controller loads it in its own time.
    eventually(lambda: all(site.authority.serial(SHOP, address) for _ in range(10)), "the certificate is served", 300)
    site.up()
    assert site.lab.plan(ENVIRONMENT) == []
    assert "web-" in site.authority.fetch(SHOP, address)


def test_from_outside_only_ssh_the_api_and_public_ports_answer(site: Site) -> None:
    ports = site.ports()
    assert ports >= {2379, 2380, 10250, PRIVATE}
    for node in site.nodes:
        public = PUBLIC if "gateway" in node["roles"] else set()
        operated = {22, 6443} if "control-plane" in node["roles"] else {22}
        assert reachable(site.floating(node["address"]), ports, OPERATOR) == public | operated, node["name"]
        assert reachable(site.floating(node["address"]), ports, STRANGER) == public, node["name"]
    assert reachable(site.floating(SHARED), ports, STRANGER) == PUBLIC
    assert not echoes(site.floating(SHARED), DATAGRAMS)


def test_a_neighbour_reaches_only_ssh_and_the_published_ports(site: Site) -> None:
    """SSH is open to the machines' network, in which the gateways are jump hosts."""
    nodes, ports = site.nodes, site.ports()
    with neighbour(site.cloud, site.network_id) as machine, inside(machine):
        assert curl(f"http://{SHARED}:{PRIVATE}/") == "beside\n"
        assert echoes(SHARED, DATAGRAMS)
        for node in nodes:
            published = PUBLIC | {PRIVATE} if "gateway" in node["roles"] else set()
            assert reachable(node["address"], ports) == published | {22}, node["name"]


def test_another_network_on_the_router_reaches_only_public_ports(site: Site) -> None:
    neutron, ports = site.cloud.tenant.network, site.ports()
    (router,), network = neutron.routers(), neutron.create_network(name="other")
    subnet = neutron.create_subnet(network_id=network.id, ip_version=4, cidr="10.76.1.0/24", is_dhcp_enabled=False)
    neutron.add_interface_to_router(router, subnet=subnet.id)
    try:
        with neighbour(site.cloud, network.id) as machine, inside(machine):
            eventually(lambda: reachable(SHARED, PUBLIC) == PUBLIC, "the router forwards")
            assert reachable(SHARED, ports) == PUBLIC
    finally:
        neutron.remove_interface_from_router(router, subnet=subnet.id)
        neutron.delete_network(network)


def test_port_security_drops_an_address_that_a_machine_does_not_have(site: Site) -> None:
    """So it would drop those of pods, if they were not encapsulated."""
    unused = site.cloud.tenant.network.create_port(network_id=site.network_id)
    address = unused.fixed_ips[0]["ip_address"]
    with neighbour(site.cloud, site.network_id) as machine:
        site.cloud.tenant.network.delete_port(unused)
        ip(machine, f"address add {address}/32 dev host0")
        with inside(machine):
            assert (reachable(SHARED, PUBLIC), reachable(SHARED, PUBLIC, address)) == (PUBLIC, set())


def test_full_packets_pass_between_the_pods_of_all_machines(site: Site) -> None:
    site.kubectl("rollout", "status", "daemonset/probe")
    pods = {item["metadata"]["name"]: item["status"]["podIP"] for item in site.items("pods", "--selector=app=probe")}
    assert len(pods) == len(site.nodes)
    before = [fragments(site, node) for node in site.nodes]
    for name in pods:
        assert int(site.kubectl("exec", name, "--", "cat", "/sys/class/net/eth0/mtu")) == POD_MTU
        for address in pods.values():
            download = f"timeout 60 wget -q -O - http://{address}:8080/busybox | cmp - /bin/busybox"
            site.kubectl("exec", name, "--", "sh", "-ec", f"ping -c 1 -s {POD_MTU - 28} {address}; {download}")
        site.kubectl("exec", name, "--", "nslookup", "-type=a", "kubernetes.default.svc.cluster.local")
    assert [fragments(site, node) for node in site.nodes] == before


def test_the_first_pods_of_a_machine_have_that_mtu_too(site: Site) -> None:
    for node in site.nodes:
        links = json.loads(site.run(node, "ip", "-json", "link", "show", "type", "veth"))
        assert {link["mtu"] for link in links if link["ifname"] != "host0"} == {POD_MTU}, node["name"]


def fragments(site: Site, node: Any) -> str:
    """How many a machine has made."""
    return site.run(node, "nstat", "--ignore", "--noupdate", "--zeros", "IpFragCreates").split()[-2]


def test_the_metrics_of_every_kubelet_arrive(site: Site) -> None:
    count = len(site.nodes)
    eventually(lambda: len(site.items("nodes.metrics.k8s.io")) == count, "all nodes have metrics", 120)


def test_ports_open_for_public_access_and_close_again(site: Site) -> None:
    address, ports = site.floating(SHARED), PUBLIC | {PRIVATE}
    site.up("public", public_access=[f"{STRANGER}/32"])
    eventually(lambda: reachable(address, ports, STRANGER) == ports, "the port is open")
    eventually(lambda: echoes(address, DATAGRAMS, STRANGER), "datagrams pass")
    eventually(lambda: not reachable(address, ports, OPERATOR), "the ports are closed to others")
    site.up()
    eventually(lambda: reachable(address, ports, STRANGER) == PUBLIC, "the port is closed")


def test_machines_and_the_api_are_reached_through_a_gateway(site: Site) -> None:
    site.up(reach="gateway")
    assert site.lab.plan(ENVIRONMENT) == []
    site.lab.run("status", ENVIRONMENT, "--check")


def test_the_floating_address_follows_the_shared_one(site: Site) -> None:
    (holder,) = (node for node in site.nodes if site.run(node, "ip", "address", "show", "to", SHARED))
    address = site.floating(SHARED)
    site.run(holder, "ip", "link", "set", "host0", "down")
    try:
        eventually(lambda: bool(site.authority.serial(SHOP, address)), "another gateway answers", 180)
    finally:
        ip(site.machines.network(holder["name"]), "link set host0 up", "route replace default via 10.76.0.1")


def test_destroy_leaves_nothing(site: Site) -> None:
    logged(site.lab, "destroy", ENVIRONMENT, "--yes")
    assert site.cloud.objects() == site.before
