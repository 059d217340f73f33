"""A claim's data follows its pod off a real machine that leaves."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from tests.kubernetes.lab import Lab
from tests.kubernetes.probes import eventually

pytestmark = pytest.mark.long

_CONTAINER = {"name": "main", "image": "busybox:1.36", "command": ["sleep", "3600"]}
_POD = {"terminationGracePeriodSeconds": 1, "securityContext": {"runAsUser": 70, "runAsGroup": 71}}
_SIZE = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}}

LEDGER = {
    "apiVersion": "apps/v1",
    "kind": "StatefulSet",
    "metadata": {"name": "ledger"},
    "spec": {
        "selector": {"matchLabels": {"app": "ledger"}},
        "template": {
            "metadata": {"labels": {"app": "ledger"}},
            "spec": _POD | {"containers": [_CONTAINER | {"volumeMounts": [{"name": "data", "mountPath": "/data"}]}]},
        },
        "volumeClaimTemplates": [{"metadata": {"name": "data"}, "spec": _SIZE}],
    },
}

INSPECT = "cd /data; sha256sum rows; stat -c '%u:%g %a %Y' rows; readlink latest"


def test_a_claim_keeps_its_files_when_its_worker_is_replaced(deployed: Lab, kubeconfig: Path, tmp_path: Path) -> None:
    def kubectl(*words: str) -> str:
        return deployed.kubectl(kubeconfig, *words)

    def in_pod(script: str) -> str:
        kubectl("wait", "--for=create", "pod/ledger-0", "--timeout=60s")
        kubectl("wait", "--for=condition=Ready", "pod/ledger-0", "--timeout=120s")
        return kubectl("exec", "ledger-0", "--", "sh", "-c", script)

    def claim() -> str:
        return kubectl("get", "pvc", "data-ledger-0", "-o", "jsonpath={.metadata.uid} {.status.phase}")

    (tmp_path / "ledger.json").write_text(json.dumps(LEDGER))
    kubectl("apply", "-f", str(tmp_path / "ledger.json"))
    in_pod("cd /data && head -c 20000000 /dev/urandom > rows && chmod 600 rows && ln -s rows latest")
    files, bound = in_pod(INSPECT), claim()
    node = kubectl("get", "pod", "ledger-0", "-o", "jsonpath={.spec.nodeName}")

    report = deployed.run("action", f"lab/alpha/{node}", "replace-node")

    assert "claim default/data-ledger-0: its data is on" in report
    assert "lost for good" not in report
    assert (in_pod(INSPECT), claim()) == (files, bound)
    assert deployed.plan("lab") == []
    volume = kubectl("get", "pvc", "data-ledger-0", "-o", "jsonpath={.spec.volumeName}")
    kubectl("delete", "statefulset/ledger", "pvc/data-ledger-0", "--timeout=120s")
    eventually(lambda: volume not in kubectl("get", "pv"), "the provisioner to delete the moved volume", 120)
    for machine in deployed.component("lab", "alpha")["nodes"]:
        assert volume not in deployed.ssh("lab", machine["address"], "ls /var/lib/gondolier-volumes", False)
