"""Own images in a cluster and on a Docker host, through the command line; the tests build on each other."""

from __future__ import annotations

import os
import re
import shutil
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.consent import accepting
from tests.images import write_version
from tests.simulator.home import Home, home_at

DOCUMENT = """\
environment: lab
provider: {kind: simulated}
components:
  - kind: KubernetesCluster
    name: alpha
    version: "1.36"
    network: flannel
    workers: {count: 1, max: 3}
    gateways: {count: 0, max: 1}
  - kind: KubernetesPod
    name: web
    cluster: alpha
    applications:
      - {name: shop, load: shop.tar}  # our own
  - kind: DockerStandaloneHost
    name: box
    applications:
      - {name: shop, load: shop.tar}
      - {name: cache, image: "redis:8.2", volumes: {/data: {kind: temporary}}}
"""
SENT = re.compile(r"([\w-]+) +got gondolier\.invalid/\S+: (\d) of 2 layers")


@pytest.fixture(scope="module")
def home(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Home]:
    with home_at(tmp_path_factory.mktemp("own")) as opened:
        (opened.path / "lab.yaml").write_text(DOCUMENT)
        opened.environ["GONDOLIER_PASSPHRASE"] = "a long passphrase for tests"
        yield opened


def up(home: Home, version: str, status: int = 0, **fields: str) -> str:
    write_version(home.path / "shop.tar", version, **fields)
    return home.run("up", "--yes", "--verbose", str(home.path / "lab.yaml"), status=status)


def sent(report: str) -> dict[str, int]:
    """The number of layers that each machine got."""
    return {machine: int(count) for machine, count in SENT.findall(report)}


def layers(home: Home) -> list[Path]:
    return list(home.path.glob("images/*/*.gz"))


def test_the_first_version_travels_whole_and_runs(home: Home) -> None:
    assert sent(up(home, "one")) == {"kube-2": 2, "box": 2}
    home.run("status", "lab", "--check")


def test_the_same_content_is_no_change(home: Home) -> None:
    assert "no changes" in up(home, "one")


def test_of_the_next_version_only_its_own_layer_travels(home: Home) -> None:
    report = up(home, "two")
    assert sent(report) == {"kube-2": 1, "box": 1}
    assert re.search(r"1 of 2 layers, 2\d kB", report)
    assert home.json("plan", "lab") == []


def test_another_architecture_is_refused_before_any_run(home: Home) -> None:
    runs = home.json("history", "lab")
    report = up(home, "arm", status=4, architecture="arm64")
    assert "it has amd64" in report and "is for arm64" in report and "platform: linux/amd64" in report
    assert home.json("history", "lab") == runs
    up(home, "two")


def test_a_new_worker_gets_the_image_without_its_archive(home: Home) -> None:
    (home.path / "shop.tar").unlink()
    shutil.rmtree(home.path / "read-images")
    assert sent(home.run("action", "lab/alpha", "scale-workers-up", "--verbose")) == {"kube-3": 2}
    home.run("status", "lab", "--check")


def test_one_command_deploys_another_archive_to_one_application(home: Home) -> None:
    archive = write_version(home.path / "next.tar", "three")
    assert sent(home.run("deploy", "lab", "--verbose", "--load", f"web={archive}")) == {"kube-2": 1, "kube-3": 1}
    write_version(archive, "four")
    assert sent(home.run("deploy", "lab", "--verbose", "--load", f"web={archive}")) == {"kube-2": 1, "kube-3": 1}


def test_a_refused_image_leaves_no_draft_for_the_next_job(home: Home) -> None:
    archive, drafts = write_version(home.path / "arm.tar", "arm", architecture="arm64"), home.json("drafts", "lab")
    assert "is for arm64" in home.run("deploy", "lab", "--load", f"web={archive}", status=4)
    assert home.json("drafts", "lab") == drafts


def test_one_command_deploys_another_image_of_a_registry(home: Home) -> None:
    assert "name one: box/shop, box/cache" in home.run("deploy", "lab", "--image", "box=redis:8.4", status=4)
    assert "redis:8.4" in home.run("deploy", "lab", "--verbose", "--image", "box/cache=redis:8.4")
    assert home.json("plan", "lab") == []


def test_a_machine_keeps_three_versions(home: Home) -> None:
    """The pod has had four, and the Docker host two. The document has one worker again."""
    assert sent(up(home, "two")) == {}
    assert sent(up(home, "one")) == {"kube-2": 1}


def test_layers_that_no_deployment_had_go_after_a_day(home: Home) -> None:
    before = layers(home)
    for file in before:
        os.utime(file, (0, 0))
    up(home, "one")
    assert (len(before), len(layers(home))) == (6, 5)


def test_a_roll_back_needs_no_archive(home: Home) -> None:
    up(home, "two")
    former = home.json("rollback", "lab/web", "--list")
    up(home, "five")
    (home.path / "shop.tar").unlink()
    home.run("rollback", "lab/web", "--yes")
    assert home.json("rollback", "lab/web", "--list")[0]["images"] == former[0]["images"]
    assert home.json("plan", "lab") == []


def test_a_backup_brings_the_images_to_new_machines_of_another_home(home: Home, tmp_path: Path) -> None:
    home.run("backup", "lab", str(home.path / "lab.backup"))
    home.run("destroy", "lab", "--yes")
    assert layers(home) == []
    with home_at(tmp_path / "other") as other:
        other.environ["GONDOLIER_PASSPHRASE"] = home.environ["GONDOLIER_PASSPHRASE"]
        report = accepting(other.run, "restore", str(home.path / "lab.backup"), "--yes", "--verbose")
        # The cluster's snapshot may have pods of the version before.
        assert sorted(SENT.findall(report)) == [("box", "2"), ("kube-2", "1"), ("kube-2", "2")]
        other.run("status", "lab", "--check")


def test_a_restore_onto_a_document_starts_nothing_that_was_never_deployed(home: Home, tmp_path: Path) -> None:
    write_version(home.path / "shop.tar", "unreleased")
    with home_at(tmp_path / "other") as other:
        other.environ["GONDOLIER_PASSPHRASE"] = home.environ["GONDOLIER_PASSPHRASE"]
        document = str(home.path / "lab.yaml")
        accepting(other.run, "restore", str(home.path / "lab.backup"), "--yes", "--document", document)
        assert other.json("plan", "lab") == []
        assert sent(other.run("up", "--yes", "--verbose", document)) == {"kube-2": 1, "box": 1}


def test_the_trash_has_kept_them(home: Home) -> None:
    home.run("trash", "restore", home.json("trash")[0]["id"])
    assert len(layers(home)) == 6
