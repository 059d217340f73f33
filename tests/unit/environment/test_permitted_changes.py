"""What a deployed environment cannot follow is refused before a run is recorded."""

from __future__ import annotations

import pytest

from core.cluster.immutable_options import OPTIONS, immutable_options
from core.environment.checks.permitted_changes import refuse_changes
from core.model.document import parse
from core.store.machines import MachineRecord
from core.store.store import Store
from core.support.errors import Refusal
from tests.unit.environment.conftest import DOCUMENT


def test_a_new_environment_is_permitted(store: Store) -> None:
    refuse_changes(store, parse(DOCUMENT))


def test_a_changed_network_is_refused_with_the_clusters_name(store: Store) -> None:
    declared = parse(DOCUMENT)
    store.values.set("lab", "alpha", OPTIONS, immutable_options(declared.clusters()[0]))
    refuse_changes(store, declared)
    changed = parse(DOCUMENT.replace('version: "1.36"', 'version: "1.36", network: flannel'))
    with pytest.raises(Refusal, match="alpha: network cannot be changed from calico to flannel"):
        refuse_changes(store, changed)


def test_a_renamed_cluster_does_not_take_the_old_ones_machines(store: Store) -> None:
    store.machines.upsert(MachineRecord("lab", "alpha", "kube-1", "control-plane", 1))
    refuse_changes(store, parse(DOCUMENT))
    with pytest.raises(Refusal, match="beta: kube-1 belongs to alpha"):
        refuse_changes(store, parse(DOCUMENT.replace("alpha", "beta")))


CLOUD = "provider: {kind: openstack, cloud: north, access: [192.0.2.0/24], flavor: small, image: debian}"


def moved(store: Store, before: str, after: str) -> str:
    """What is said to a document with another provider than that of a deployment that was begun and killed."""
    store.deployments.begin("lab", "deploy", DOCUMENT.replace("provider: {kind: nspawn}", before), "ada")
    refuse_changes(store, parse(DOCUMENT.replace("provider: {kind: nspawn}", before)))
    try:
        refuse_changes(store, parse(DOCUMENT.replace("provider: {kind: nspawn}", after)))
    except Refusal as refusal:
        return refusal.what
    return ""


@pytest.mark.parametrize(
    ("old", "new", "message"),
    [
        ("cloud: north", "cloud: south", "provider.cloud cannot be changed from north to south once it is deployed"),
        ("cloud: north", "cloud: north, region: r2", "provider.region cannot be changed from none to r2"),
        ("cloud: north", "cloud: north, project: p2", "provider.project cannot be changed from none to p2"),
        ("cloud: north", "cloud: north, network: lan", "provider.network cannot be changed from none to lan"),
        ("cloud: north", "cloud: north, subnet: 10.9.0.0/24", "provider.subnet cannot be changed from 10.76.0.0/24"),
        ("cloud: north", "cloud: north, router: edge", "provider.router cannot be changed from none to edge"),
        ("cloud: north", "cloud: north, user: ops", "provider.user cannot be changed from root to ops"),
    ],
)
def test_machines_are_not_left_behind_in_another_place(store: Store, old: str, new: str, message: str) -> None:
    assert message in moved(store, CLOUD, CLOUD.replace(old, new))


def test_a_deployed_environment_stays_with_its_provider(store: Store) -> None:
    assert "provider.kind cannot be changed from nspawn to openstack" in moved(store, "provider: {kind: nspawn}", CLOUD)


def test_machines_of_this_box_stay_on_their_subnet(store: Store) -> None:
    provider = "provider: {kind: nspawn, subnet: 10.9.0.0/24}"
    assert "provider.subnet cannot be changed from 10.77.0.0/24" in moved(store, "provider: {kind: nspawn}", provider)


def test_what_counts_for_machines_to_come_may_change(store: Store) -> None:
    assert moved(store, CLOUD, CLOUD.replace("flavor: small", "flavor: large")) == ""


def test_what_was_destroyed_may_be_made_elsewhere(store: Store) -> None:
    destruction = store.deployments.begin("lab", "destroy", DOCUMENT, "ada", deleting=True)
    store.deployments.end(destruction.id, "succeeded")
    refuse_changes(store, parse(DOCUMENT.replace("provider: {kind: nspawn}", CLOUD)))
