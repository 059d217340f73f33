"""Flux and the Prometheus operator, deployed as they are published, on two machines with firewalls and WireGuard.

The tests are one story. `tests/apiserver/test_flux.py` has the cases in which Flux and a document name the same object.
"""

from __future__ import annotations

import json
import shutil
from collections.abc import Iterator
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import Any

import pytest
import yaml

from tests import flux, git_server
from tests.flux import as_files, settings
from tests.kubernetes.fence import fence, unfence
from tests.kubernetes.inventory_machines import Entry, machines
from tests.kubernetes.lab import Lab, Wire, document, public_url, registry_running
from tests.kubernetes.metrics import guide_blocks
from tests.kubernetes.probes import eventually, fetch
from tests.mirror import operators
from tests.releases import Part, claim, manifest

pytestmark = [pytest.mark.long, pytest.mark.timeout(900)]

WIRE = Wire("flux-registry", "fluxreg0", "fluxreg1", "10.78.61.1", "10.78.61.2")
OWNER, BRIDGE, SUBNET, MEMORY = "steered", "steered", "10.203.0.0/24", "4G"
IMAGES = ("pause", "coredns", "local-path", "busybox", "nginx", "calico-node", "calico-cni", "calico-kube-controllers")
PROMETHEUS = "/api/v1/namespaces/kube-system/pods/prometheus-main-0:9090/proxy/api/v1"

METRICS = {
    "kubelet": ("kubelet_node_name", 2),
    "cadvisor": ("machine_memory_bytes", 2),
    "kube-apiserver": ("apiserver_request_total", 1),
    "kube-controller-manager": ("workqueue_adds_total", 1),
    "kube-scheduler": ("scheduler_pending_pods", 1),
    "etcd": ("etcd_server_has_leader", 1),
    "kube-proxy": ("kubeproxy_sync_proxy_rules_last_timestamp_seconds", 2),
    "coredns": ("coredns_build_info", 0),
}
"""For each job of the guide a metric, and the number of daemons that have it; CoreDNS's is that of its pods."""


@dataclass
class Site:
    lab: Lab
    folder: Path
    hosts: dict[str, Entry]
    repository: git_server.Repository

    def operators(self) -> list[Part]:
        """The source and the Kustomization are in a component whose name comes before that of their controllers."""
        sync = manifest("apps", flux.git_source(self.repository, "default"), flux.kustomization("default"))
        controllers = {"kind": "KubernetesManifest", "name": "flux", "files": ["flux/install"]}
        return [*yaml.safe_load(guide_blocks()[0]), *(part | {"cluster": "alpha"} for part in (controllers, sync))]

    def apply(self, *components: Part) -> None:
        sizes = {"workers": {"count": 1}, "gateways": {"count": 0}, "addons": {"metrics": False}}
        declared = json.loads(document(self.lab.registry, wireguard=True, expose_metrics=True, **sizes))
        provider = {"kind": "inventory", "machines": list(self.hosts.values())}
        declared |= {"environment": "site", "firewall": {}, "provider": provider}
        declared["components"] += components
        (file := self.folder / "site.yaml").write_text(json.dumps(declared))
        self.lab.run("apply", str(file))

    def kubectl(self, words: str) -> str:
        return self.lab.shell(self.hosts["one"], f"kubectl {words}").strip()

    def data(self, name: str) -> str:
        return self.kubectl(f"get configmap {name} -o 'jsonpath={{.data}}'")

    def prometheus(self, path: str) -> Any:
        return json.loads(self.kubectl(f"get --raw '{PROMETHEUS}/{path}'"))["data"]

    def print_state(self) -> None:
        print(self.kubectl("get pods,pvc,events -A -o wide; kubectl get gitrepo,ks,hr,prometheus -A || true"))
        for namespace, labels in (("flux-system", "app"), ("default", "app.kubernetes.io/version")):
            print(self.kubectl(f"logs -n {namespace} -l {labels} --tail=30 --prefix || true"))
        print(self.kubectl("logs -n kube-system prometheus-main-0 --all-containers --tail=30 || true"))


def reader() -> flux.Object:
    """A Deployment that uses the claim `data`."""
    container = {"name": "reader", "image": "nginx:1.30", "volumeMounts": [{"name": "data", "mountPath": "/data"}]}
    pod = {"containers": [container], "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]}
    labels = {"app": "reader"}
    spec = {"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": pod}}
    return {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "reader"}, "spec": spec}


