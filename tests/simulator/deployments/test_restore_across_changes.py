"""Restores across an upgrade, new authorities and another cluster of the same name.

The tests build on each other: each gets the environment as the previous one left it.
"""

from __future__ import annotations

import gzip
import shutil
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from pathlib import Path

import pytest

from core.cluster.context import ClusterContext
from core.cluster.etcd.restore_request import REVISION_BUMP
from core.cluster.plan import restore
from core.cluster.spec.layout import Node
from core.cluster.updates.node_update import begin_update_step
from core.engine.step import Step
from core.machines.state import File
from core.providers.marks import UNREADABLE, read_mark
from core.support.errors import Refusal
from tests.consent import accepting
from tests.simulator.admin_lab import AdminLab
from tests.simulator.lab import deployed
from tests.simulator.scenario import Scenario

pytestmark = pytest.mark.long

TEXT = """\
environment: lab
provider: {kind: simulated}
components:
  - {kind: KubernetesCluster, name: alpha, version: "1.35", workers: {count: 1}, network: flannel}
"""
MARK = "/etc/gondolier/owner.json"
CLAIM = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}


@pytest.fixture(scope="module")
def scenario(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Scenario]:
    """Secret "first" is in a backup and in the snapshot of an upgrade to 1.36; Secret "second" came after it."""
    scenario = Scenario(tmp_path_factory.mktemp("back"), TEXT)
    with deployed(scenario.home, TEXT):
        scenario.make_secret("first")
        scenario.run("backup", "lab", scenario.home / "lab.backup")
        scenario.apply(TEXT.replace("1.35", "1.36"))
        scenario.run("deploy", "lab")
        shutil.copy(scenario.snapshots()[-1], scenario.home / "copy.gz")
        scenario.make_secret("second")
        yield scenario


@pytest.fixture(scope="module")
def copy(scenario: Scenario) -> Path:
    """The snapshot that the upgrade took, outside the home's directory and with another name."""
    return scenario.home / "copy.gz"


def versions(scenario: Scenario) -> set[str]:
    """The minor versions of the API server and the kubelets."""
    kubelets = [node["status"]["nodeInfo"]["kubeletVersion"] for node in scenario.ask("get", "/api/v1/nodes")["items"]]
    return {version[1:5] for version in (scenario.ask("get", "/version")["gitVersion"], *kubelets)}


def revision(scenario: Scenario) -> int:
    return int(scenario.ask("get", "/api/v1/namespaces")["metadata"]["resourceVersion"])


def test_a_restore_keeps_the_versions_and_names_the_claims_that_it_loses(scenario: Scenario, copy: Path) -> None:
    claims = "/api/v1/namespaces/default/persistentvolumeclaims"
    scenario.ask("create", claims, {"metadata": {"name": "ledger"}, "spec": CLAIM})
    scenario.ask("delete", "/api/v1/namespaces/kube-system/services/kube-dns")
    output = accepting(scenario.run, "restore", copy, "--yes")
    assert "lost: alpha/default/ledger" in output
    assert "keeps its versions; --roll-back would undo its upgrade: kubernetes 1.36" in output
    assert (scenario.secrets(), versions(scenario)) == ({"first"}, {"1.36"})


def test_a_snapshot_without_a_label_is_restored_and_the_revision_leaps_again(scenario: Scenario, copy: Path) -> None:
    old = scenario.home / scenario.snapshots()[0].name
    old.write_bytes(gzip.compress(gzip.decompress(copy.read_bytes())))
    assert "does not say which versions" in scenario.refused("restore", old, "--yes", "--roll-back")
    before = revision(scenario)
    accepting(scenario.run, "restore", old, "--yes")
    assert revision(scenario) > before + REVISION_BUMP // 2
    assert scenario.secrets() == {"first"}


