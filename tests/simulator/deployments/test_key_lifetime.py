"""A key lives as long as something needs it: restores and imports before and after rotations.

The tests are one story: each finds the environment as the one before left it.
"""

from __future__ import annotations

import gzip
from collections.abc import Iterator
from pathlib import Path

import pytest

from core.cluster.spec.keyring import ENCRYPTION, configuration, new_key
from core.engine.lock import acquire
from core.store.store import Store
from tests.simulator.lab import deployed
from tests.simulator.story import Story

TEXT = """\
environment: lab
provider: {kind: simulated}
components:
  - {kind: KubernetesCluster, name: alpha, version: "1.36", workers: {count: 1}, network: flannel}
"""


@pytest.fixture(scope="module")
def story(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Story]:
    """Secret "first" is in a backup and a snapshot with key-1; then came key-2 and Secret "second"."""
    story = Story(tmp_path_factory.mktemp("keys"), TEXT)
    with deployed(story.home, TEXT):
        story.make_secret("first")
        story.run("backup", "lab", story.home / "lab.backup")
        story.run("rotate", "lab", "encryption-key")
        story.make_secret("second")
        yield story


@pytest.fixture(scope="module")
def backup(story: Story) -> Path:
    return story.home / "lab.backup"


def test_a_refused_restore_leaves_the_keys_alone(story: Story, backup: Path) -> None:
    with Store(story.home) as store:
        lock = acquire(store, "lab")
        assert "has been active" in story.refused("restore", backup, "--yes")
        lock.release()
    assert "name does not match" in story.refused("restore", backup)
    assert story.secrets() == {"first", "second"}


def test_a_restore_adds_its_key_and_leaves_a_draft_alone(story: Story, backup: Path) -> None:
    present = story.keyring.active
    story.apply(TEXT.replace('"1.36"', '"1.35"'))
    story.run("restore", backup, "--yes")
    assert story.secrets() == {"first"}
    assert story.keyring.accepted == present
    assert "cannot be downgraded" in story.run("plan", "lab", status=4)
    story.apply(TEXT)
    story.assert_settled()


def test_a_snapshot_from_before_a_rotation_is_restored(story: Story) -> None:
    """This one also undoes the restore before: it is the snapshot that the restore took."""
    before_the_restore = story.snapshots()[-1]
    story.run("rotate", "lab", "encryption-key")
    assert [key.name for key in story.keys_on_machine()] == ["key-3"]
    story.run("restore", before_the_restore, "--yes")
    assert story.secrets() == {"first", "second"}
    story.assert_settled()


def test_a_key_goes_with_its_last_snapshot_and_a_copy_of_that_is_refused(story: Story) -> None:
    oldest = story.snapshots()[0]
    content = oldest.read_bytes()
    assert [key.name for key in story.keyring.retired] == ["key-1", "key-2"]
    story.run("maintain", "lab", "--keep", "1")
    assert story.keyring.retired == []
    for copy in (content, gzip.compress(gzip.decompress(content))):
        oldest.write_bytes(copy)
        assert "a key that this home does not have (key-1 " in story.refused("restore", oldest, "--yes")
    oldest.write_bytes(content[:-20])
    assert "damaged or incomplete" in story.refused("restore", oldest, "--yes")
    oldest.unlink()


def test_an_old_export_does_not_take_the_newer_key_from_the_machine(story: Story) -> None:
    story.run("export", "lab", story.home / "lab.export")
    story.run("rotate", "lab", "encryption-key")
    newer = story.keyring.active
    story.run("abandon", "lab", "--yes")
    assert "this home lacked, and has now: key-4" in story.run("import", story.home / "lab.export")
    assert story.keyring.accepted == newer
    story.assert_settled()


def test_a_deployment_takes_an_unknown_key_into_the_home(story: Story) -> None:
    """As in a home that was copied back from the backup of a disk."""
    newer, directory = story.keyring.active, story.home / "keys/lab/clusters/alpha"
    (directory / ENCRYPTION).write_bytes(configuration([new_key(4)]))
    assert "copy of kube-1's key-4 in this home" in story.run("plan", "lab")
    story.run("deploy", "lab")
    assert story.keyring.accepted == newer
    assert story.secrets() == {"first", "second"}
    story.assert_settled()


def test_an_old_export_puts_its_authorities_back_only_on_request(story: Story) -> None:
    story.run("export", "lab", story.home / "before.export")
    story.run("rotate", "lab", "authorities")
    story.run("abandon", "lab", "--yes")
    assert "have newer authorities than this home" in story.run("import", story.home / "before.export")
    assert "have newer authorities than this home" in story.run("deploy", "lab", status=1)
    command = story.refused("plan", "lab").split("`")[-2]
    story.run(*command.split()[1:])
    assert story.secrets() == {"first", "second"}
    story.assert_settled()
