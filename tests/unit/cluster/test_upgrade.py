"""An upgrade is prepared before anything on a machine changes, and the plan says what it brings."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

import pytest

from core.cluster.context import ClusterContext
from core.cluster.spec.layout import Node
from core.cluster.spec.membership import Member
from core.cluster.spec.update_order import UpdateOrder
from core.cluster.spec.versions import INSTALLED
from core.cluster.updates.installed_versions import resolve_versions
from core.cluster.updates.removed_apis import removal_notes
from core.cluster.updates.upgrade import is_upgrade, upgrade_step
from core.machines.artifacts import version_table
from core.model.phases import Phase, Trait
from core.support.errors import Refusal
from tests.unit.cluster.conftest import MakeContext, control_plane, gateway, worker
from tests.unit.cluster.graphs import cluster_graph

PLANES = [
    control_plane(),
    *(Node(f"control-{number}", "control-plane", number, f"10.0.0.4{number}") for number in (2, 3)),
]


class Api:
    """A cluster with one node and CoreDNS."""

    def __init__(self, kubelet: str) -> None:
        self._info = {"kubeletVersion": f"v{kubelet}", "containerRuntimeVersion": "cri-o://1.36.0"}

    async def list(self, path: str, shape: type, fields: str) -> Sequence[dict[str, Any]]:
        if path.endswith("/nodes"):
            return [{"metadata": {"name": "kube-2"}, "status": {"nodeInfo": self._info}}]
        container = {"image": "mirror.example.org/coredns/coredns:v1.99.0"}
        return [{"spec": {"template": {"spec": {"containers": [container]}}}}]


def deployed(make_context: MakeContext, kubelet: str) -> ClusterContext:
    """A cluster of which a part is recorded, and another part only its API knows."""
    context = make_context([*PLANES, worker(2), gateway()])
    context.blueprint.versions = version_table().versions("1.36")
    context.store.values.set("lab", "alpha", INSTALLED, {"kubernetes": "1.35.12", "runc": "1.4.3"})

    async def api() -> Any:
        return Api(kubelet)

    context.api = api
    return context


async def test_nothing_goes_back_to_what_the_table_says(make_context: MakeContext) -> None:
    context = deployed(make_context, "1.36.9")
    members = [Member("1", "kube-1", "", version="3.6.99"), Member("2", "", "")]
    assert await resolve_versions(context, members) == {
        "kubernetes": "1.36.9",
        "runc": "1.4.3",
        "etcd": "3.6.99",
        "coredns": "1.99.0",
    }
    desired = context.blueprint.versions
    assert (desired["kubernetes"], desired["etcd"], desired["coredns"]) == ("1.36.9", "3.6.99", "1.99.0")


async def test_a_cluster_that_is_newer_than_its_document_is_refused(make_context: MakeContext) -> None:
    with pytest.raises(Refusal, match=r"cannot be downgraded from 1\.37\.1 to 1\.36"):
        await resolve_versions(deployed(make_context, "1.37.1"), ())


def test_all_software_is_changed_after_the_preparation(make_context: MakeContext) -> None:
    context = deployed(make_context, "1.35.12")
    order = UpdateOrder.of([["kube-1"], ["control-2"], ["control-3"], ["kube-2"], ["gateway-1"]])
    installed = {"kubernetes": "1.35.12"}
    assert is_upgrade(context, installed) and not is_upgrade(context, {})
    software = (
        *Phase.having(Trait.RESTARTS),
        Phase.ETCD,
        Phase.CONTROL_PLANE,
        Phase.NODE_UPDATE,
        Phase.DNS,
        Phase.CALICO_CONTROLLERS,
    )
    needs: dict[str, set[str]] = {}
    for step in cluster_graph(context, [], order, upgrade_step(context, installed)).values():
        needs[step.id] = {step.id}.union(*(needs[need] for need in step.requires))
        if step.phase in software:
            assert "alpha/upgrade" in needs[step.id], step.id


def test_what_is_removed_on_the_way_is_listed(make_context: MakeContext) -> None:
    context = make_context([control_plane()])
    context.blueprint.versions = version_table().versions("1.36")

    class Known:
        table = version_table()

    context.artifacts = Known()
    notes = removal_notes(context, {"kubernetes": "1.35.12"})
    assert len(notes) == len(version_table().removals["1.36"])
    assert notes[0].startswith("Kubernetes 1.36 removes volumes of type gitRepo")
    assert removal_notes(context, {"kubernetes": "1.36.1"}) == []
