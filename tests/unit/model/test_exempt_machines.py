"""`repair.exempt` takes the names that people use; only a stored document may have others."""

from __future__ import annotations

import json

import pytest

from core.environment.checks.document import find_mistakes
from core.model.checks.exempt_machines import exemption_warnings, names_of
from core.model.document import DocumentError, parse
from core.store.documents import parse_stored

KEY = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIH+Z41Ug+H9g/0HrIcH7rfLCoW2Gw56LkVUvEix3+zdF"


def document(*exempt: str) -> str:
    hosts: list[dict[str, object]] = [
        {"name": "nas", "address": "192.0.2.12", "node_address": "198.51.100.12"},
        {"address": "spare.example.org"},
        {"name": "door", "address": "192.0.2.1", "roles": ["jump"]},
    ]
    machines = [host | {"key_file": "/key", "host_key": KEY} for host in hosts]
    groups = {"workers": {"count": 1, "max": 2, "without": ["kube-2"]}, "pools": [{"name": "gpu", "count": 1}]}
    cluster = {"kind": "KubernetesCluster", "name": "alpha", "version": "1.36", "repair": {"exempt": exempt}} | groups
    provider = {"kind": "inventory", "machines": machines}
    return json.dumps({"environment": "site", "provider": provider, "components": [cluster | {"wireguard": False}]})


def test_the_names_that_people_use_are_taken() -> None:
    names = ("kube-1", "kube-2", "kube-4", "gateway-1", "gpu", "gpu-1", "nas", "192.0.2.12", "spare.example.org")
    assert exemption_warnings(parse(document(*names), extra_check=find_mistakes)) == []


@pytest.mark.parametrize(("name", "advice"), [("nass", "did you mean `nas`"), ("kube-9", "kube-4"), ("door", "nas")])
def test_another_name_is_refused_but_opens_if_it_is_stored(name: str, advice: str) -> None:
    with pytest.raises(DocumentError) as refused:
        parse(document(name), extra_check=find_mistakes)
    (problem,) = map(str, refused.value.problems)
    assert "repair.exempt" in problem and name in problem and advice in problem
    (warning,) = exemption_warnings(parse_stored(document(name), "site"))
    assert warning.startswith(f'"{name}" in `repair.exempt` exempts nothing')


def test_a_machine_has_the_names_of_its_pool_and_its_host() -> None:
    declared = parse(document())
    (cluster,) = declared.clusters()
    assert names_of(declared, cluster, "gpu-1", "nas") == {"gpu-1", "gpu", "nas", "192.0.2.12", "198.51.100.12"}
    assert names_of(declared, cluster, "kube-3", None) == {"kube-3"}
