"""The pod network on machines that also run other services."""

from __future__ import annotations

import re
from unittest.mock import AsyncMock, Mock

import pytest

from core.cluster.networks.calico_node import calico_state
from core.cluster.networks.calico_restore import end_unknown_sandboxes
from core.cluster.networks.flannel import outdated_leases
from core.cluster.nodes.certificates import certificates_step, pki_step
from core.cluster.spec.blueprint import Blueprint, Quirks
from core.machines.artifacts import version_table
from core.support.errors import Unreachable
from tests.unit.cluster.conftest import MakeContext, control_plane, quiet


@pytest.fixture
async def keyed(make_context: MakeContext) -> Blueprint:
    """A blueprint with all keys of its only machine."""
    context = make_context([control_plane()])
    await pki_step(context).apply([], quiet)
    await certificates_step(context, control_plane()).apply([], quiet)
    context.blueprint.versions = version_table().versions("1.36")
    return context.blueprint


async def test_networkmanager_ignores_calicos_interfaces(keyed: Blueprint) -> None:
    keyed.quirks["kube-1"] = Quirks(network_manager=True)
    state = calico_state(keyed, control_plane())
    (file,) = (file for file in state.files if "NetworkManager" in file.path)
    (unit,) = (unit for unit in state.units if unit.name == "NetworkManager.service")
    assert b"unmanaged-devices+=interface-name:cali*;interface-name:vxlan.calico" in file.content
    assert (unit.reads, unit.reload) == ((file.path,), True)


async def test_without_networkmanager_it_is_not_configured(keyed: Blueprint) -> None:
    keyed.quirks["kube-1"] = Quirks()
    state = calico_state(keyed, control_plane())
    assert not any("NetworkManager" in file.path for file in state.files)
    assert not any("NetworkManager" in unit.name for unit in state.units)


def mtu_patterns(blueprint: Blueprint, quirks: Quirks) -> list[str]:
    blueprint.quirks["kube-1"] = quirks
    (file,) = (file for file in calico_state(blueprint, control_plane()).files if file.path.endswith("/calico.env"))
    return re.findall("^FELIX_MTUIFACEPATTERN=(.*)$", file.content.decode(), re.MULTILINE)


async def test_calico_sees_a_small_mtu_on_an_interface_of_any_name(keyed: Blueprint) -> None:
    (pattern,) = mtu_patterns(keyed, Quirks(mtu=1450, interface="bond0.7"))
    names = ("bond0.7", "bond0.70", "ens3", "vxlan.calico", "cali0123")
    assert [name for name in names if re.search(pattern, name)] == ["bond0.7", "ens3"]


@pytest.mark.parametrize(("mtu", "interface"), [(1450, "ens3"), (1450, "eth0"), (1500, "bond0"), (0, "")])
async def test_calico_keeps_its_settings_where_its_mtu_fits(keyed: Blueprint, mtu: int, interface: str) -> None:
    assert mtu_patterns(keyed, Quirks(mtu=mtu, interface=interface)) == []


@pytest.mark.parametrize(
    ("subnets", "outdated"),
    [
        pytest.param({"10.0.0.7": "10.1.2.0/24"}, False, id="unchanged"),
        pytest.param({"10.0.0.8": "10.1.3.0/24"}, False, id="machine is off"),
        pytest.param({"10.0.0.7": "10.1.3.0/24"}, True, id="machine has another subnet"),
        pytest.param({"10.0.0.8": "10.1.2.0/24"}, True, id="another machine has the subnet"),
    ],
)
def test_a_restored_lease_yields_to_the_subnets_in_use(subnets: dict[str, str], outdated: bool) -> None:
    key = "/coreos.com/network/subnets/10.1.2.0-24"
    assert outdated_leases({key: "10.0.0.7"}, subnets) == ([key] if outdated else [])


async def test_a_dead_node_only_causes_a_warning_in_calicos_restore(
    make_context: MakeContext, monkeypatch: pytest.MonkeyPatch
) -> None:
    context, report = make_context([control_plane()]), Mock()
    monkeypatch.setattr("core.cluster.networks.calico_restore.etcdctl", AsyncMock(return_value=""))
    monkeypatch.setattr(type(context), "connect", AsyncMock(side_effect=Unreachable("no route")))
    await end_unknown_sandboxes(context, Mock(), report)
    report.assert_called_once_with("pods on kube-1 may have no network until it is rebooted: no route", "warning")
