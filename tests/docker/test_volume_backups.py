"""The volumes of a container that keeps writing are saved as of one moment, and come back. The tests are one story."""

from __future__ import annotations

import tarfile
from pathlib import Path
from typing import Any

import pytest

from core.environment.backups.importing import UnlockedExport, verify_checksum
from core.environment.backups.volume_index import saved_volumes
from tests.consent import accepting
from tests.docker.conftest import ENVIRONMENT, DockerLab

pytestmark = pytest.mark.long

WRITER: dict[str, Any] = {
    "name": "writer",
    "image": "nginx:1.29",
    "command": ["sh", "-c", "trap exit TERM; while :; do echo row >>/log/rows; echo row >>/tables/rows; done"],
    "volumes": {f"/{name}": {"kind": "claim", "claim": name, "size": "1Gi"} for name in ("log", "tables")},
    "liveness": {"kind": "command", "command": ["sh", "-c", "true"], "period": 1, "failures": 2},
}
LOG = "/var/lib/docker/volumes/log/_data"


def with_passphrase(lab: DockerLab, *words: str | Path, code: int = 0) -> str:
    return lab.run(*map(str, words), "--passphrase-file", str(lab.home / "passphrase"), code=code)


def started(lab: DockerLab) -> str:
    return lab.on_machine("docker inspect --format '{{.State.Running}} {{.State.StartedAt}}' writer")


def sizes_of_rows(backup: Path) -> dict[str, int]:
    export, sizes = UnlockedExport(verify_checksum(backup), "open sesame"), dict[str, int]()
    for volume in saved_volumes(export):
        with export.member(volume.member) as content, tarfile.open(fileobj=content, mode="r|") as archive:
            sizes[volume.name] = sum(entry.size for entry in archive if entry.name == "./rows")
    return sizes


@pytest.fixture(scope="module")
def backup(lab: DockerLab) -> Path:
    (lab.home / "passphrase").write_text("open sesame")
    lab.deploy(WRITER)
    lab.on_machine(f"echo saved >{LOG}/note; chown 70:71 {LOG}/note; chmod 640 {LOG}/note")
    before = started(lab)
    with_passphrase(lab, "backup", ENVIRONMENT, lab.home / "dock.backup", "--volumes")
    assert started(lab) == before
    return lab.home / "dock.backup"


def test_the_writer_keeps_running_and_both_volumes_are_consistent(lab: DockerLab, backup: Path) -> None:
    assert "verified" in with_passphrase(lab, "backups", backup, "--verify").split()
    assert len(set(lab.on_machine(f"stat -c %s {LOG}/rows; sleep 1; stat -c %s {LOG}/rows").split())) == 2
    assert (
        lab.on_machine("systemctl is-active gondolier-liveness; ls -A /var/lib/docker/volumes/log") == "active\n_data\n"
    )
    sizes = sizes_of_rows(backup)
    assert sizes["tables"] > 0
    assert sizes["log"] - sizes["tables"] in (0, len("row\n"))


def test_the_data_comes_back_under_the_running_container(lab: DockerLab, backup: Path) -> None:
    lab.on_machine(f"echo later >{LOG}/note")
    assert "lost: box/log" in accepting(with_passphrase, lab, "restore", backup, "--yes")
    assert lab.on_machine("docker exec writer cat /log/note") == "saved\n"
    assert lab.plan(ENVIRONMENT) == []


def test_a_volume_with_its_data_elsewhere_is_named(lab: DockerLab, backup: Path) -> None:
    lab.on_machine("mkdir -p /srv/share && docker volume create -o type=none -o o=bind -o device=/srv/share share")
    lab.deploy(WRITER | {"volumes": {**WRITER["volumes"], "/share": {"kind": "claim", "claim": "share"}}})
    report = with_passphrase(lab, "backup", ENVIRONMENT, lab.home / "second.backup", code=1)
    assert "lacks volume box/share" in report and 'backup_exemptions: ["box/share"]' in report
    saved = saved_volumes(UnlockedExport(verify_checksum(lab.home / "second.backup"), "open sesame"))
    assert {volume.name for volume in saved} == {"log", "tables"}


def test_host_paths_are_saved_at_one_moment_and_come_back(lab: DockerLab, backup: Path) -> None:
    """`/data` has one level and is a mount point, and `/srv/log` is a link."""
    (lab.home / "config.toml").write_text('host_paths = ["/"]\n')
    lab.on_machine("mkdir -p /data /mnt/log; mount -t tmpfs -o mode=750,uid=70 none /data; ln -s /mnt/log /srv/log")
    paths = {"/log": "/srv/log", "/tables": "/data", "/engine": "/var/run/docker.sock"}
    lab.declare(WRITER | {"volumes": {target: {"kind": "host-path", "path": path} for target, path in paths.items()}})
    accepting(lab.run, "deploy", ENVIRONMENT)
    lab.on_machine("echo saved >/data/note")
    assert "▲ host path /data" in lab.run("status", ENVIRONMENT)
    report = with_passphrase(lab, "backup", ENVIRONMENT, file := lab.home / "paths.backup", "--volumes")
    assert "not in the backup: host path /var/run/docker.sock of box" in report
    assert "● host path /data" in lab.run("status", ENVIRONMENT)
    sizes = sizes_of_rows(file)
    assert (sizes["/data"] > 0, sizes["/srv/log"] - sizes["/data"] in (0, len("row\n"))) == (True, True)
    lab.on_machine("echo later >/data/note; touch /data/new; chmod 700 /data")
    assert ":/data: what was written" in accepting(with_passphrase, lab, "restore", file, "--yes")
    assert lab.on_machine("docker exec writer cat /tables/note; ls -A /data") == "saved\nnote\nrows\n"
    assert lab.on_machine("stat -c '%u %a %m' /data; readlink /srv/log") == "70 750 /data\n/mnt/log\n"
    assert lab.on_machine("find / /srv /mnt -maxdepth 1 -name '.*.copy'") == ""


def test_a_new_machine_gets_the_host_paths(lab: DockerLab) -> None:
    lab.run("destroy", ENVIRONMENT, "--yes")
    accepting(with_passphrase, lab, "restore", lab.home / "paths.backup", "--yes")
    assert lab.on_machine("docker exec writer cat /tables/note; stat -c '%u %a' /data") == "saved\n70 750\n"


def test_the_file_alone_brings_a_destroyed_host_back(lab: DockerLab, backup: Path) -> None:
    lab.run("destroy", ENVIRONMENT, "--yes")
    accepting(with_passphrase, lab, "restore", backup, "--yes")
    assert lab.on_machine(f"docker exec writer cat /log/note; stat -c '%u %g %a' {LOG}/note") == "saved\n70 71 640\n"
    assert lab.plan(ENVIRONMENT) == []
    lab.run("destroy", ENVIRONMENT, "--yes")
