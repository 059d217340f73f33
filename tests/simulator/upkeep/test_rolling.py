"""Machines are upgraded and rebooted one after another: one control plane, workers that vote, a Docker host."""

from __future__ import annotations

import asyncio
import sys
from pathlib import Path

import pytest

from core.api.home.losses import Consent
from core.api.home.maintenance import Retention
from core.cluster.updates import upkeep
from core.engine.consent import NotAccepted
from core.kube.client import paths
from core.kube.operations.drain import cordon, uncordon
from core.machines import operating_system
from core.support.errors import NotFound, Refusal
from tests.simulator.histories.commands import KILLED
from tests.simulator.home import Home, document
from tests.simulator.lab import Lines, is_ready
from tests.simulator.upkeep.site import HOST, Site, events

pytestmark = pytest.mark.timeout(400)

TEXT = document(workers=2, gateways=1) + HOST
NODES = ["kube-1", "kube-2", "kube-3", "gateway-1"]
BARE = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "bare"}}


async def test_only_outdated_nodes_are_drained_and_only_those_that_need_it_are_rebooted(site: Site) -> None:
    await site.outdate("kube-2")
    await site.outdate("kube-3", "tar")
    before = await site.boots()
    assert await site.acted("alpha", "update-system") == [
        *(f"kube-2 {event}" for event in ("draining", "upgraded", "rebooting", "ready")),
        *(f"kube-3 {event}" for event in ("draining", "upgraded", "ready")),
    ]
    assert "etcd: 2 of 3 voters are healthy without kube-2, 2 needed" in site.report.texts
    assert (await site.rebooted_since(before), await site.withheld()) == ({"kube-2"}, set())
    assert await site.acted("alpha", "update-system") == []


@pytest.mark.long
async def test_a_needed_reboot_is_a_notice_that_fails_nothing(site: Site) -> None:
    assert await site.reboot_notice() == ""
    await (await site.link("kube-3")).run("touch /run/reboot-required; echo dbus > /run/reboot-required.pkgs")
    await (await site.link("gateway-1")).run("touch /boot/vmlinuz-6.12.57+deb13-amd64")
    assert (await site.reboot_notice()).startswith("kube-3 (dbus), gateway-1 (kernel 6.12.57+deb13-amd64); ")
    await site.until(is_ready)
    assert await site.plan() == []
    assert (await site.deploy()).good
    assert (await site.backend.maintenance.maintain("lab", report := Lines(), Retention())).good
    assert "RebootRequired: kube-3 (dbus)" in report.texts[-1]
    happened = await site.acted("alpha", "update-system")
    assert [event for event in happened if "rebooting" in event] == ["kube-3 rebooting", "gateway-1 rebooting"]
    assert await site.reboot_notice() == ""


@pytest.mark.long
async def test_a_reboot_takes_every_node_and_leaves_cordons_labels_and_the_draft(site: Site) -> None:
    await site.backend.documents.apply(TEXT.replace('"1.36"', '"1.37"'), "lab.yaml")
    async with await site.api() as api:
        await cordon(api, "gateway-1")
        await api.patch(paths.node("gateway-1"), {"metadata": {"labels": {"node-role.kubernetes.io/gateway": None}}})
    before, nodes = await site.boots(), await site.nodes()
    happened = await site.acted("alpha", "reboot")
    assert happened == [f"{node} {event}" for node in NODES for event in ("draining", "rebooting", "ready")]
    assert any("the Kubernetes API is unavailable while kube-1 reboots" in text for text in site.report.texts)
    assert (await site.rebooted_since(before), await site.withheld()) == (set(NODES), {"gateway-1"})
    for name, node in (await site.nodes()).items():
        assert node["metadata"]["labels"] == nodes[name]["metadata"]["labels"]
        assert node["status"]["nodeInfo"]["kubeletVersion"].startswith("v1.36")
    assert (await site.backend.environments.status("lab")).draft
    async with await site.api() as api:
        await uncordon(api, "gateway-1")
    assert (await site.deploy(TEXT)).good


async def killed(home: Path, action: str, *point: str) -> None:
    words = ["-m", "tests.simulator.crash.run", str(home), "lab", action, *point]
    process = await asyncio.create_subprocess_exec(sys.executable, *words)
    assert await process.wait() == KILLED


