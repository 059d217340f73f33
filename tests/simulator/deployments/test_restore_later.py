"""Restores after scalings, in the middle of a rotation, after a killed restore, and into a cluster declared again.

The tests are one story: each finds the environment as the one before left it.
"""

from __future__ import annotations

import shutil
from collections.abc import Iterator

import pytest

from core.cluster.plan import restore
from core.cluster.spec.key_rotation import EncryptionKey
from core.cluster.spec.pki import Pki
from core.support.errors import Refusal
from tests.simulator.lab import deployed
from tests.simulator.story import Story

pytestmark = pytest.mark.long

EMPTY = "environment: lab\nprovider: {kind: simulated}\n"


def document(control_planes: int, workers: int) -> str:
    sizes = f"control_plane: {{count: {control_planes}}}, workers: {{count: {workers}}}"
    return f'{EMPTY}components:\n  - {{kind: KubernetesCluster, name: alpha, version: "1.36", {sizes}}}\n'


@pytest.fixture(scope="module")
def story(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Story]:
    story = Story(tmp_path_factory.mktemp("later"), document(1, 2))
    with deployed(story.home, story.text):
        story.make_secret("first")
        yield story


def nodes(story: Story) -> set[str]:
    return {node["metadata"]["name"] for node in story.ask("get", "/api/v1/nodes")["items"]}


def test_the_machines_stay_those_of_the_deployed_document(story: Story) -> None:
    for sizes in ((3, 1), (1, 1)):
        story.run("maintain", "lab")
        snapshot = story.snapshots()[-1]
        story.apply(document(*sizes))
        story.run("deploy", "lab")
        present = nodes(story)
        report = story.run("restore", snapshot, "--yes")
        assert (nodes(story), story.secrets()) == (present, {"first"})
        assert ("started calico-node.service" in report) == (sizes == (3, 1)), "only on nodes that the snapshot lacks"
        story.assert_settled()


def test_a_snapshot_from_the_middle_of_a_rotation_gets_both_keys(story: Story) -> None:
    key = EncryptionKey(Pki(story.home / "keys/lab/clusters/alpha"))
    for change in (key.announce, key.activate):
        change()
        story.run("deploy", "lab")
    story.make_secret("second")
    story.run("backup", "lab", story.home / "lab.backup")
    snapshot = story.snapshots()[-1]
    for _ in range(2):
        story.run("rotate", "lab", "encryption-key")
    story.run("restore", snapshot, "--yes")
    assert story.secrets() == {"first", "second"}
    story.assert_settled()


def test_the_key_of_an_interrupted_restore_stays_until_the_next_rotation(story: Story) -> None:
    async def interrupted(*arguments: object) -> None:
        raise Refusal("interrupted")

    with pytest.MonkeyPatch.context() as patched:
        patched.setattr(restore, "_exchange", interrupted)
        for _ in range(2):
            story.run("restore", story.home / "lab.backup", "--yes", status=1)
    story.run("deploy", "lab")
    story.run("maintain", "lab", "--keep", "1")
    assert story.secrets() == {"first", "second"}
    story.run("rotate", "lab", "encryption-key")
    assert story.secrets() == {"first", "second"}
    story.assert_settled()


def test_the_snapshot_of_a_removed_cluster_gets_its_key_from_the_trash(story: Story) -> None:
    for text in (f"{EMPTY}components: []\n", document(1, 1)):
        story.apply(text)
        story.run("deploy", "lab")
    story.run("restore", max((story.home / "trash").rglob("alpha-*.db.gz")), "--yes")
    assert story.secrets() == {"first", "second"}
    story.assert_settled()


def test_a_home_that_has_lost_its_keys_gets_them_from_the_backup_and_the_machine(story: Story) -> None:
    story.run("backup", "lab", story.home / "later.backup")
    story.run("rotate", "lab", "encryption-key")
    newer = story.keyring.active
    shutil.rmtree(story.home / "keys/lab")
    assert "this home lacks keys" in story.run("restore", story.home / "later.backup", answer="lab")
    assert ("first" in story.secrets(), story.keyring.active) == (True, newer)
    story.assert_settled()
