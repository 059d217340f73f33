"""Kernel settings and modules that the daemons need."""

from __future__ import annotations

from dataclasses import replace

import pytest

from core.cluster.daemons.system import system_state
from core.cluster.networks import NETWORKS
from core.cluster.spec.blueprint import Quirks
from core.machines.agent import agent_state
from core.machines.difference import pending_sysctls
from core.machines.observed import Facts, SysctlFact
from core.machines.state import DesiredState
from tests.unit.cluster.blueprints import blueprint
from tests.unit.cluster.conftest import control_plane

BRIDGED = "net.bridge.bridge-nf-call-iptables"


def test_flannels_bridge_traffic_is_filtered() -> None:
    state = NETWORKS["flannel"].preparation(blueprint(network="flannel"), control_plane())
    assert (state.modules, state.sysctls[BRIDGED]) == (("br_netfilter",), "1")


def test_a_machine_that_cannot_load_modules_relies_on_its_host() -> None:
    state = NETWORKS["flannel"].preparation(
        blueprint(Quirks(modules_loadable=False), network="flannel"), control_plane()
    )
    assert (state.modules, state.sysctls[BRIDGED]) == ((), "1")


def test_calico_needs_no_bridge_settings() -> None:
    state = NETWORKS["calico"].preparation(blueprint(network="calico"), control_plane())
    assert state.modules == () and BRIDGED not in state.sysctls


def test_a_machine_can_verify_registries_unless_a_bundle_replaces_them() -> None:
    assert "ca-certificates" in system_state(blueprint(), control_plane()).packages
    assert "ca-certificates" not in system_state(replace(blueprint(), bundled=True), control_plane()).packages


def test_containerd_is_killed_after_all_pods_if_possible() -> None:
    (file,) = set(system_state(blueprint(), control_plane()).files) - set(agent_state().files)
    assert b"OOMScoreAdjust=-999" in file.content
    assert system_state(blueprint(Quirks(restrict_oom_score_adj=True)), control_plane()).files == agent_state().files


@pytest.mark.parametrize(
    ("current", "writable", "changed"),
    [("128", True, True), ("8192", True, True), ("65536", True, False), ("128", False, False)],
)
def test_a_kernel_limit_is_raised_and_never_lowered(current: str, writable: bool, changed: bool) -> None:
    """A sufficient value must still be saved for the next boot."""
    key = "fs.inotify.max_user_instances"
    desired = DesiredState(sysctls={key: system_state(blueprint(), control_plane()).sysctls[key]})
    assert (pending_sysctls(desired, Facts(sysctls={key: SysctlFact(current, writable)})) != {}) == changed
