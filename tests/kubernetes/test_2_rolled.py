"""A change of settings restarts every kubelet, one after another, and nobody who asks the application notices."""

from __future__ import annotations

import json
import re
import time

import pytest

from tests.kubernetes.lab import Lab, public_url
from tests.kubernetes.steady_requests import Requests

pytestmark = pytest.mark.long

NODES = ["kube-1", "kube-2", "kube-3", "gateway-1"]


def test_changed_settings_reach_one_node_after_another(deployed: Lab) -> None:
    file = deployed.home / "lab.yaml"
    declaration = json.loads(file.read_text())
    declaration["components"][0]["daemons"] = {"kubelet": {"maxPods": 100}}
    file.write_text(json.dumps(declaration))
    deployed.run("apply", str(file))
    requests = Requests(public_url(deployed.json("endpoints", "lab")))
    requests.start()
    started = time.monotonic()
    report = deployed.run("deploy", "lab")
    print(f"rolled over {len(NODES)} nodes in {time.monotonic() - started:.1f} s")
    requests.finish()
    events = re.findall(r"(\S+) +(restarted kubelet|node \S+ is ready)", report)
    assert events == [pair for name in NODES for pair in ((name, "restarted kubelet"), (name, f"node {name} is ready"))]
    assert requests.failures == []
    assert deployed.plan("lab") == []
