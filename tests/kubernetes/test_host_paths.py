"""A host path and a volume of the type `local` under a real kubelet, which keeps mounts of both. One story."""

from __future__ import annotations

import json
from collections.abc import Iterator
from typing import Any

import pytest

from tests.consent import accepting
from tests.kubernetes.applications import pod
from tests.kubernetes.lab import Lab, Wire, registry_running
from tests.kubernetes.probes import eventually
from tests.mirror import store

pytestmark = [pytest.mark.long, pytest.mark.timeout(1200)]

WIRE = Wire("paths-registry", "pathsreg0", "pathsreg1", "10.78.57.1", "10.78.57.2")
NAME, SUBNET, MACHINE = "paths", "10.157.0.0/24", "10.157.0.11"
IDLE = {"name": "main", "image": "busybox:1.36", "command": ["sh", "-c", "trap exit TERM; while sleep 1; do :; done"]}
NOTES = {
    "apiVersion": "v1",
    "kind": "PersistentVolumeClaim",
    "metadata": {"name": "notes", "annotations": {"volumeType": "local"}},
    "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "64Mi"}}},
}
PODS = ("whole", "part", "local")


def bare_pod(name: str, source: dict[str, Any], **mount: str) -> dict[str, Any]:
    container = IDLE | {"volumeMounts": [{"name": "data", "mountPath": "/data", **mount}]}
    spec = {"containers": [container], "volumes": [{"name": "data", **source}]}
    return {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name, "labels": {"story": name}}, "spec": spec}


def document(lab: Lab) -> str:
    cluster = {"kind": "KubernetesCluster", "name": "alpha", "version": store.kubernetes(), "network": "flannel"}
    alone = {"workers": {"count": 0}, "gateways": {"count": 0}, "addons": {"metrics": False}}
    manifests = [
        NOTES,
        bare_pod("local", {"persistentVolumeClaim": {"claimName": "notes"}}),
        bare_pod("part", {"hostPath": {"path": "/srv/shared", "type": "DirectoryOrCreate"}}, subPath="part"),
    ]
    components = [
        cluster | alone | {"registry": {"mirror": lab.registry}},
        pod("whole", IDLE | {"volumes": {"/data": {"kind": "host-path", "path": "/srv/uploads"}}})
        | {"labels": {"story": "whole"}},
        {"kind": "KubernetesManifest", "name": "raw", "cluster": "alpha", "manifests": manifests},
    ]
    return json.dumps({"environment": NAME, "provider": {"kind": "nspawn", "subnet": SUBNET}, "components": components})


def in_pods(lab: Lab, script: str) -> list[str]:
    """The output of a script in each pod; empty for one that does not run."""
    containers = (f"$(crictl ps -q --pod $(crictl pods -q --state ready --label story={name}))" for name in PODS)
    return [
        lab.ssh(NAME, MACHINE, f"crictl exec {container} sh -c '{script}'", False).strip() for container in containers
    ]


def with_passphrase(lab: Lab, *words: str) -> str:
    return lab.run(*words, str(lab.home / "paths.backup"), "--passphrase-file", str(lab.home / "passphrase"))


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Lab]:
    home = tmp_path_factory.mktemp("home")
    with registry_running(WIRE, ("pause", "coredns", "local-path", "busybox")) as registry:
        (lab := Lab(home, registry)).configure()
        (home / "passphrase").write_text("open sesame")
        (home / "paths.yaml").write_text(document(lab))
        try:
            lab.run("up", str(home / "paths.yaml"), "--yes")
            eventually(lambda: in_pods(lab, "echo saved | tee /data/f") == ["saved"] * 3, "the pods have written", 180)
            yield lab
        finally:
            lab.run("destroy", NAME, "--yes", code=None)


def test_all_are_saved(site: Lab) -> None:
    assert "not in the backup" not in with_passphrase(site, "backup", NAME, "--volumes")
    assert "kubernetes.io~local-volume" in site.ssh(NAME, MACHINE, "cat /proc/mounts")
    saved = {data["name"] for data in site.json("status", NAME)["components"][0]["data"] if data["saved"]}
    assert saved == {"default/notes", "kube-1:/srv/shared", "kube-1:/srv/uploads"}


def test_the_running_pods_get_the_data_back(site: Lab) -> None:
    assert in_pods(site, "touch /data/new; echo later | tee /data/f") == ["later"] * 3
    report = accepting(with_passphrase, site, "restore", "--yes")
    assert [name for name in PODS if f"stopping pod {name}" not in report] == []
    eventually(
        lambda: in_pods(site, "cat /data/f; ls -A /data") == ["saved\nf"] * 3, "the pods read the backup's data", 180
    )


def test_a_new_machine_gets_it(site: Lab) -> None:
    site.run("destroy", NAME, "--yes")
    assert "starts empty" not in accepting(with_passphrase, site, "restore", "--yes")
    eventually(lambda: in_pods(site, "cat /data/f") == ["saved"] * 3, "the pods read the backup's data", 180)
