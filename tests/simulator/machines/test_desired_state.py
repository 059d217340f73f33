"""The product brings simulated machines into their desired state, and detects that they are in it."""

from __future__ import annotations

import asyncio
from collections.abc import Iterator

import pytest

from core.machines.apply_state import apply_state
from core.machines.artifacts import Artifacts
from core.machines.difference import diff
from core.machines.facts import gather
from core.machines.packages import install
from core.machines.ssh.connection import Connection
from core.machines.ssh.connections import Connections
from core.machines.state import DesiredState, File, Unit
from core.machines.steps import machine_step
from core.model.phases import Phase
from core.simulator.machine.machine import Machine
from core.simulator.world import World
from core.support.errors import Transient, Trouble
from tests.simulator import app
from tests.simulator.machines.sample_state import quiet, wish


@pytest.fixture(autouse=True)
def nothing_runs() -> Iterator[None]:
    """Forget the programs of other tests."""
    app.RUNNING.clear()
    yield


async def test_changes_are_applied_once_and_no_differences_remain(
    link: Connection, artifacts: Artifacts, machine: Machine, world: World
) -> None:
    desired = wish()
    assert len(await apply_state(link, desired, await gather(link, desired), artifacts, quiet)) == 9
    assert app.runs("app.service")
    assert diff(desired, await gather(link, desired), artifacts) == []
    assert await apply_state(link, desired, await gather(link, desired), artifacts, quiet) == []
    await world.reboot(machine)
    while not app.runs("app.service"):
        await asyncio.sleep(0.01)
    await link.wait(20)
    assert diff(desired, await gather(link, desired), artifacts) == []


async def test_only_what_changed_is_restarted(link: Connection, artifacts: Artifacts, machine: Machine) -> None:
    await apply_state(link, wish(), await gather(link, wish()), artifacts, quiet)
    changed = wish(conf=b"two")
    changes = await apply_state(link, changed, await gather(link, changed), artifacts, quiet)
    assert [(change.action, change.subject) for change in changes] == [
        ("update", "file /etc/app/conf"),
        ("restart", "unit app.service"),
    ]
    assert app.words(machine, "app.service").count("stopped") == 1


async def test_a_changed_unit_file_is_reloaded(link: Connection, artifacts: Artifacts, machine: Machine) -> None:
    await apply_state(link, wish(), await gather(link, wish()), artifacts, quiet)
    changed = wish(ExecStart="/opt/app/app --more")
    await apply_state(link, changed, await gather(link, changed), artifacts, quiet)
    assert "app.service runs with --more" in app.words(machine, "app.service")
    assert diff(changed, await gather(link, changed), artifacts) == []


async def test_a_unit_that_does_not_keep_running_is_reported_with_its_last_output(
    link: Connection, artifacts: Artifacts
) -> None:
    desired = wish("fails open /etc/app/ca.crt: no such file or directory", Restart="always", RestartSec="2")
    with pytest.raises(
        Trouble, match=r"app.service does not keep running: its state is activating \(auto-restart\)"
    ) as caught:
        await apply_state(link, desired, await gather(link, desired), artifacts, quiet)
    assert "open /etc/app/ca.crt: no such file or directory" in caught.value.what


async def test_an_unwanted_unit_is_stopped_and_disabled(
    link: Connection, artifacts: Artifacts, machine: Machine
) -> None:
    await apply_state(link, wish(), await gather(link, wish()), artifacts, quiet)
    desired = DesiredState(absent=("/etc/app/conf",), units=(Unit("app.service", enabled=False, running=False),))
    await apply_state(link, desired, await gather(link, desired), artifacts, quiet)
    assert not app.runs("app.service")
    assert machine.units.enabled("app") == "disabled"
    assert diff(desired, await gather(link, desired), artifacts) == []


async def test_an_unknown_package_is_reported_and_nothing_is_installed(link: Connection, machine: Machine) -> None:
    with pytest.raises(
        Trouble, match=r"m1: socat, nope cannot be installed: .*E: Unable to locate package nope"
    ) as caught:
        await install(link, ["socat", "nope"], quiet)
    assert not isinstance(caught.value, Transient)
    assert "socat" not in machine.packages.installed


async def test_apt_waits_for_its_locks(link: Connection, machine: Machine) -> None:
    machine.packages.held_by = "unattended-upgr"
    installing = asyncio.create_task(install(link, ["socat"], quiet))
    while not any("setsid" in task.get_name() for task in machine._tasks):
        await asyncio.wait([installing], timeout=0.01)
    assert "socat" not in machine.packages.installed
    machine.packages.held_by = ""
    await installing
    assert "socat" in machine.packages.installed


async def test_a_timeout_for_locks_is_a_transient_error(
    link: Connection, machine: Machine, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("core.machines.packages.LOCK_TIMEOUT", 0)
    machine.packages.held_by = "unattended-upgr"
    with pytest.raises(Transient, match="dpkg frontend lock"):
        await install(link, ["socat"], quiet)


async def test_apt_reports_a_full_disk(link: Connection, world: World) -> None:
    world.faults.inject("disk-full", "env")
    with pytest.raises(Trouble, match="No space left on device") as caught:
        await install(link, ["socat"], quiet)
    assert caught.value.fix == "free up disk space on the machine"


async def test_unknown_kernel_settings_and_modules_are_reported(link: Connection, artifacts: Artifacts) -> None:
    desired = DesiredState(sysctls={"kernel.no_such_setting": "1"})
    with pytest.raises(Trouble, match=r"the kernel rejected a setting: .*no_such_setting"):
        await apply_state(link, desired, await gather(link, desired), artifacts, quiet)
    desired = DesiredState(modules=("no_such_module",))
    with pytest.raises(Trouble, match=r"FATAL: Module no_such_module not found in directory /lib/modules/"):
        await apply_state(link, desired, await gather(link, desired), artifacts, quiet)


async def test_a_step_has_no_differences_after_it_was_applied(
    machine: Machine, connections: Connections, artifacts: Artifacts
) -> None:
    step = machine_step(
        id="kube/m1/app", component="kube", machine="m1", phase=Phase.SYSTEM, title="set up app",
        desired=wish, machines=connections, artifacts=artifacts, exists=lambda: machine.powered,
    )  # fmt: skip
    changes = await step.probe()
    assert len(changes) == 9
    await step.apply(changes, quiet)
    assert await step.probe() == []


async def test_a_unit_started_by_its_package_is_restarted_for_new_configuration(
    link: Connection, artifacts: Artifacts, machine: Machine
) -> None:
    drop_in = File("/etc/systemd/system/haproxy.service.d/ours.conf", b"[Service]\nRestartSec=1\n")
    desired = DesiredState(
        packages=("haproxy",), files=(drop_in,), units=(Unit("haproxy.service", reads=(drop_in.path,)),)
    )
    await apply_state(link, desired, await gather(link, desired), artifacts, quiet)
    assert diff(desired, await gather(link, desired), artifacts) == []
    assert machine.units.service("haproxy").definition.restart_seconds == 1
