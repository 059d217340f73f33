"""A recovery creates every machine that is gone, so it first names the data that they had, in all components."""

from __future__ import annotations

import json
import re
from pathlib import Path

import pytest

from tests.releases import needs_helm, release
from tests.simulator.applications.documents import CLUSTER, application, document, host, pod
from tests.simulator.volumes.backed_up_data import DATA
from tests.simulator.volumes.operated import operated

VOLUMES = DATA | {"/uploads": {"kind": "host-path", "path": "/srv/uploads"}}
BETA = {"name": "beta", "network": "flannel", "node_pattern": "beta-#", "gateway_pattern": "door-#"}
PARTS = (
    CLUSTER,
    pod("files", application("main", volumes=VOLUMES)),
    CLUSTER | BETA,
    pod("notes", application("main", volumes=DATA), cluster="beta"),
    host(application("store", volumes=VOLUMES)),
    host(application("store", volumes=VOLUMES)) | {"name": "spared"},
)


@pytest.mark.timeout(400)
def test_a_protected_environment_has_to_accept_each_loss(tmp_path: Path) -> None:
    with operated(tmp_path, json.dumps(json.loads(document(*PARTS)) | {"protected": True})) as home:
        for machine in ("kube-2", "gateway-1", "beta-2", "box"):
            home.inject("machine-vanished", machine)
        refusal = home.run("recover", "lab/alpha", "--yes", "--accept-loss=alpha", status=4)
        elsewhere = ["beta/default/ledger", "box/box:/srv/uploads", "box/ledger"]
        assert re.findall(r"^ +(\S+): .* starts empty: \S+ is gone$", refusal, re.MULTILINE) == elsewhere
        report = home.run("recover", "lab/alpha", "--yes", *(f"--accept-loss={name}" for name in ("alpha", *elsewhere)))
        own = ["alpha", "alpha/claims", "alpha/kube-2:/srv/uploads"]
        assert re.findall(r"warning: lost: (\S+): ", report) == [*own, *elsewhere]
        assert "claim alpha/default/ledger starts empty" in report
        assert home.json("plan", "lab") == []


@needs_helm
@pytest.mark.timeout(400)
def test_the_host_path_of_a_chart_is_a_loss_too(tmp_path: Path) -> None:
    mount, volume = {"name": "files", "mountPath": "/data"}, {"name": "files", "hostPath": {"path": "/srv/chart"}}
    spec = {"containers": [{"name": "main", "image": "nginx:1.29", "volumeMounts": [mount]}], "volumes": [volume]}
    template = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "shop"}, "spec": spec}
    (chart := tmp_path / "shop").joinpath("templates").mkdir(parents=True)
    (chart / "Chart.yaml").write_text("{apiVersion: v2, name: shop, version: 1.0.0}")
    (chart / "templates/pod.yaml").write_text(json.dumps(template))
    parts = CLUSTER, CLUSTER | BETA, release(chart=str(chart), cluster="alpha")
    with operated(tmp_path, json.dumps(json.loads(document(*parts)) | {"protected": True})) as home:
        for machine in ("kube-2", "beta-2", "door-1"):
            home.inject("machine-vanished", machine)
        assert "alpha/kube-2:/srv/chart: " in home.run("recover", "lab/beta", "--yes", status=4)
