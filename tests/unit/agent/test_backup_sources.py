"""A node names its claims with and without the API, and the program has on machines all that it imports."""

from __future__ import annotations

import json
from pathlib import Path

from core.agent.backups import node
from core.agent.backups.parts import SavedEtcd
from core.agent.common.kubernetes import Api, NoAnswer
from core.agent.common.records import JSON
from core.cluster.volumes import local


class Objects(Api):
    """Answers by path; without any, it is down."""

    def __init__(self) -> None:
        self.objects: dict[str, JSON] = {}

    def request(self, method: str, path: str, body: JSON | None) -> JSON | None:
        if not self.objects:
            raise NoAnswer("refused")
        return self.objects.get(path.partition("?")[0].removeprefix("/api/v1/"))


def volume(name: str, **source: object) -> JSON:
    spec = {"claimRef": {"namespace": "shop", "name": name}, "nodeAffinity": local.node_affinity("one")}
    return {"metadata": {"name": f"pv-{name}"}, "spec": spec | source}


def test_claims_are_found_on_the_disk_and_keep_the_names_that_the_api_has_given(tmp_path: Path) -> None:
    names = ("pvc-1_shop_idle", "ledger", "custom", "ledger.before-20270101T000000.1", ".ledger.incoming")
    for name in names:
        (tmp_path / "root" / name).mkdir(parents=True)
    (tmp_path / "root/.ledger.stamp").write_text("17 uid\n")
    used = {"files": {"local": {"path": f"{tmp_path}/root/custom"}}, "far": {"csi": {"driver": "cinder"}}}
    mounts = [{"persistentVolumeClaim": {"claimName": name}} for name in used]
    (api := Objects()).objects = {"pods": {"items": [{"metadata": {"namespace": "shop"}, "spec": {"volumes": mounts}}]}}
    for name, source in used.items():
        api.objects[f"namespaces/shop/persistentvolumeclaims/{name}"] = {"spec": {"volumeName": f"pv-{name}"}}
        api.objects[f"persistentvolumes/pv-{name}"] = volume(name, **source)
    machine = node.Node("one", tmp_path / "claims.json", lambda _: api, [f"{tmp_path}/root"])
    found = machine.claims()
    assert [(source.name, source.persistent_volume, source.stamp) for source in found.sources] == [
        ("shop/files", "pv-files", 0),
        ("default/ledger", "gondolier-ledger", 17),
        ("shop/idle", "pvc-1", 0),
    ]
    assert found.omitted == {"shop/far": "its data is with cinder"}
    api.objects = {}
    assert machine.claims().sources == found.sources
    assert node.ROOTS == local.ROOTS


def test_a_control_plane_lists_where_the_claims_are_also_during_a_move(tmp_path: Path) -> None:
    machine, etcd = node.Node("one", tmp_path / "none", lambda _: api), SavedEtcd("/etcd.db", 1, 1)
    api = Objects()
    assert machine.with_claims(etcd) == etcd
    note = {"data": {"manifest": json.dumps(volume("moving", hostPath={"path": "/b"}))}}
    api.objects = {
        "persistentvolumeclaims": {"items": [{"metadata": {"uid": "u"}}]},
        "persistentvolumes": {"items": [volume("near", hostPath={"path": "/a"}), volume("far", csi={})]},
        "namespaces/kube-system/configmaps": {"items": [note]},
    }
    assert machine.with_claims(etcd) == SavedEtcd(
        "/etcd.db", 1, 1, ("u",), ("shop/near",), ("one:/a", "one:/b"), ("shop/far",)
    )
