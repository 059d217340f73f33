"""A backup with volumes, restored into later environments of the same name. The tests are one story."""

from __future__ import annotations

import json
from collections.abc import Iterator

import pytest

from core.environment.backups.volumes import restore_steps
from tests.simulator.applications.documents import Part, application, document, host, pod
from tests.simulator.lab import deployed
from tests.simulator.story import Story
from tests.simulator.volumes.test_backups import DATA, in_both, interrupted

CLUSTER = {"kind": "KubernetesCluster", "name": "alpha", "version": "1.35", "network": "flannel"}
DATABASE: Part = {"volumes": DATA, "env": {"PASSWORD": {"kind": "generated"}}}
TEXT = document(CLUSTER, pod("db", application("main", **DATABASE)), host(application("store", **DATABASE)))


@pytest.fixture(scope="module")
def story(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Story]:
    """As a database does, the applications have written their passwords into their data."""
    story = Story(tmp_path_factory.mktemp("later"), TEXT)
    with deployed(story.home, TEXT):
        in_both(story.home, "echo $PASSWORD > /data/password")
        story.run("backup", "lab", story.home / "lab.backup", "--volumes")
        yield story


def test_a_roll_back_brings_the_data_with_its_passwords(story: Story, monkeypatch: pytest.MonkeyPatch) -> None:
    passwords, backup = in_both(story.home, "cat /data/password"), story.home / "lab.backup"
    story.run("destroy", "lab", "--yes")
    story.apply(TEXT.replace("1.35", "1.36"))
    story.run("deploy", "lab")
    assert not {*passwords} & {*in_both(story.home, "echo $PASSWORD")}

    with monkeypatch.context() as patch:
        patch.setattr(restore_steps, "unpack_tree", interrupted)
        story.run("restore", backup, "--yes", "--roll-back", status=1)
    assert f"run `gondolier restore {backup}` again" in story.refused("deploy", "lab")
    awaited = story.snapshots()[0]
    story.run("maintain", "lab", "--keep", "1")
    assert story.snapshots()[:-1] == [awaited]
    story.run("restore", backup, "--yes", "--roll-back")

    assert story.ask("get", "/version")["gitVersion"].startswith("v1.35")
    assert in_both(story.home, "cat /data/password") == passwords
    assert in_both(story.home, "echo $PASSWORD") == passwords
    story.assert_settled()


def test_the_question_names_the_losses_when_only_a_credential_is_missing(story: Story) -> None:
    (story.home / "keys/lab/secrets/db/main/PASSWORD").unlink()
    assert "alpha/default/ledger: what was written" in story.refused("restore", story.home / "lab.backup")


def test_a_draft_that_a_restore_deploys_protects_and_its_missing_host_is_named(
    story: Story, monkeypatch: pytest.MonkeyPatch
) -> None:
    story.run("destroy", "lab", "--yes")
    story.apply(json.dumps(json.loads(document(CLUSTER)) | {"protected": True}))
    monkeypatch.setattr("core.environment.restore.stages.prepare_restores", interrupted)
    assert "volume box/ledger is not restored" in story.run("restore", story.home / "lab.backup", "--yes", status=1)
    assert "it is protected" in story.refused("abandon", "lab", "--yes")
