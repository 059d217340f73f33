"""Live objects as YAML: edits have the same values as in kubectl, and mistakes are reported with their line."""

from __future__ import annotations

from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from core.api.objects import ClusterRef, Kind, Target
from core.api.operations import EditConflict
from core.kube.client.api import Cluster
from core.kube.objects.editing import read_yaml, replace_yaml, to_yaml
from core.model.parsing.yaml_reader import read
from core.model.parsing.yaml_scalars import object_scalar
from core.support.errors import Refusal
from tests.unit.kube.fake_api import FakeApi

TARGET = Target(ClusterRef("lab", "alpha"), Kind("ConfigMap", "configmaps", "v1"), "settings", "default")
PATH = "/api/v1/namespaces/default/configmaps/settings"


async def edited(api: FakeApi, cluster: Cluster, old: str, new: str) -> Any:
    """What the server has once somebody replaced a part of the object's text."""
    api.put(PATH, {"apiVersion": "v1", "kind": "ConfigMap", "data": {"start": "8:00"}, "immutable": None})
    base = await read_yaml(cluster, TARGET)
    assert old in base
    await replace_yaml(cluster, TARGET, base, base.replace(old, new))
    return api.objects[PATH]


async def test_yaml_values_have_the_same_types_as_in_kubectl(api: FakeApi, cluster: Cluster) -> None:
    stored = await edited(api, cluster, "start: '8:00'\n", "start: 22:30\n  country: NO\n")
    assert stored["data"] == {"start": "22:30", "country": "NO"}
    assert (await edited(api, cluster, "immutable: null", "immutable: no"))["immutable"] is False
    assert (await edited(api, cluster, "immutable: null", "mode: 0400"))["mode"] == 256


@pytest.mark.parametrize(
    ("new", "said"),
    [
        ("immutable: 'no' x", r"line \d+: found text after a closing quote; allowed: "),
        ("kind: ConfigMap", r"line \d+: found the duplicate field `kind`, already in line 2"),
        ("immutable: !!python/name:os.system no", r"line \d+: found a tag"),
        ("immutable:\u00a0no\n x: 1", r"line \d+: found a character that looks like a space"),
    ],
)
async def test_a_mistake_is_reported_with_its_line(api: FakeApi, cluster: Cluster, new: str, said: str) -> None:
    with pytest.raises(Refusal, match=said):
        await edited(api, cluster, "immutable: null", new)


_TEXTS = st.text(st.characters(exclude_categories=["Cs", "Cc"]), max_size=8) | st.text(
    "0123456789.:eEx_+-\n", max_size=6
)
_DATA = st.recursive(
    st.none()
    | st.booleans()
    | st.integers(-(2**63), 2**63)
    | st.floats(-1e9, 1e9).map(lambda real: real + 0.5)
    | _TEXTS,
    lambda inner: st.dictionaries(_TEXTS, inner, max_size=3) | st.lists(inner, max_size=2),
    max_leaves=8,
)


@given(st.dictionaries(st.sampled_from(["data", "spec", "args"]), _DATA))
def test_every_object_survives_conversion_to_yaml(thing: dict[str, Any]) -> None:
    tree = read(to_yaml(thing), object_scalar)
    assert (tree.data, tree.mistakes) == (thing, [])


async def test_an_edit_keeps_what_its_text_hides(api: FakeApi, cluster: Cluster) -> None:
    target = Target(TARGET.cluster, Kind("Secret", "secrets", "v1"), "db", "default")
    path, copy = "/api/v1/namespaces/default/secrets/db", '{"kind":"Secret","data":{"a":"b2xk"}}'
    secret = {"apiVersion": "v1", "kind": "Secret", "data": {"a": "a2VwdA==", "b": "b2xk"}}
    api.put(path, secret | {"metadata": {"annotations": {"example.org/original": copy}}})
    base = await read_yaml(cluster, target)
    answer = await replace_yaml(cluster, target, base, base.replace("'[hidden: 4 characters]'", "bmV3"))
    assert api.objects[path]["data"] == {"a": "a2VwdA==", "b": "bmV3"}
    assert api.objects[path]["metadata"]["annotations"] == {"example.org/original": copy}
    conflict = await replace_yaml(cluster, target, base, f"{base}immutable: true\n")
    assert isinstance(conflict, EditConflict)
    assert [value for value in ("a2VwdA==", "b2xk") if value in f"{base}{answer}{conflict}"] == []
