"""Machines share a repository in a real store: they create it, are killed, lose the store, and may not delete."""

from __future__ import annotations

import json
import os
import signal
import subprocess
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from pathlib import Path

import pytest

from core.agent.backups import repository as writing
from core.agent.backups.restic import Restic, ResticError
from core.agent.backups.service import BackupService
from core.agent.backups.settings import REQUEST, STATUS, Repository
from core.agent.backups.status import BackupStatus
from tests.object_store import BUCKET, SECRET, ObjectStore, needs_store
from tests.ports import free_port
from tests.unit.agent.saving import PASSWORD, Host, needs_restic, state_of

pytestmark = [needs_store, needs_restic]

MB = 1 << 20


def repository_in(store: ObjectStore, folder: str) -> Repository:
    keys = {name: value for name, value in store.variables.items() if "KEY" in name}
    ca = Path(store.variables["AWS_CA_BUNDLE"]).read_text()
    return Repository(f"s3:{store.variables['AWS_ENDPOINT_URL']}/{BUCKET}/{folder}", PASSWORD, keys, ca)


def serve(host: Host, *times: int) -> BackupStatus:
    """Start the service, and request these backups; it deletes old ones after each."""
    host.saver.clean_up()
    service = BackupService(replace(host.settings, schedule=""), host)
    for moment in times:
        host.write(REQUEST, str(moment))
        for _ in ("request", "retention"):
            service.tick()
    return service.status


def until(condition: Callable[[], object]) -> None:
    while not condition():
        time.sleep(0.01)


def test_machines_that_begin_together_make_one_repository(
    store: ObjectStore, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(writing, "_TURN", 30)
    names = ("one", "two")
    hosts = [Host(tmp_path / name, repository_in(store, "shared"), machine=name, machines=names) for name in names]
    with ThreadPoolExecutor() as pool:
        list(pool.map(lambda host: host.back_up(1), hosts))
    assert len(store.keys("shared/keys")) == 1
    assert sorted(part.machine for part in hosts[0].reader.parts()) == list(names)


def test_a_killed_upload_leaves_nothing_once_the_next_backup_is_done(store: ObjectStore, tmp_path: Path) -> None:
    host = Host(tmp_path, repository_in(store, "killed"), keep=1)
    (host.volume("data") / "kept").write_bytes(os.urandom(MB))
    serve(host, 1)
    (large := host.volume("data") / "large").write_bytes(os.urandom(200 * MB))
    packs = store.keys("killed/data")
    if not (child := os.fork()):
        try:
            os.setsid()
            serve(host, 2)
        finally:
            os._exit(1)
    until(lambda: store.keys("killed/data") != packs)
    os.killpg(child, signal.SIGKILL)
    os.waitpid(child, 0)
    assert store.keys("killed/locks")
    large.unlink()
    status = serve(host, 2)
    assert (status.saved, status.failure, status.retention) == (2, "", "")
    assert [part.time for part, _ in host.snapshots()] == [2]
    assert state_of(host.restored("data")) == state_of(host.volume("data"))
    assert not store.keys("killed/locks")
    assert sum(len(store.read(key)) for key in store.keys("killed/data")) + host.remains() < 2 * MB


def test_an_exclusive_lock_from_before_a_reboot_stops_no_backup(tmp_path: Path) -> None:
    """The number of its process is in use again, so restic alone would honour it for half an hour."""
    (host := Host(tmp_path)).back_up(1)
    variables = os.environ | {"RESTIC_REPOSITORY": host.settings.repository.url, "RESTIC_PASSWORD": PASSWORD}
    with subprocess.Popen(["restic", "--no-cache", "--quiet", "prune"], env=variables) as holder:
        try:
            until(lambda: [lock for lock in tmp_path.glob("repository/locks/*") if "tmp" not in lock.name])
            holder.send_signal(signal.SIGSTOP)
            host.back_up(2)
        finally:
            holder.kill()
    assert [part.time for part in host.reader.parts()] == [1, 2]


@pytest.mark.parametrize("fault", ["away", "key", "password", "authority"])
def test_a_failure_ends_soon_and_is_told_without_secrets(
    store: ObjectStore, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, fault: str
) -> None:
    monkeypatch.setattr(Restic, "patience", 1)
    Host(tmp_path / "first", repository := repository_in(store, "faults")).prepare()
    faulty, cause = {
        "away": (replace(repository, url=f"s3:https://127.0.0.1:{free_port()}/{BUCKET}/x"), "connection refused"),
        "key": (replace(repository, variables=repository.variables | {"AWS_SECRET_ACCESS_KEY": f"{SECRET}2"}), "sign"),
        "password": (replace(repository, password=f"{PASSWORD}2"), "wrong password"),
        "authority": (replace(repository, ca=""), "certificate"),
    }[fault]
    ((host := Host(tmp_path, faulty)).volume("data") / "file").write_bytes(os.urandom(MB))
    assert cause in serve(host, 1).failure
    assert SECRET not in host.read(STATUS)
    assert PASSWORD not in host.read(STATUS)
    assert (host.folder / "status.json").stat().st_mode & 0o777 == 0o644
    assert host.remains() < MB / 10


def test_without_credentials_restic_is_not_started() -> None:
    with pytest.raises(ResticError, match="no credentials"):
        Restic(Repository("s3:https://127.0.0.1:1/vault/x", PASSWORD), "no-such-program").parts()


@pytest.mark.parametrize("kept", ["snapshots/*", "*"])
def test_backups_go_on_in_a_store_that_denies_deletion(store: ObjectStore, tmp_path: Path, kept: str) -> None:
    folder = f"denied{len(kept)}"
    denial = {"Effect": "Deny", "Principal": "*", "Action": "s3:DeleteObject"}
    policy = {"Version": "2012-10-17", "Statement": [denial | {"Resource": f"arn:aws:s3:::{BUCKET}/{folder}/{kept}"}]}
    store.client.put_bucket_policy(Bucket=BUCKET, Policy=json.dumps(policy))
    (host := Host(tmp_path, repository_in(store, folder), keep=1)).volume("data")
    status = serve(host, 1, 2, 3)
    assert (status.saved, status.failure) == (3, "")
    assert status.retention
    assert [part.time for part in host.reader.parts()] == [1, 2, 3]
