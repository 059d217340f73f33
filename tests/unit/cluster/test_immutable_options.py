"""Impossible changes of a deployed cluster are refused with the option's name."""

from __future__ import annotations

from core.cluster.immutable_options import (
    OPTIONS,
    VERSION,
    forbidden_changes,
    immutable_options,
    options_step,
    with_service_range,
)
from core.cluster.spec.versions import INSTALLED, newest_versions
from core.model.schema.cluster import KubernetesCluster
from core.model.schema.providers import Nspawn
from core.store.store import Store
from tests.unit.cluster.conftest import MakeContext, control_plane, quiet


def cluster(**fields: object) -> KubernetesCluster:
    return KubernetesCluster.model_validate({"name": "alpha", "version": "1.36"} | fields)


def remembered(**fields: object) -> dict[str, object]:
    deployed = cluster(**fields)
    return {OPTIONS: immutable_options(deployed), VERSION: deployed.version}


def test_a_new_cluster_can_have_any_options() -> None:
    assert forbidden_changes(cluster(network="flannel"), {}) == []


def test_scaling_is_allowed() -> None:
    assert forbidden_changes(cluster(workers={"count": 3}), remembered(workers={"count": 1})) == []


def test_a_changed_network_and_pod_range_are_refused() -> None:
    messages = forbidden_changes(cluster(network="flannel"), remembered(network="calico"))
    assert messages[0] == "network cannot be changed from calico to flannel on a deployed cluster"
    assert "pod_cidr" in messages[1]


def test_changed_ranges_domains_and_patterns_are_refused() -> None:
    changed = cluster(service_cidr="10.99.0.0/24", dns_domain="other.local", node_pattern="node-#")
    options = [text.split()[0] for text in forbidden_changes(changed, remembered())]
    assert options == ["service_cidr", "dns_domain", "node_pattern"]


def test_versions_can_only_be_raised_by_one_minor() -> None:
    assert forbidden_changes(cluster(version="1.36"), remembered(version="1.35")) == []
    assert "downgraded" in forbidden_changes(cluster(version="1.35"), remembered(version="1.36"))[0]
    assert "skip a minor" in forbidden_changes(cluster(version="1.37"), remembered(version="1.35"))[0]


def test_patch_versions_are_never_downgraded() -> None:
    stored = remembered(version="1.36") | {INSTALLED: {"kubernetes": "1.36.7", "etcd": "3.6.17"}}
    assert forbidden_changes(cluster(version="1.36"), stored) == []
    assert forbidden_changes(cluster(version="1.36.10"), stored) == []
    assert forbidden_changes(cluster(version="1.36.4"), stored) == [
        "version cannot be downgraded from 1.36.7 to 1.36.4"
    ]


def test_an_interrupted_upgrade_is_finished_before_the_next_minor() -> None:
    stored = remembered(version="1.35") | {INSTALLED: {"kubernetes": "1.36.4"}}
    assert "downgraded from 1.36.4 to 1.35" in forbidden_changes(cluster(version="1.35"), stored)[0]
    assert forbidden_changes(cluster(version="1.36"), stored) == []
    assert "skip a minor version from 1.35 to 1.37" in forbidden_changes(cluster(version="1.37"), stored)[0]


def test_a_deployed_cluster_keeps_its_service_range() -> None:
    old = {OPTIONS: immutable_options(cluster(service_cidr="10.32.0.0/24"))}
    assert with_service_range(cluster(), Nspawn(), old).service_cidr == "10.32.0.0/24"
    assert forbidden_changes(cluster(), old) == []
    assert "service_cidr" in forbidden_changes(cluster(service_cidr="10.32.0.0/16"), old)[0]


def test_a_component_keeps_its_newest_version() -> None:
    row, installed = (
        {"etcd": "3.6.9", "flannel-cni": "1.9.1-flannel2"},
        {"etcd": "3.6.16", "flannel-cni": "1.9.1-flannel1"},
    )
    assert newest_versions(row, installed) == {"etcd": "3.6.16", "flannel-cni": "1.9.1-flannel2"}


def test_a_new_cluster_gets_the_widest_free_service_range() -> None:
    assert with_service_range(cluster(), Nspawn(), {}).service_cidr == "10.32.0.0/16"
    assert with_service_range(cluster(), Nspawn(subnet="10.32.9.0/24"), {}).service_cidr == "10.32.0.0/24"
    assert with_service_range(cluster(pod_cidr="10.32.64.0/18"), Nspawn(), {}).service_cidr == "10.32.0.0/24"
    assert with_service_range(cluster(service_cidr="10.9.0.0/20"), Nspawn(), {}).service_cidr == "10.9.0.0/20"


async def test_options_are_stored_once(make_context: MakeContext, store: Store) -> None:
    step = options_step(make_context([control_plane()]))
    changes = await step.probe()
    assert changes and not store.values.all("lab", "alpha")
    await step.apply(changes, quiet)
    assert await step.probe() == []
