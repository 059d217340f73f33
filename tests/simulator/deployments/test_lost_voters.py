"""Two of an inventory's three machines are lost, and a backup is restored onto the third and two new ones."""

from __future__ import annotations

from dataclasses import replace
from functools import partial
from pathlib import Path

import pytest

from core.api.home.prompts import known_passphrase
from core.cluster.nodes.fence import fenced_hosts
from tests.consent import consenting
from tests.simulator.deployments.inventory_site import Site, site
from tests.simulator.volumes.container_shell import in_pod

__all__ = ["site"]

pytestmark = pytest.mark.asyncio(loop_scope="module")


async def test_another_home_keeps_the_machine_that_is_left_and_shuts_out_the_lost(site: Site, tmp_path: Path) -> None:
    file, passphrase = tmp_path / "site.backup", known_passphrase("open sesame")
    await in_pod(site.lab, "id=db", "echo 1 > /data/rows")
    await site.lab.backend.transfer.backup("site", file, passphrase, lambda *_: None, with_volumes=True)
    lost = [site.hosts.pop(name)[0] for name in ("one", "two")]
    for machine in lost:
        await site.inventory_lab.world.power_off(machine, orderly=False)
    await site.add("four", "kube-1")
    await site.add("five", "kube-2")

    site.lab = lab = site.inventory_lab.home("new")
    await lab.backend.documents.apply(site.document(), "site.yaml")
    point = replace(await lab.backend.restores.restore_point(file, passphrase), onto_draft=True)
    outcome = await consenting(partial(lab.backend.restores.restore, point, lab.report))

    assert outcome.good, "\n".join([*lab.report.texts, outcome.message])
    await site.check()
    assert (await site.rows()).strip() == "1"
    assert set(fenced_hosts(lab.backend.records.store, "site", "alpha") or ()) == {machine.address for machine in lost}
