"""Flux's real controllers beside deployments, as processes at a real API server: who may change and delete what."""

from __future__ import annotations

import asyncio
import json
import re
import subprocess
from collections.abc import AsyncIterator, Iterator
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest

from core.kube.client.api import Cluster
from tests import flux, git_server
from tests.apiserver.deploying import Administrator, User, operator_of
from tests.apiserver.servers import _process
from tests.flux import as_files, settings
from tests.mirror import operators
from tests.mirror.build import programs_of
from tests.ports import free_port
from tests.releases import Part, claim, manifest, release

pytestmark = [pytest.mark.long, pytest.mark.timeout(900)]


@dataclass
class Site:
    """An environment that declares a source and a Kustomization, and the repository that they read."""

    user: Administrator
    repository: git_server.Repository
    kubeconfig: Path

    @property
    def sync(self) -> Part:
        namespace = self.user.namespace
        return manifest("sync", flux.git_source(self.repository, namespace), flux.kustomization(namespace))

    def kubectl(self, *words: str) -> str:
        place = (f"--kubeconfig={self.kubeconfig}", "-n", self.user.namespace)
        return subprocess.check_output([programs_of("kubernetes") / "kubectl", *place, *words], text=True)

    def push(self, files: dict[str, Any]) -> None:
        """Commit, and wait until Flux has applied that."""
        commit = self.repository.commit(files)
        self.kubectl("annotate", "--overwrite", "gitrepository/site", f"reconcile.fluxcd.io/requestedAt={commit}")
        self.wait("kustomization/apps", f"jsonpath={{.status.lastAppliedRevision}}=main@sha1:{commit}")

    def wait(self, name: str, state: str = "condition=Ready") -> None:
        self.kubectl("wait", name, f"--for={state}", "--timeout=100s")

    def uid(self, name: str) -> str:
        """The uid of an object, "" if it is gone or going."""
        live = json.loads(self.kubectl("get", name, "--ignore-not-found", "-o", "json") or '{"metadata": {}}')
        return "" if "deletionTimestamp" in live["metadata"] else str(live["metadata"].get("uid", ""))

    def data(self, name: str) -> str:
        return self.kubectl("get", "configmap", name, "-o", "jsonpath={.data}")


@pytest.fixture(scope="module")
def controllers(config: dict[str, Any], place: Path, tmp_path_factory: pytest.TempPathFactory) -> Iterator[None]:
    """Flux is deployed as it is published; without kubelets, its controllers run beside the API server."""
    assert config
    folder = tmp_path_factory.mktemp("flux")
    user = User(folder, place / "kubeconfig", "platform")
    user.declare(f"{{kind: KubernetesManifest, name: flux, files: [{operators.write_flux(folder / 'flux')}]}}")
    user.run("deploy", "platform")
    assert user.changes() == []
    storage = f"127.0.0.1:{free_port()}"
    own = {"source-controller": [f"--storage-{key}={storage}" for key in ("addr", "adv-addr")]}
    own["source-controller"].append(f"--storage-path={tmp_path_factory.mktemp('artifacts')}")
    with ExitStack() as stack:
        stack.enter_context(pytest.MonkeyPatch.context()).setenv("KUBECONFIG", str(place / "kubeconfig"))
        for name in operators.CONTROLLERS:
            flags = ["--metrics-addr=0", "--health-addr=0", "--requeue-dependency=2s", *own.get(name, ())]
            stack.enter_context(_process(folder, [str(programs_of(name) / name), *flags]))
        yield


