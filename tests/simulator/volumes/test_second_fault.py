"""A run meets a fault that only a later step, or a later run, would repair. The tests build on each other."""

from __future__ import annotations

from unittest.mock import AsyncMock

import pytest
import yaml

from core.cluster.volumes.binding import withdraw
from core.cluster.volumes.local import local_volumes
from core.support.errors import Trouble, Unreachable
from tests.simulator.crash.lab import CrashLab
from tests.simulator.crash.points import Point
from tests.simulator.lab import Lines
from tests.simulator.volumes.container_shell import in_pod, observed
from tests.simulator.volumes.moving_claims import DOCUMENT, crashing, deploy_without_loss, node_of_claims

__all__ = ["DOCUMENT", "crashing"]


async def _ids(lab: CrashLab) -> dict[str, str]:
    return {machine.name: machine.id for machine in await lab.seen()}


async def _new_since(lab: CrashLab, before: dict[str, str]) -> set[str]:
    return {name for name, _ in (await _ids(lab)).items() - before.items()}


async def _stop(lab: CrashLab, node: str, service: str) -> None:
    async with observed(lab) as context:
        await context.run_on(node, f"systemctl stop {service}.service")


@pytest.mark.parametrize(("phase", "is_voter"), [("move-data", True), ("delete-node", False)])
async def test_the_control_plane_fails_during_a_replacement(crashing: CrashLab, phase: str, is_voter: bool) -> None:
    """A machine that etcd needs stays; otherwise its removal goes on, for which the API is started first."""
    node, before = await node_of_claims(crashing), await _ids(crashing)
    await in_pod(crashing, "id=db", f"echo {phase} > /ledger/f")
    await crashing.killed(f"{node}/replace-node", Point(f"alpha/{node}/{phase}", "inside", 1))
    await (crashing.inject("machine-vanished", "kube-1") if is_voter else _stop(crashing, "kube-1", "kube-apiserver"))
    assert await crashing.plan()
    await deploy_without_loss(crashing, None)
    assert any(f"lab/alpha/{node} replace-node`" in text for text in crashing.report.texts) == is_voter
    assert await _new_since(crashing, before) == {"kube-1" if is_voter else node}
    assert await in_pod(crashing, "id=db", "cat /ledger/f") == f"{phase}\n"


@pytest.mark.long
async def test_a_resumed_move_starts_a_stopped_kubelet(crashing: CrashLab) -> None:
    """The drain has finished, and has spared the pod with the data."""
    node = await node_of_claims(crashing)
    await in_pod(crashing, "id=db", "echo resumed > /ledger/f")
    await crashing.killed(f"{node}/remove-node", Point(f"alpha/{node}/move-data", "intended"))
    await _stop(crashing, node, "kubelet")
    await deploy_without_loss(crashing, None)
    assert node not in await _ids(crashing)
    assert await in_pod(crashing, "id=db", "cat /ledger/f") == "resumed\n"
    await deploy_without_loss(crashing, DOCUMENT)


@pytest.mark.long
async def test_a_dead_worker_is_replaced_while_the_api_is_down(crashing: CrashLab) -> None:
    (node,), before = {"kube-2", "kube-3"} - {await node_of_claims(crashing)}, await _ids(crashing)
    await _stop(crashing, "kube-1", "kube-apiserver")
    async with observed(crashing) as context:
        with pytest.raises(Unreachable):
            await context.run_on(node, "systemctl poweroff; sleep 600")
    assert (await crashing.act(f"alpha/{node}", "replace-node")).good, crashing.report.texts
    assert await _new_since(crashing, before) == {node}


async def test_a_rotation_does_not_wait_for_a_volume_that_it_leaves_to_a_deployment(crashing: CrashLab) -> None:
    async with observed(crashing) as context:
        # As after a run that was killed while it gave a lost volume an empty directory.
        volume, _ = await local_volumes(api := await context.api("alpha")())
        await withdraw(api, volume)
        await context.run_on(volume.node, f"rm -rf {volume.directory}")
    outcome = await crashing.backend.maintenance.rotate("lab", "", "encryption-key", Lines())
    assert not outcome.good
    assert volume.title in outcome.message and "`gondolier deploy lab`, then repeat" in outcome.message
    assert (await crashing.deploy_consenting()).good, crashing.report.texts
    assert (await crashing.backend.maintenance.rotate("lab", "", "encryption-key", Lines())).good


async def test_a_rotation_does_not_hide_a_loss_behind_empty_directories(crashing: CrashLab) -> None:
    """A killed deployment has replaced the machine, but has not reported its volumes."""
    await crashing.inject("machine-vanished", node := await node_of_claims(crashing))
    await crashing.killed("deploy", Point("alpha/lost-data", "intended"))
    outcome = await crashing.backend.maintenance.rotate("lab", "", "encryption-key", Lines())
    assert not outcome.good
    assert f"{node}: this new machine lacks the data of claim default/" in outcome.message
    assert (await crashing.deploy_consenting()).good, crashing.report.texts
    assert any("lost for good: alpha/default/ledger" in text for text in crashing.report.texts)
    assert (await crashing.backend.maintenance.rotate("lab", "", "encryption-key", Lines())).good


async def test_a_deployment_that_cannot_record_a_loss_does_not_hide_it(
    crashing: CrashLab, monkeypatch: pytest.MonkeyPatch
) -> None:
    await crashing.inject("machine-vanished", node := await node_of_claims(crashing))
    await crashing.killed("deploy", Point("alpha/lost-data", "intended"))
    with monkeypatch.context() as patched:
        patched.setattr("core.cluster.volumes.binding.withdraw", AsyncMock(side_effect=Trouble("a webhook denies it")))
        assert "a webhook denies it" in (await crashing.deploy_consenting()).message
    assert not any(f"{node}: started kubelet" in text for text in crashing.report.texts)
    assert (await crashing.deploy_consenting()).good, crashing.report.texts
    assert any("lost for good: alpha/default/ledger" in text for text in crashing.report.texts)


@pytest.mark.parametrize("change", ["upgrade", pytest.param("remove-node", marks=pytest.mark.long)])
async def test_a_drain_starts_a_stopped_kubelet(crashing: CrashLab, change: str) -> None:
    await _stop(crashing, node := await node_of_claims(crashing), "kubelet")
    newer = yaml.safe_load(DOCUMENT)
    newer["components"][0]["version"] = "1.37"
    run = crashing.deploy(yaml.safe_dump(newer)) if change == "upgrade" else crashing.act(f"alpha/{node}", change)
    assert (await run).good, crashing.report.texts
    assert f"the drain needs the stopped kubelet of {node}, which was started" in crashing.report.texts
