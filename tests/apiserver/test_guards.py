"""Debug containers, access rules and incident reports, as a real API server takes and answers them."""

from __future__ import annotations

import base64
import random
from typing import Any

import pytest

from core.api.objects import Target
from core.kube.authorization.rules import read_access_rules
from core.kube.client import paths
from core.kube.client.api import Cluster
from core.kube.client.errors import Forbidden
from core.kube.streams.debugging import add_container, debug_container, node_pod
from core.kube.tables.kinds import POD
from core.operations.diagnosis.incidents import Incidents
from core.support.errors import Refusal
from tests.apiserver.servers import REAL
from tests.simulator.live.world import SingleConnection

PROFILES = ("general", "baseline", "restricted", "netadmin")
"""All but the privileged one, which this server refuses for lack of `--allow-privileged`."""


async def _pod(cluster: Cluster, name: str, **container: Any) -> Target:
    spec = {"containers": [{"name": "main", "image": "app", **container}]}
    body = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": spec}
    await cluster.create(paths.pods("default"), body)
    return Target(REAL, POD, name, "default")


async def test_ephemeral_containers_of_every_profile_are_accepted(cluster: Cluster) -> None:
    pod = await _pod(cluster, "debugged")
    for profile in PROFILES:
        await add_container(cluster, pod, await debug_container("busybox", profile, "main"))
    stored = await cluster.get(paths.pod("default", "debugged"))
    assert stored is not None
    added = stored["spec"]["ephemeralContainers"]
    assert len(added) == len(PROFILES), "an earlier one stays"
    assert {container["targetContainerName"] for container in added} == {"main"}
    with pytest.raises(Refusal, match="privileged: Forbidden"):
        await add_container(cluster, pod, await debug_container("busybox", "sysadmin", "main"))
    with pytest.raises(Refusal, match="targetContainerName"):
        await add_container(cluster, pod, await debug_container("busybox", "general", "other"))


async def test_debug_pods_of_every_profile_are_accepted(cluster: Cluster) -> None:
    for profile in PROFILES:
        created = await cluster.create(paths.pods("default"), await node_pod("kube-1", "busybox", profile))
        assert created["spec"]["nodeName"] == "kube-1"
        await cluster.delete(paths.pod("default", created["metadata"]["name"]), grace=0)


async def test_an_unprivileged_user_may_review_their_access_but_not_use_pods(
    cluster: Cluster, stranger: Cluster
) -> None:
    everything = await read_access_rules(cluster, "default")
    assert ("*", ("*",)) in [(rule.resource, rule.verbs) for rule in everything.rules]
    verbs_by_resource = {rule.resource: rule.verbs for rule in (await read_access_rules(stranger, "default")).rules}
    assert verbs_by_resource["selfsubjectaccessreviews.authorization.k8s.io"] == ("create",)
    assert "pods" not in verbs_by_resource


async def test_a_report_has_no_secret_and_says_what_could_not_be_read(cluster: Cluster, stranger: Cluster) -> None:
    chance = random.Random(13)
    values = ["".join(chance.choices("abcdefghij0123456789/+: ", k=30)).strip() for _ in range(20)]
    data = {f"v{number}": base64.b64encode(value.encode()).decode() for number, value in enumerate(values)}
    secret = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "many"}, "data": data}
    await cluster.create(paths.collection("v1", "secrets", "default"), secret)
    env = [{"name": f"V{number}", "value": f"x{value}"} for number, value in enumerate(values)]
    pod = await _pod(cluster, "reported", env=env, args=["--password", "hunter2"])
    text = (await Incidents(SingleConnection(cluster)).report(pod)).text
    assert [value for value in [*values, *data.values(), "hunter2"] if value in text] == []
    assert "name: reported" in text
    text = (await Incidents(SingleConnection(stranger)).report(pod)).text
    assert "The Secrets of the namespace could not be read" in text
    with pytest.raises(Forbidden):
        await stranger.get(paths.pod("default", "reported"))
