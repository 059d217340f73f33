"""A manifest's ConfigMaps stay while pods use them, and its status shows rollouts; the tests build on each other."""

from __future__ import annotations

import asyncio
import re
import shlex
import shutil

import pytest

from core.kube.client.api import Object
from tests.simulator.applications.conftest import Applications
from tests.simulator.applications.documents import CLUSTER, document
from tests.simulator.home import Home
from tests.simulator.lab import is_ready

pytestmark = pytest.mark.timeout(600)


def settings(name: str) -> Object:
    return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name}}


def declare(*objects: Object, name: str = "raw") -> str:
    fields = {"name": name, "cluster": "alpha", "wait": False, "manifests": list(objects)}
    return document(CLUSTER, {"kind": "KubernetesManifest"} | fields)


def site(generated: str, image: str = "nginx:1.29", name: str = "raw") -> str:
    """A Deployment with a ConfigMap that has a new name after each change, as kustomize generates them."""
    container = {"name": "site", "image": image, "envFrom": [{"configMapRef": {"name": generated}}]}
    template = {"metadata": {"labels": {"app": "site"}}, "spec": {"containers": [container]}}
    spec = {"selector": {"matchLabels": {"app": "site"}}, "template": template}
    deployment = {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "site"}, "spec": spec}
    return declare(settings(generated), deployment, name=name)


DOCUMENT = site("first")


async def existing(lab: Applications, *names: str) -> list[str]:
    return [name for name in names if await lab.object("v1", "configmaps", name)]


async def test_the_former_one_goes_after_the_rollout(lab: Applications) -> None:
    await lab.until(is_ready, "raw")
    await lab.deployed_as(site("second"))
    assert await existing(lab, "first", "second") == ["second"]


async def test_it_stays_while_the_rollout_fails_and_the_status_says_so(lab: Applications) -> None:
    await lab.until(is_ready, "raw")
    await lab.deployed_as(site("third", "example.org/no-such-image:1"))
    assert any("ConfigMap second is kept for pod site-" in text for text in lab.report.texts)
    assert await existing(lab, "second", "third") == ["second", "third"]
    status, message = await lab.condition("Ready", "raw")
    assert status == "False"
    assert message.startswith("2 of 2 objects are as declared; Deployment site: ")


async def test_the_deployment_that_mends_the_rollout_announces_and_deletes_it(lab: Applications) -> None:
    await lab.backend.documents.apply(site("third"), "lab.yaml")
    subjects = [change["subject"] for step in await lab.plan() for change in step["changes"]]
    assert subjects == ["Deployment site", "ConfigMap second, once no pod uses it"]
    await lab.deployed_as(site("third"))
    assert await existing(lab, "second", "third") == ["third"]


async def test_it_leaves_together_with_its_pods(lab: Applications) -> None:
    await lab.deployed_as(document(CLUSTER))
    assert await existing(lab, "third", "gondolier.manifest.raw") == []


@pytest.mark.skipif(shutil.which("kubectl") is None, reason="the program `kubectl` is not installed")
async def test_an_object_is_handed_over_in_a_cluster_of_ours(lab: Applications) -> None:
    async with lab.cluster() as cluster:
        await cluster.apply(settings("theirs"))
    outcome = await lab.deploy(declare(settings("theirs")))
    program, *words = shlex.split(re.findall(r"over with `(.*?)`", outcome.message)[0])
    assert program == "gondolier"
    await asyncio.to_thread(Home(lab.home).run, *words)
    await lab.deployed_as(declare(settings("theirs")))