@pytest.fixture
async def site(
    controllers: None, cluster: Cluster, place: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> AsyncIterator[Site]:
    del controllers
    monkeypatch.setenv("PATH", f"{programs_of('kubernetes')}", prepend=":")
    with git_server.serving(tmp_path / "git", f"127.0.0.1:{free_port()}") as repository:
        async with operator_of(cluster, place, tmp_path, monkeypatch) as user:
            repository.commit(flux.CHART | as_files(settings("theirs", "from Git")))
            await user.deploy((site := Site(user, repository, place / "kubeconfig")).sync)
            site.wait("kustomization/apps")
            yield site


def run_advice(message: str) -> None:
    """Run the command that a message offers."""
    subprocess.run(re.findall(r"`(kubectl [^`]+)`", message)[0], shell=True, check=True)


async def test_neither_changes_nor_prunes_the_objects_of_the_other(site: Site) -> None:
    await site.user.deploy(site.sync, manifest("own", settings("ours", "declared"), settings("brief", "declared")))
    site.push(as_files(settings("passing", "from Git")))
    before = [site.kubectl("get", "configmap", name, "-o", "yaml") for name in ("ours", "theirs")]
    site.push({"apps/passing.yaml": None})
    await site.user.deploy(site.sync, manifest("own", settings("ours", "declared")))
    assert not site.uid("configmap/passing") and not site.uid("configmap/brief")
    assert [site.kubectl("get", "configmap", name, "-o", "yaml") for name in ("ours", "theirs")] == before


async def test_a_claim_moves_from_git_to_the_document(site: Site) -> None:
    site.push(as_files(claim("data")))
    uid, own = site.uid("pvc/data"), manifest("own", claim("data"))
    message = await site.user.failure(site.sync, own)
    assert f"but by Flux Kustomization {site.user.namespace}/apps" in message
    run_advice(message)
    await site.user.deploy(site.sync, own)
    site.push(as_files(settings("theirs", "the claim is still in Git")))
    site.push({"apps/data.yaml": None})
    assert site.uid("pvc/data") == uid
    assert await site.user.losses(site.sync) == [f"{site.user.namespace}/data"]


async def test_objects_move_from_the_document_to_git(site: Site) -> None:
    await site.user.deploy(site.sync, manifest("own", claim("data"), settings("moving", "declared")))
    uids = [site.uid("pvc/data"), site.uid("configmap/moving")]
    site.push(as_files(claim("data"), settings("moving", "from Git")))
    plan = await site.user.plan(site.sync, manifest("own", claim("data"), settings("moving", "changed")))
    assert f"Flux Kustomization {site.user.namespace}/apps also applies ConfigMap" in plan
    assert await site.user.losses(site.sync) == []
    await site.user.deploy(site.sync)
    assert [site.uid("pvc/data"), site.uid("configmap/moving")] == uids
    assert "gondolier" not in site.kubectl("get", "configmap/moving", "-o", "yaml")


async def test_a_release_moves_from_the_document_to_flux(site: Site) -> None:
    namespace = site.user.namespace
    await site.user.deploy(site.sync, release(values={"claim": True}))
    uid = site.uid("pvc/shop-data")
    site.push(as_files(flux.helm_release("shop", namespace, claim=True, greeting="Flux")))
    site.wait("helmrelease/shop")
    plan = await site.user.plan(site.sync, release(values={"claim": True}))
    assert f"Flux HelmRelease {namespace}/shop also applies" in plan
    assert await site.user.losses(site.sync) == []
    await site.user.deploy(site.sync)
    assert site.uid("pvc/shop-data") == uid and "Flux" in site.data("shop")


async def test_a_release_of_flux_is_refused_until_it_is_handed_over(site: Site) -> None:
    site.push(as_files(flux.helm_release("shop", site.user.namespace, claim=True, greeting="Flux")))
    site.wait("helmrelease/shop")
    uid, own = site.uid("pvc/shop-data"), release(values={"claim": True})
    message = await site.user.failure(site.sync, own)
    assert "but by Flux HelmRelease" in message and "suspend that, delete it" in message
    site.kubectl("patch", "helmrelease/shop", "--type=merge", "-p", '{"spec": {"suspend": true}}')
    site.push({"apps/shop.yaml": None})
    site.wait("helmrelease/shop", "delete")
    run_advice(message)
    await site.user.deploy(site.sync, own)
    assert site.uid("pvc/shop-data") == uid and "Hello" in site.data("shop")
    assert await site.user.losses(site.sync) == [f"{site.user.namespace}/shop-data"]


async def test_the_plan_names_the_claims_that_go_with_a_kustomization(site: Site) -> None:
    namespace, kept = site.user.namespace, claim("kept", {"kustomize.toolkit.fluxcd.io/prune": "disabled"})
    site.push(as_files(claim("data"), kept, flux.helm_release("chart", namespace, claim=True)))
    site.wait("helmrelease/chart")
    assert await site.user.losses() == [f"{namespace}/chart-data", f"{namespace}/data"]
    assert "is deleted with the 3 objects that it has applied" in await site.user.plan()
    await site.user.deploy()
    assert [name for name in ("data", "kept", "chart-data") if site.uid(f"pvc/{name}")] == ["kept"]


async def test_the_console_steers_the_controllers(site: Site, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    namespace = site.user.namespace
    site.push(as_files(flux.helm_release("chart", namespace)))
    site.wait("helmrelease/chart")
    monkeypatch.setenv("GONDOLIER_HOME", str(tmp_path / "empty"))
    async with flux.console() as user:
        await flux.suspend_resume_and_reconcile(user, site.repository, namespace, site.data)
        site.kubectl("delete", "configmap", "theirs")
        await user.confirms("R")
        await asyncio.to_thread(site.wait, "configmap/theirs", "create")
        await user.confirms("H")
        await user.sees("apps +Suspended")
    await site.user.deploy(site.sync)
    assert site.kubectl("get", "kustomization/apps", "-o", "jsonpath={.spec.suspend}") == "true"
