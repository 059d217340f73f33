"""The manifests that the generated models give for debugging."""

from __future__ import annotations

from unittest.mock import ANY

from core.kube.streams.debugging import LABELS, LIFETIME, debug_container, node_pod

_SHELL = {
    "name": ANY,
    "image": "busybox",
    "stdin": True,
    "tty": True,
    "imagePullPolicy": "IfNotPresent",
    "terminationMessagePolicy": "File",
}


async def test_a_debug_container_has_only_the_fields_that_are_set() -> None:
    assert await debug_container("busybox", "baseline", "main") == _SHELL | {"targetContainerName": "main"}


async def test_a_pod_for_an_administrator_shares_everything_with_its_node() -> None:
    mounts = [{"name": "host-root", "mountPath": "/host"}]
    assert await node_pod("kube-1", "busybox", "sysadmin") == {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"name": ANY, "labels": LABELS},
        "spec": {
            "nodeName": "kube-1",
            "restartPolicy": "Never",
            "tolerations": [{"operator": "Exists"}],
            "activeDeadlineSeconds": LIFETIME,
            "terminationGracePeriodSeconds": 0,
            "automountServiceAccountToken": False,
            "containers": [_SHELL | {"securityContext": {"privileged": True}, "volumeMounts": mounts}],
            "volumes": [{"name": "host-root", "hostPath": {"path": "/"}}],
            "hostNetwork": True,
            "hostPID": True,
            "hostIPC": True,
        },
    }
