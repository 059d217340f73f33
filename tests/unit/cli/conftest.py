"""A home with drafts and records but no machines, and a kubeconfig whose clusters nobody connects to."""

from __future__ import annotations

import json

import pytest

from core.store.machines import MachineRecord
from core.store.store import Store
from core.store.trash import Trash, TrashEntry
from tests.simulator.home import Home

EKS = "arn:aws:eks:eu-west-1:1:cluster/prod"
DOCUMENT = """\
environment: {name}
provider: {{kind: simulated}}
components:
  - {{kind: KubernetesCluster, name: alpha, version: "1.36"}}
  - {{kind: KubernetesPod, name: web, cluster: alpha, applications: [{{name: site, image: "nginx:1.29"}}]}}
  - {{kind: DockerStandaloneHost, name: box, applications: [{{name: cache, image: "redis:7"}}]}}
"""


@pytest.fixture(scope="session")
def home(tmp_path_factory: pytest.TempPathFactory) -> Home:
    """The environments lab, which is recorded as deployed, and shop, which has a draft by ada."""
    home = Home(tmp_path_factory.mktemp("names"))
    with Store(home.path) as store:
        store.drafts.save("shop", DOCUMENT.format(name="shop"), "ada")
        store.environments.create("lab")
        store.deployments.end(
            store.deployments.begin("lab", "deploy", DOCUMENT.format(name="lab"), "ada").id, "succeeded"
        )
        store.machines.upsert(MachineRecord("lab", "alpha", "kube-1", "control-plane", 1))
    Trash(home.path).add(TrashEntry(id="old-1a2b3c", environment="old", origin="", reason="destroyed", time=4e9), {})
    contexts = [
        {"name": name, "context": {"cluster": "none"}}
        for name in ("staging", EKS, EKS.rpartition("/")[0], "x$(touch MARK)")
    ]
    clusters = [{"name": "none", "cluster": {"server": "https://127.0.0.1:1"}}]
    (home.path / "kubeconfig").write_text(json.dumps({"contexts": contexts, "clusters": clusters}))
    home.environ["KUBECONFIG"] = str(home.path / "kubeconfig")
    return home