@pytest.mark.long
@pytest.mark.parametrize(
    ("step", "where", "again"),
    [
        ("kube-1/reboot", ("inside", "25"), None),
        ("kube-2/turn", ("applied",), NODES[1:]),
        ("kube-2/reboot", ("applied",), NODES[2:]),
        ("gateway-1/ready", ("ended",), []),
    ],
)
async def test_the_run_after_a_killed_one_reboots_the_rest(
    site: Site, home: Path, step: str, where: tuple[str, ...], again: list[str] | None
) -> None:
    """Whether the order to reboot has left a process that is killed inside its step is not certain."""
    before = await site.boots()
    await killed(home, "reboot", f"alpha/{step}", *where)
    rebooted = [event.split()[0] for event in await site.acted("alpha", "reboot") if "rebooting" in event]
    assert rebooted in ([NODES, NODES[1:]] if again is None else [again])
    assert (await site.rebooted_since(before), await site.withheld()) == (set(NODES), set())
    assert await site.acted("alpha/kube-3", "reboot") == ["kube-3 draining", "kube-3 rebooting", "kube-3 ready"]


@pytest.mark.long
async def test_a_killed_upgrade_is_finished_by_the_same_command_or_by_a_deployment(site: Site, home: Path) -> None:
    await site.outdate("kube-2", "systemd", 100)
    await killed(home, "update-system", "alpha/kube-2/packages", "applied")
    assert await site.withheld() == {"kube-2"}
    assert (await site.deploy()).good
    assert await site.withheld() == set()
    assert (await site.reboot_notice()).startswith("kube-2 (updated programs)")
    assert await site.acted("alpha", "update-system") == ["kube-2 draining", "kube-2 rebooting", "kube-2 ready"]


class Cutting(Lines):
    """A report that keeps kube-2 away once its reboot begins."""

    def __init__(self, site: Site) -> None:
        super().__init__()
        self._site = site

    def line(self, component: str, machine: str, level: str, text: str) -> None:
        super().line(component, machine, level, text)
        if text.startswith("rebooting kube-2"):
            asyncio.run(self._site.inject("connection-refused", "kube-2"))


@pytest.mark.long
async def test_no_machine_follows_one_that_stays_away(site: Site, monkeypatch: pytest.MonkeyPatch) -> None:
    await site.outdate(version=101)
    with monkeypatch.context() as patched:
        patched.setattr(operating_system, "BOOT_SECONDS", 15.0)
        patched.setattr("core.cluster.plan.upkeep.BOOT_SECONDS", 2.0)
        outcome = await site.backend.foreground.act("lab", "alpha", "update-system", report := Cutting(site))
        assert "kube-2: it is not back 15 s after its reboot" in outcome.message
        assert events(report.texts)[-1] == "kube-2 rebooting"
        assert not (await site.act("alpha", "update-system")).good
        assert events(site.report.texts) == []
    await site.clear()
    happened = await site.acted("alpha", "update-system")
    assert [event for event in happened if "upgraded" in event] == ["kube-3 upgraded", "gateway-1 upgraded"]
    assert await site.withheld() == set()