@pytest.fixture(scope="module")
def site(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Site]:
    folder = tmp_path_factory.mktemp(OWNER)
    operators.write_flux(folder / "flux")
    shutil.copy(operators.prometheus_bundle(), folder)
    (folder / "prometheus.yaml").write_text(guide_blocks()[1])
    request.addfinalizer(partial(unfence, BRIDGE))
    with (
        registry_running(WIRE, IMAGES) as registry,
        git_server.serving(folder / "git", f"{WIRE.registry_address}:8080", WIRE.namespace) as repository,
        machines(OWNER, folder, SUBNET, ("one", "two"), MEMORY, bridge=BRIDGE) as hosts,
    ):
        operators.push_images(registry)
        applied = (settings("theirs", "from Git"), claim("data"), reader(), flux.helm_release("chart", "default"))
        repository.commit(flux.CHART | as_files(*applied))
        (lab := Lab(tmp_path_factory.mktemp("home"), registry)).configure()
        # Only the machines' packages need a way out.
        unfence(BRIDGE)
        (deployed := Site(lab, folder, hosts, repository)).apply()
        lab.run("deploy", "site")
        fence(BRIDGE, WIRE.host_link)
        yield deployed


@pytest.fixture(autouse=True)
def _evidence(request: pytest.FixtureRequest, site: Site) -> Iterator[None]:
    failures = request.session.testsfailed
    yield
    if request.session.testsfailed > failures:
        site.print_state()


def test_one_deployment_installs_the_operators_and_their_objects(site: Site) -> None:
    site.apply(*site.operators())
    print(site.lab.run("deploy", "site"))
    assert site.lab.plan("site") == []


def test_flux_applies_its_repository_and_the_plan_stays_empty(site: Site) -> None:
    site.kubectl("wait kustomization/apps --for=condition=Ready --timeout=400s")
    site.kubectl("wait helmrelease/chart --for=condition=Ready --timeout=200s")
    site.kubectl("wait deployment/reader --for=condition=Available --timeout=200s")
    assert "from Git" in site.data("theirs") and "Hello" in site.data("chart")
    assert site.lab.plan("site") == []
    assert "web-" in fetch(public_url(site.lab.json("endpoints", "site")))
    for name in ("flux", "apps"):
        assert site.lab.component("site", name)["conditions"][0]["status"] == "True"


def test_prometheus_scrapes_every_daemon_by_the_guide(site: Site) -> None:
    site.kubectl("wait -n kube-system prometheus/main --for=condition=Available --timeout=300s")
    dns = len(site.kubectl("get pods -n kube-system -l k8s-app=kube-dns -o name").split())
    expected = {job: count or dns for job, (_, count) in METRICS.items()}

    def scraped() -> dict[str, int]:
        queries = {job: f"query?query={metric}%7Bjob=%22{job}%22%7D" for job, (metric, _) in METRICS.items()}
        results = {job: site.prometheus(query)["result"] for job, query in queries.items()}
        return {job: len({row["metric"]["instance"] for row in rows}) for job, rows in results.items()}

    try:
        eventually(lambda: scraped() == expected, "every daemon's metrics", 180)
    finally:
        targets = site.prometheus("targets?state=active")["activeTargets"]
        print(scraped(), *((each["scrapeUrl"], each["health"], each["lastError"]) for each in targets), sep="\n")
    assert [target["health"] for target in targets] == ["up"] * sum(expected.values())
    assert site.lab.plan("site") == []


async def test_the_console_steers_flux(site: Site, monkeypatch: pytest.MonkeyPatch) -> None:
    for name, value in site.lab.environment.items():
        monkeypatch.setenv(name, value)
    monkeypatch.setenv("KUBECONFIG", str(site.folder / "none"))
    async with flux.console() as user:
        await flux.suspend_resume_and_reconcile(user, site.repository, "default", site.data)
    assert site.lab.plan("site") == []


def test_a_deployment_that_removes_objects_leaves_those_of_flux_alone(site: Site) -> None:
    versions = "get configmap/theirs configmap/chart pvc/data deployment/reader -o 'jsonpath={..resourceVersion}'"
    before = site.kubectl(versions)
    for own in ([manifest("own", settings("ours", "declared")) | {"cluster": "alpha"}], []):
        site.apply(*site.operators(), *own)
        site.lab.run("deploy", "site")
        assert bool(site.kubectl("get configmap ours --ignore-not-found")) == bool(own)
    assert site.kubectl(versions) == before


def test_the_operators_leave_in_one_deployment_which_names_the_lost_claim(site: Site) -> None:
    site.apply()
    assert [loss["name"] for step in site.lab.plan("site") for loss in step["losses"]] == ["alpha/default/data"]
    print(site.lab.run("deploy", "site"))
    definitions = site.kubectl("get customresourcedefinitions -o name")
    assert "fluxcd" not in definitions and "coreos" not in definitions
    eventually(lambda: not site.kubectl("get pvc,statefulsets -A -o name"), "the claim and Prometheus are gone")
    assert site.lab.plan("site") == []
    assert "web-" in fetch(public_url(site.lab.json("endpoints", "site")))
