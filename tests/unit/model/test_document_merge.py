"""Merging two documents: changes without collisions are combined, collisions are reported."""

from __future__ import annotations

from core.model.document import parse
from core.model.parsing.document_merge import merge_documents

BASE = """\
environment: lab   # the small one
provider: {kind: simulated}
components:
  - {kind: KubernetesCluster, name: alpha, version: "1.36", workers: {count: 2, max: 5}}
  - kind: KubernetesPod
    name: web
    cluster: alpha
    applications: [{name: site, image: "nginx:1.29", ports: [{port: 80, scope: public}]}]
"""


def changed(old: str, new: str) -> str:
    assert old in BASE
    return BASE.replace(old, new)


def test_edits_of_different_fields_are_combined() -> None:
    mine = changed('"nginx:1.29"', '"nginx:1.30"')
    theirs = changed("count: 2", "count: 4").replace(
        "  - kind: Kub", "  - {kind: DockerStandaloneHost, name: box}\n  - kind: Kub"
    )
    merged = merge_documents(BASE, mine, theirs)
    assert merged.collisions == ()
    declared = parse(merged.text)
    assert declared.clusters()[0].workers.count == 4
    assert [component.name for component in declared.components] == ["alpha", "box", "web"]
    assert "nginx:1.30" in merged.text


def test_a_field_changed_by_both_is_reported_and_stays_mine() -> None:
    mine = changed("count: 2", "count: 3").replace("port: 80,", "port: 80, protocol: UDP,")
    merged = merge_documents(BASE, mine, changed("count: 2", "count: 4"))
    assert merged.collisions == ("components[alpha].workers.count: was 2, yours is 3, theirs is 4",)
    assert merged.text == mine


def test_removing_and_changing_the_same_field_collides() -> None:
    without_pod = BASE[: BASE.index("  - kind: KubernetesPod")]
    merged = merge_documents(BASE, changed("nginx:1.29", "nginx:1.30"), without_pod)
    assert len(merged.collisions) == 1
    assert merged.collisions[0].startswith("components[web]: was {kind: KubernetesPod,")
    assert merged.collisions[0].endswith("theirs is nothing")


def test_the_text_is_unchanged_if_only_one_side_changed() -> None:
    theirs = changed("count: 2", "count: 4")
    assert merge_documents(BASE, BASE, theirs).text == theirs
    assert merge_documents(BASE, theirs, BASE).text == theirs


def test_invalid_yaml_is_not_merged() -> None:
    merged = merge_documents(BASE, "}{", BASE)
    assert (merged.text, len(merged.collisions)) == ("}{", 1)
    assert merge_documents("", BASE, "").text == BASE
