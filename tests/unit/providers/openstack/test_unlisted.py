"""Objects that are missing in lists are looked up directly before they count as deleted."""

from __future__ import annotations

from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

from core.providers.openstack.client.errors import NotFound
from core.providers.openstack.objects.names import MACHINE
from core.providers.openstack.objects.offerings import Offerings
from core.providers.openstack.orphans import list_marked_objects
from core.providers.openstack.preflight.quotas import quotas
from core.support.errors import Refusal, Transient
from tests.unit.providers.openstack.fake_cloud import FakeCloud
from tests.unit.providers.openstack.fakes import MARKS, FakeCalls
from tests.unit.providers.openstack.scene import Scene


@pytest.fixture(autouse=True)
def _at_once(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("core.providers.openstack.compute.servers._MIN_POLL_INTERVAL", 0.0)


@pytest.fixture
async def scene(tmp_path: Path) -> Scene:
    return await Scene(tmp_path).deployed()


def server_of(scene: Scene, machine: str) -> Any:
    return next(server for server in scene.ours("server") if server.metadata[MACHINE] == machine)


async def test_a_soft_deleted_server_is_deleted_permanently(scene: Scene) -> None:
    scene.project.reclaims = True
    await scene.cloud.remove_all(scene.report)
    assert scene.project.snapshot() == scene.others
    assert any("is only soft-deleted: deleting it permanently" in line for line in scene.report)


async def test_a_machine_whose_server_is_soft_deleted_is_recreated(scene: Scene) -> None:
    scene.project.reclaims = True
    deleted = server_of(scene, "kube-1")
    scene.project.delete_server(deleted.id)
    assert (await scene.cloud.machines()).keys() == {"kube-2"}
    assert (await scene.cloud.create(scene.spec, scene.report)).status == "running"
    assert server_of(scene, "kube-1").id != deleted.id


async def test_a_volume_that_a_killed_run_left_is_found_by_its_mark(scene: Scene) -> None:
    await scene.cloud.remove_all(scene.report)
    scene.project.add_volume(metadata=MARKS.volume, status="available")
    left = (await list_marked_objects(scene.calls))[MARKS]
    assert [words.partition(" ")[0] for words in left] == ["volume"]
    await scene.cloud.remove_all(scene.report)
    assert scene.project.snapshot() == scene.others


async def test_nothing_is_removed_while_a_cell_is_down(scene: Scene) -> None:
    before = scene.project.snapshot()
    server = server_of(scene, "kube-1")
    scene.project.down = {server.id}
    for removal in (scene.cloud.remove_all(scene.report), scene.cloud.delete("kube-1", scene.report)):
        with pytest.raises(Transient, match=f"the Nova cell of server {server.id} does not answer"):
            await removal
    assert scene.project.snapshot() == before


async def test_a_machine_in_a_cell_that_is_down_is_neither_lost_nor_made_twice(scene: Scene) -> None:
    scene.project.down = {server_of(scene, "kube-1").id}
    machine = (await scene.cloud.machines())["kube-1"]
    assert (machine.status, machine.fault) == ("stopped", "its cell does not answer")
    with pytest.raises(Transient, match="does not answer"):
        await scene.cloud.create(scene.spec, scene.report)
    assert len(scene.ours("server")) == 2


@pytest.mark.parametrize("visibility", [{"visibility": "community"}, {"is_hidden": True}], ids=["community", "hidden"])
@pytest.mark.parametrize("name", ["noble", "i-1"])
async def test_an_image_that_is_in_no_list_is_found(visibility: dict[str, Any], name: str) -> None:
    project = Glance()
    project.add_image(id="i-1", name="noble", **visibility)
    catalogue = Offerings(FakeCalls(project))
    assert await catalogue.images() == []
    assert (await catalogue.image(name)).id == "i-1"
    with pytest.raises(Refusal, match="image nobble does not exist"):
        await catalogue.image("nobble")


class Glance(FakeCloud):
    """Lists public images, and others only on request; https://docs.openstack.org/api-ref/image/v2/."""

    def images(self, **filters: Any) -> list[Any]:
        usual: dict[str, Any] = {} if filters.keys() & {"visibility", "is_hidden"} else {"visibility": "public"}
        return list(self.listed("image", **{"is_hidden": False} | usual | filters))


async def test_unreported_quotas_are_omitted() -> None:
    """Neutron has no details with some drivers; Nova reports 0 for limits that were never set in Keystone."""
    project = FakeCloud()
    limits = dict.fromkeys(("instances", "total_cores", "total_ram", "server_groups", "server_group_members"), 0)
    used = {f"{name}_used": 3 for name in limits}
    vars(project)["get_limits"] = lambda: SimpleNamespace(
        absolute=SimpleNamespace(**limits | used | {"total_ram": 512})
    )

    def without_details(project: str, *, details: bool) -> Any:
        raise NotFound("The resource could not be found.")

    vars(project)["get_quota"] = without_details
    reported = await quotas(FakeCalls(project))
    assert [(quota.name, quota.limit) for quota in reported] == [("MiB of memory", 512)]
