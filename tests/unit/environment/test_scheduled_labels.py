"""What a scheduled backup says that it lacks: names, nothing, or None if a machine or an API has not told."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path

import pytest

from core.agent.backups.parts import Part, SavedEtcd, SavedVolume
from core.environment.backups.scheduled.backup import label_of
from core.environment.backups.scheduled.folder import Series
from core.model.document import parse

DECLARED = parse(
    "{environment: lab, provider: {kind: simulated},"
    " components: [{kind: KubernetesCluster, name: alpha, version: '1.36'}, {kind: DockerStandaloneHost, name: box}]}"
)
ETCD = SavedEtcd("/etcd.db", 1, 1, (), ("default/db",), ("two:/db",), ())
MACHINES = ("one", "two")
PLANE = Part("1", "id", "alpha", "one", 9, 9, etcd=ETCD, machines=MACHINES)
WORKER = Part("2", "id", "alpha", "two", 9, 9, (SavedVolume("claim", "default/db", "/db", "pv", "/0", 1),))
BOX = Part("3", "id", "box", "box", 9, 9)


@pytest.mark.parametrize(
    ("parts", "omitted"),
    [
        ([PLANE, WORKER, BOX], ()),
        ([PLANE, BOX], ("alpha/default/db",)),
        ([PLANE, WORKER, replace(BOX, foreign=("share",))], ("box/share",)),
        ([replace(PLANE, etcd=replace(ETCD, foreign_volumes=("shop/far",))), WORKER, BOX], ("alpha/shop/far",)),
        ([PLANE, WORKER], None),
        ([PLANE, replace(WORKER, time=8), BOX], None),
        ([replace(PLANE, etcd=SavedEtcd("/etcd.db", 1, 1)), WORKER, BOX], None),
    ],
)
def test_a_label_names_what_the_backup_lacks(parts: list[Part], omitted: tuple[str, ...] | None) -> None:
    assert label_of(Series(Path(), "lab", "id", ()), DECLARED, 9, parts).omitted == omitted
