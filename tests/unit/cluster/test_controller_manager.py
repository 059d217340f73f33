"""The daemons' options compared with upstream's requirements."""

from __future__ import annotations

import re

from core.cluster.spec.blueprint import render
from tests.unit.cluster.blueprints import blueprint


def controller_manager() -> str:
    plan = blueprint()
    values = {
        "cluster": plan.cluster,
        "pod_cidr": plan.cluster.pod_cidr,
        "flags": (),
        "metrics_address": "127.0.0.1",
        "several": False,
    }
    return render("kube-controller-manager.service.j2", **values).decode()


def test_the_node_grace_period_exceeds_the_kubelets_connection_timeout() -> None:
    """A kubelet notices after 45 s (kubernetes, pkg/controller/nodelifecycle/config/v1alpha1/defaults.go)."""
    match = re.search(r"--node-monitor-grace-period=(\d+)s", controller_manager())
    assert match is None or int(match[1]) > 45