def test_a_deployment_finishes_an_interrupted_rollback(
    scenario: Scenario, copy: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    async def interrupted(*arguments: object) -> None:
        raise Refusal("interrupted")

    with monkeypatch.context() as patched:
        patched.setattr(restore, "_exchange", interrupted)
        accepting(scenario.run, "restore", copy, "--yes", "--roll-back", status=1)
    scenario.run("deploy", "lab")
    assert (scenario.secrets(), versions(scenario)) == ({"first"}, {"1.35"})
    scenario.assert_settled()
    assert "Kubernetes 1.36 wrote it" in scenario.refused("restore", scenario.snapshots()[-1], "--yes")


def test_an_upgrade_that_stopped_is_undone_with_its_snapshot(scenario: Scenario) -> None:
    scenario.apply(TEXT.replace("1.35", "1.36"))
    with pytest.MonkeyPatch.context() as patched:
        patched.setattr("core.cluster.updates.rolling.begin_update_step", _failing_on_the_worker())
        scenario.run("deploy", "lab", status=1)
    assert versions(scenario) == {"1.35", "1.36"}
    upgrade_snapshot = scenario.snapshots()[-1]
    scenario.run("maintain", "lab", "--keep", "1", status=1)
    assert scenario.snapshots()[:-1] == [upgrade_snapshot]
    assert "the upgrade of alpha is undone" in accepting(
        scenario.run, "restore", upgrade_snapshot, "--roll-back", answer="lab"
    )
    assert (scenario.secrets(), versions(scenario)) == ({"first"}, {"1.35"})
    scenario.assert_settled()


def _failing_on_the_worker() -> Callable[..., Step]:
    async def fail(*arguments: object) -> None:
        raise Refusal("it does not come back")

    def step(context: ClusterContext, node: Node, restarting: Sequence[Step]) -> Step:
        begin_update = begin_update_step(context, node, restarting)
        return replace(begin_update, apply=fail) if node.role == "worker" else begin_update

    return step


def test_a_protected_cluster_with_new_authorities_needs_only_the_loss_accepted(scenario: Scenario) -> None:
    scenario.apply(f"protected: true\n{TEXT}")
    scenario.run("deploy", "lab")
    scenario.run("rotate", "lab", "authorities")
    authority = scenario.home / "keys/lab/clusters/alpha/ca.crt"
    present = authority.read_bytes()
    assert "`--accept-loss alpha`" in scenario.refused("restore", scenario.home / "lab.backup", "--yes")
    scenario.run("restore", scenario.home / "lab.backup", "--yes", "--accept-loss", "alpha")
    assert (scenario.secrets(), authority.read_bytes()) == ({"first"}, present)
    scenario.apply(f"protected: false\n{TEXT}")
    scenario.run("deploy", "lab")


def test_an_old_backup_takes_its_machines_back_from_a_later_home(scenario: Scenario) -> None:
    """They have newer authorities, a newer key, and the mark of a home with a higher term."""

    async def moved(lab: AdminLab) -> None:
        machine = await lab.link("kube-1")
        mark = replace(read_mark(await machine.read(MARK) or b"") or UNREADABLE, home="another", term=3)
        await machine.put(File(MARK, mark.text))

    scenario.run("rotate", "lab", "encryption-key")
    newer = scenario.keyring.active
    scenario.with_lab(moved)
    scenario.run("abandon", "lab", "--yes")
    accepting(scenario.run, "restore", scenario.home / "lab.backup", "--yes")
    assert (scenario.secrets(), scenario.keyring.active) == ({"first"}, newer)
    scenario.assert_settled()


def test_a_backup_is_restored_into_a_later_cluster_whose_key_has_the_same_name(scenario: Scenario) -> None:
    scenario.run("destroy", "lab", "--yes")
    scenario.apply(TEXT)
    scenario.run("deploy", "lab")
    present = scenario.keyring.active
    accepting(scenario.run, "restore", scenario.home / "lab.backup", "--yes")
    assert [key.name for key in scenario.keyring.known] == ["key-1", "key-1"]
    assert (scenario.secrets(), scenario.keyring.active) == ({"first"}, present)
    scenario.assert_settled()
