"""The kinds that a cluster serves, and their versions."""

from __future__ import annotations

from core.kube.client.api import Cluster
from core.kube.objects.discovery import Kinds
from tests.unit.kube.fake_api import FakeApi, Fault


def _resources(*kinds: str) -> dict[str, object]:
    verbs = ["get", "list", "watch"]
    return {"resources": [{"name": f"{k.lower()}s", "kind": k, "namespaced": True, "verbs": verbs} for k in kinds]}


async def test_a_kind_is_found_in_any_version_of_its_group(api: FakeApi, cluster: Cluster) -> None:
    group = "gateway.networking.k8s.io"
    listed = [{"groupVersion": f"{group}/{version}", "version": version} for version in ("v1", "v1alpha2", "v1alpha3")]
    groups = {"groups": [{"name": group, "preferredVersion": listed[0], "versions": listed}]}
    api.faults = [
        Fault("GET", f"{group}/v1alpha2", 200, _resources("HTTPRoute", "TCPRoute")),
        Fault("GET", f"{group}/v1alpha3", 503),
        Fault("GET", f"{group}/v1", 200, _resources("HTTPRoute")),
        Fault("GET", "/apis", 200, groups),
    ]
    kinds = Kinds(cluster)
    assert (await kinds.find("tcproutes")).version == f"{group}/v1alpha2"
    assert (await kinds.find("httproutes")).version == f"{group}/v1", "the preferred version comes first"