@pytest.mark.long
async def test_a_machine_that_was_dead_before_holds_up_no_other(site: Site, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("core.cluster.plan.upkeep.ABSENT_SECONDS", upkeep.ABSENT_SECONDS / 10)
    await site.outdate(package="tar", version=102)
    await site.inject("connection-refused", "kube-2")
    outcome = await site.act("alpha", "update-system")
    assert [line.partition(":")[0] for line in outcome.message.splitlines()] == ["failed", "kube-2"]
    upgraded = [event.split()[0] for event in events(site.report.texts) if "upgraded" in event]
    assert upgraded == ["kube-1", "kube-3", "gateway-1"]
    await site.clear()
    await site.outdate(package="tar", version=102)
    assert await site.acted("alpha", "update-system") == ["kube-2 draining", "kube-2 upgraded", "kube-2 ready"]


@pytest.mark.long
async def test_no_voter_goes_that_the_quorum_needs(site: Site) -> None:
    await site.inject("etcd-member-down", "kube-3")
    await site.until(lambda alpha: not all(member.healthy for member in alpha.etcd.members))
    with pytest.raises(Refusal, match=r"etcd needs 2 of 3 voters, and without kube-2 has 1 \(down: kube-3\)"):
        await site.act("alpha/kube-2", "reboot")
    assert "gateway-1 rebooting" in await site.acted("alpha/gateway-1", "reboot")
    await site.clear()
    await site.until(is_ready)


@pytest.mark.long
@pytest.mark.parametrize(("fault", "advice"), [("package-sources-away", "closed network"), ("disk-full", "disk space")])
async def test_nothing_is_drained_until_everything_is_downloaded(site: Site, fault: str, advice: str) -> None:
    await site.outdate("kube-1", "procps")
    await site.inject(fault, "gateway-1")
    assert advice in (await site.act("alpha", "update-system")).message
    assert (events(site.report.texts), await site.withheld()) == ([], set())


@pytest.mark.long
async def test_a_held_package_is_named_and_stays(site: Site) -> None:
    await (await site.link("kube-3")).run("apt-mark hold kmod")
    await site.outdate("kube-3", "kmod")
    assert await site.acted("alpha/kube-3", "update-system") == []
    assert "kube-3: not upgraded, as they are held or would remove others: kmod" in site.report.texts


@pytest.mark.long
async def test_a_budget_keeps_the_pods_of_a_node_that_cannot_be_drained(site: Site) -> None:
    async with await site.api() as api:
        await cordon(api, "kube-3")
        assert "kube-3 draining" in await site.acted("alpha/kube-3", "reboot")
        with pytest.raises(Refusal, match=r"no other node takes the pods of kube-2.*default/web"):
            await site.act("alpha/kube-2", "reboot")
        await uncordon(api, "kube-3")


@pytest.mark.long
async def test_a_pod_without_a_controller_needs_force_and_then_consent(site: Site) -> None:
    spec = {"nodeName": "kube-3", "containers": [{"name": "web", "image": "nginx:1.29"}]}
    async with await site.api() as api:
        await api.create(paths.pods("default"), BARE | {"spec": spec})
    with pytest.raises(Refusal, match="no controller would recreate these pods of node kube-3: default/bare"):
        await site.act("alpha", "reboot")
    forced = TEXT.replace("    network:", "    updates: {drain: {force: true}}\n    network:")
    assert (await site.deploy(f"protected: true\n{forced}")).good
    [loss] = await site.backend.runs.losses("lab", "alpha/kube-3", "reboot")
    with pytest.raises(NotAccepted, match="alpha/default/pod/bare"):
        await site.act("alpha/kube-3", "reboot")
    accepted = Consent(frozenset({loss.name}))
    assert (await site.backend.foreground.act("lab", "alpha/kube-3", "reboot", Lines(), accepted)).good
    assert (await site.deploy(f"protected: false\n{TEXT}")).good


@pytest.mark.long
async def test_a_docker_host_is_rebooted_only_if_it_needs_that(site: Site) -> None:
    before = await site.boots()
    [machine] = before.keys() - {*NODES}
    await site.outdate(machine, "tar")
    assert await site.acted("box", "update-system") == [f"{machine} upgraded"]
    await (await site.link(machine)).run("touch /run/reboot-required")
    assert (await site.reboot_notice("box")).startswith(f"{machine} (updated programs)")
    assert await site.acted("box", "reboot") == [f"{machine} rebooting"]
    await site.outdate(machine, "docker.io")
    assert await site.acted("box", "update-system") == [f"{machine} upgraded", f"{machine} rebooting"]
    assert is_ready(await site.component("box"))
    assert (await site.rebooted_since(before), await site.reboot_notice("box")) == ({machine}, "")


@pytest.mark.long
async def test_plans_and_refusals_reboot_nothing(site: Site, home: Path) -> None:
    before, commands = await site.boots(), Home(home)
    steps = await asyncio.to_thread(commands.json, "action", "lab/alpha/gateway-1", "update-system", "--plan")
    assert [step["phase"] for step in steps] == ["download", "turn", "packages", "reboot"]
    assert steps[1]["advice"] == ["the ports published on gateway-1 do not answer while it reboots"]
    with pytest.raises(NotFound, match="its machines: kube-1, kube-2, kube-3, gateway-1"):
        await site.act("alpha/kube-9", "reboot")
    for place in ("web", "box/cache"):
        with pytest.raises(Refusal, match="is not an action of a"):
            await site.act(place, "reboot")
    await asyncio.to_thread(commands.run, "read-only", "lab", "on")
    assert "is read-only" in await asyncio.to_thread(commands.run, "action", "lab/alpha", "reboot", status=4)
    await asyncio.to_thread(commands.run, "read-only", "lab", "off")
    assert await site.rebooted_since(before) == set()
