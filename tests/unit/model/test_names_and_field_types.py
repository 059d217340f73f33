"""Names of machines, images, scopes and host keys."""

from __future__ import annotations

import itertools

import pytest
from hypothesis import given
from hypothesis import strategies as st
from pydantic import TypeAdapter, ValidationError

from core.model.schema.image_reference import ImageReference
from core.model.schema.machine_names import machines, potential_machines
from core.model.schema.name_patterns import MAX_MACHINES, expand_pattern, name_collision
from core.model.schema.node_groups import ControlPlane, Pool, Workers
from core.model.schema.providers import InventoryMachine
from core.model.schema.scope import Scope
from tests.unit.model.samples import HOST_KEY, OTHER_HOST_KEY, RSA_HOST_KEY, example

patterns = st.from_regex(r"[a-b]([0-9#-]{0,3}#|#[0-9]{0,2})", fullmatch=True)


def test_machines_have_the_default_names() -> None:
    names = [(machine.name, machine.role, machine.index) for machine in machines(example().clusters()[0])]

    assert names == [
        ("kube-1", "control-plane", 1),
        ("kube-2", "worker", 1),
        ("kube-3", "worker", 2),
        ("gateway-1", "gateway", 1),
    ]


def test_the_largest_cluster_has_the_maximum_number_of_machines() -> None:
    names = [machine.name for machine in potential_machines(example().clusters()[0])]

    assert names == [*(f"kube-{n}" for n in range(1, 7)), "gateway-1", "gateway-2"]


def test_scaling_renames_no_machine() -> None:
    cluster = example().clusters()[0]

    assert set(machines(cluster)) < set(potential_machines(cluster))


def test_groups_are_named_by_their_patterns_without_the_names_that_must_not_be_used() -> None:
    cluster = example().clusters()[0]
    pool = Pool(name="gpu", count=2, without=("gpu-1",))
    controls, workers = ControlPlane(count=3, without=("kube-1",)), Workers(count=2, without=("kube-2",))
    grown = cluster.model_copy(update={"control_plane": controls, "workers": workers, "pools": (pool,)})

    assert [machine.name for machine in machines(grown)] == [
        *("control-2", "control-3", "control-4"),
        *("kube-3", "kube-4", "gpu-2", "gpu-3", "gateway-1"),
    ]


def test_every_number_sign_is_replaced() -> None:
    assert expand_pattern("n#-#", 12) == "n12-12"


@given(patterns, patterns)
def test_patterns_collide_when_any_two_numbers_give_the_same_name(node: str, gateway: str) -> None:
    pairs = itertools.product(range(1, 30), repeat=2)
    meeting = any(expand_pattern(node, a) == expand_pattern(gateway, b) for a, b in pairs)
    name = name_collision(node, gateway)

    assert name is not None or not meeting
    assert name is None or all(
        name in {expand_pattern(text, n) for n in range(1, MAX_MACHINES + 2)} for text in (node, gateway)
    )


@pytest.mark.parametrize(
    "reference",
    [
        "nginx",
        "nginx:1.29",
        "library/nginx:latest",
        "registry.example.org/team/site_a--b:1.2-RC.1",
        "localhost:5000/site",
        "10.0.0.1:5000/site:1",
        f"nginx@sha256:{'a' * 64}",
        f"nginx:1.29@sha256:{'0' * 64}",
    ],
)
def test_valid_image_references_are_accepted(reference: str) -> None:
    assert TypeAdapter(ImageReference).validate_python(reference) == reference


@pytest.mark.parametrize(
    "reference",
    ["", ":1", "nginx:", "Nginx", "nginx:1 ", "ng inx", "nginx@sha256:12", "a//b", "/a", "a/", "http://a/b", "a:b:c",
     "-a", "nginx:1\n", f"nginx:{'t' * 129}", "n" * 256],
)  # fmt: skip
def test_invalid_image_references_are_refused(reference: str) -> None:
    with pytest.raises(ValidationError):
        TypeAdapter(ImageReference).validate_python(reference)


def test_each_scope_includes_itself_and_the_narrower_ones() -> None:
    order = [Scope.HOST, Scope.INTERNAL, Scope.CLOUD, Scope.PUBLIC]

    assert sorted(Scope) == order
    for wide, narrow in itertools.product(order, repeat=2):
        assert wide.includes(narrow) == (order.index(narrow) <= order.index(wide))


@pytest.mark.parametrize(
    "key",
    ["", "ssh-ed25519", "ssh-ed25519 AAAA", f"ssh-rsa {HOST_KEY.split()[1]}", HOST_KEY[:-3] + "!!!", f"x y {HOST_KEY}",
     f"@revoked * {HOST_KEY}", f"{HOST_KEY}\n{OTHER_HOST_KEY}", f"{HOST_KEY}\nwhatever", "ssh-ed25519 é", "# comment"],
)  # fmt: skip
def test_invalid_host_keys_are_refused(key: str) -> None:
    with pytest.raises(ValidationError, match=r"1 validation error for InventoryMachine\nhost_key"):
        InventoryMachine(address="10.0.0.1", key_file="/key", host_key=key)


@pytest.mark.parametrize(
    "copied",
    [
        HOST_KEY,
        f"10.0.0.12 {HOST_KEY}",
        f"kube.example.org,10.0.0.12 {HOST_KEY}",
        f"[10.0.0.12]:2222 {HOST_KEY}",
        f"|1|F1E1KeoE/eEWhi10WpGv4OdiO6Y=|3988QV0VE8wmZL7suNrYQLITLCg= {HOST_KEY}",
        f"# 10.0.0.12:22 SSH-2.0-OpenSSH_9.2p1\n10.0.0.12 {RSA_HOST_KEY}\r\n10.0.0.12 {HOST_KEY}\n\n",
    ],
)
def test_a_host_key_is_extracted_from_copied_lines(copied: str) -> None:
    machine = InventoryMachine(address="10.0.0.12", key_file="/key", host_key=copied)
    assert machine.host_key == HOST_KEY
