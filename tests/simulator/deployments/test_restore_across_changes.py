"""Restores across an upgrade, new authorities and another cluster of the same name.

The tests are one story: each finds the environment as the one before left it.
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
from tests.simulator.lab import deployed
from tests.simulator.operated import OperatedLab
from tests.simulator.story import Story

TEXT = """\
environment: lab
provider: {kind: simulated}
components:
  - {kind: KubernetesCluster, name: alpha, version: "1.35", workers: {count: 1}, network: flannel}
"""
MARK = "/etc/gondolier/owner.json"
CLAIM = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}


@pytest.fixture(scope="module")
def story(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Story]:
    """Secret "first" is in a backup and in the snapshot of an upgrade to 1.36; Secret "second" came after it."""
    story = Story(tmp_path_factory.mktemp("back"), TEXT)
    with deployed(story.home, TEXT):
        story.make_secret("first")
        story.run("backup", "lab", story.home / "lab.backup")
        story.apply(TEXT.replace("1.35", "1.36"))
        story.run("deploy", "lab")
        shutil.copy(story.snapshots()[-1], story.home / "copy.gz")
        story.make_secret("second")
        yield story


@pytest.fixture(scope="module")
def copy(story: Story) -> Path:
    """The snapshot that the upgrade took, outside the home's directory and with another name."""
    return story.home / "copy.gz"


def versions(story: Story) -> set[str]:
    """The minor versions of the API server and the kubelets."""
    kubelets = [node["status"]["nodeInfo"]["kubeletVersion"] for node in story.ask("get", "/api/v1/nodes")["items"]]
    return {version[1:5] for version in (story.ask("get", "/version")["gitVersion"], *kubelets)}


def revision(story: Story) -> int:
    return int(story.ask("get", "/api/v1/namespaces")["metadata"]["resourceVersion"])


def test_a_restore_keeps_the_versions_and_names_the_claims_that_it_loses(story: Story, copy: Path) -> None:
    claims = "/api/v1/namespaces/default/persistentvolumeclaims"
    story.ask("create", claims, {"metadata": {"name": "ledger"}, "spec": CLAIM})
    story.ask("delete", "/api/v1/namespaces/kube-system/services/kube-dns")
    told = story.run("restore", copy, "--yes")
    assert "lost: alpha/default/ledger" in told
    assert "keeps its versions; --roll-back would undo its upgrade: kubernetes 1.36" in told
    assert (story.secrets(), versions(story)) == ({"first"}, {"1.36"})


def test_a_snapshot_without_a_label_is_restored_and_the_revision_leaps_again(story: Story, copy: Path) -> None:
    old = story.home / story.snapshots()[0].name
    old.write_bytes(gzip.compress(gzip.decompress(copy.read_bytes())))
    assert "does not say which versions" in story.refused("restore", old, "--yes", "--roll-back")
    before = revision(story)
    story.run("restore", old, "--yes")
    assert revision(story) > before + REVISION_BUMP // 2
    assert story.secrets() == {"first"}


def test_a_deployment_finishes_an_interrupted_rollback(
    story: Story, copy: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    async def interrupted(*arguments: object) -> None:
        raise Refusal("interrupted")

    with monkeypatch.context() as patched:
        patched.setattr(restore, "_exchange", interrupted)
        story.run("restore", copy, "--yes", "--roll-back", status=1)
    story.run("deploy", "lab")
    assert (story.secrets(), versions(story)) == ({"first"}, {"1.35"})
    story.assert_settled()
    assert "Kubernetes 1.36 wrote it" in story.refused("restore", story.snapshots()[-1], "--yes")


def test_an_upgrade_that_stopped_is_undone_with_its_snapshot(story: Story) -> None:
    story.apply(TEXT.replace("1.35", "1.36"))
    with pytest.MonkeyPatch.context() as patched:
        patched.setattr("core.cluster.updates.rolling.begin_update_step", _failing_on_the_worker())
        story.run("deploy", "lab", status=1)
    assert versions(story) == {"1.35", "1.36"}
    way_back = story.snapshots()[-1]
    story.run("maintain", "lab", "--keep", "1", status=1)
    assert story.snapshots()[:-1] == [way_back]
    assert "the upgrade of alpha is undone" in story.run("restore", way_back, "--roll-back", answer="lab")
    assert (story.secrets(), versions(story)) == ({"first"}, {"1.35"})
    story.assert_settled()


def _failing_on_the_worker() -> Callable[..., Step]:
    async def fail(*arguments: object) -> None:
        raise Refusal("it does not come back")

    def step(context: ClusterContext, node: Node, restarting: Sequence[Step]) -> Step:
        turn = begin_update_step(context, node, restarting)
        return replace(turn, apply=fail) if node.role == "worker" else turn

    return step


def test_a_protected_cluster_with_new_authorities_needs_only_the_loss_accepted(story: Story) -> None:
    story.apply(f"protected: true\n{TEXT}")
    story.run("deploy", "lab")
    story.run("rotate", "lab", "authorities")
    authority = story.home / "keys/lab/clusters/alpha/ca.crt"
    present = authority.read_bytes()
    assert "`--accept-loss alpha`" in story.refused("restore", story.home / "lab.backup", "--yes")
    story.run("restore", story.home / "lab.backup", "--yes", "--accept-loss", "alpha")
    assert (story.secrets(), authority.read_bytes()) == ({"first"}, present)
    story.apply(f"protected: false\n{TEXT}")
    story.run("deploy", "lab")


def test_an_old_backup_takes_its_machines_back_from_a_later_home(story: Story) -> None:
    """They have newer authorities, a newer key, and the mark of a home with a higher term."""

    async def moved(lab: OperatedLab) -> None:
        machine = await lab.link("kube-1")
        mark = replace(read_mark(await machine.read(MARK) or b"") or UNREADABLE, home="another", term=3)
        await machine.put(File(MARK, mark.text))

    story.run("rotate", "lab", "encryption-key")
    newer = story.keyring.active
    story.with_lab(moved)
    story.run("abandon", "lab", "--yes")
    story.run("restore", story.home / "lab.backup", "--yes")
    assert (story.secrets(), story.keyring.active) == ({"first"}, newer)
    story.assert_settled()


def test_a_backup_is_restored_into_a_later_cluster_whose_key_has_the_same_name(story: Story) -> None:
    story.run("destroy", "lab", "--yes")
    story.apply(TEXT)
    story.run("deploy", "lab")
    present = story.keyring.active
    story.run("restore", story.home / "lab.backup", "--yes")
    assert [key.name for key in story.keyring.known] == ["key-1", "key-1"]
    assert (story.secrets(), story.keyring.active) == ({"first"}, present)
    story.assert_settled()
