"""The plan for removing a machine."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest

from core.cluster.nodes.removal import emptying_steps, release_machine_step
from core.kube.client.api import Cluster
from core.support.errors import Refusal
from tests.unit.cluster.conftest import MakeContext, control_plane, quiet, worker
from tests.unit.kube.conftest import serving
from tests.unit.kube.fake_api import FakeApi
from tests.unit.kube.samples import PODS, pod


async def test_a_plan_lists_data_lost_with_a_machine(make_context: MakeContext) -> None:
    api = FakeApi()
    api.put("/api/v1/nodes/kube-2", {"spec": {}})
    spec = {"nodeName": "kube-2", "volumes": [{"name": "tmp", "emptyDir": {}}]}
    api.put(f"{PODS}/cache", pod("cache") | {"spec": spec})
    async with serving(api) as cluster:

        async def opened() -> Cluster:
            return cluster

        context = replace(make_context([control_plane()], [worker(2)]), api=opened)
        changes = await emptying_steps(context, worker(2), [])[0].probe()
        assert [change.subject for change in changes] == [
            "node kube-2",
            "data in emptyDir volumes of pod default/cache",
        ]


async def test_a_plan_refuses_to_lose_a_pod_without_controller(make_context: MakeContext) -> None:
    api = FakeApi()
    api.put("/api/v1/nodes/kube-2", {"spec": {}})
    lonely = pod("alone") | {"spec": {"nodeName": "kube-2"}}
    lonely["metadata"].pop("ownerReferences", None)
    api.put(f"{PODS}/alone", lonely)
    async with serving(api) as cluster:

        async def opened() -> Cluster:
            return cluster

        context = replace(make_context([control_plane()], [worker(2)]), api=opened)
        with pytest.raises(Refusal, match=r"no controller would recreate .*default/alone"):
            await emptying_steps(context, worker(2), [])[0].probe()


class Keeper:
    """A provider, its connections and its ownership marks in one; the machine belongs to `owner`."""

    keeps_machines = True

    def __init__(self, owner: str) -> None:
        self.owner = owner
        self.cleaned: list[str] = []

    async def current_owner(self, *_: object) -> str:
        return self.owner

    async def remove_workloads(self, environment: str, name: str, report: object) -> None:
        self.cleaned.append(name)

    async def drop(self, _: str) -> None: ...

    async def delete(self, *_: object) -> None: ...


@pytest.mark.parametrize(("owner", "expected"), [("", ["kube-2"]), ("cluster beta", [])])
async def test_a_machine_with_a_new_owner_is_not_cleaned_up(
    make_context: MakeContext, owner: str, expected: list[str]
) -> None:
    keeper: Any = Keeper(owner)
    context = replace(make_context([control_plane()], [worker(2)], cloud=keeper), connections=keeper, ownership=keeper)
    await release_machine_step(context, worker(2)).apply([], quiet)
    assert keeper.cleaned == expected
