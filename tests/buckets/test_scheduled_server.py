"""A server keeps the small part of its environments' scheduled backups, and lists and restores them for owners."""

from __future__ import annotations

import re
from pathlib import Path

import pytest
import yaml

from tests.buckets.scheduled import PASSPHRASE, Computer, needs_restic, scheduled_document
from tests.consent import accepting_line
from tests.object_store import BUCKET, SECRET, ObjectStore, needs_store
from tests.server.commands import answer, gondolier
from tests.server.serving import LAB, serving

pytestmark = [needs_store, needs_restic, pytest.mark.timeout(600)]

GRANT = '[[server.grants]]\nenvironments = ["lab"]\nnetworks = ["127.0.0.1/32"]\n'


def test_a_servers_environment_is_restored_from_its_bucket(
    store: ObjectStore, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    document = scheduled_document(store, "team", tmp_path / "secrets")
    (file := tmp_path / "lab.yaml").write_text(yaml.safe_dump(document | {"components": document["components"][-1:]}))
    for name in store.variables:
        monkeypatch.delenv(name)
    with serving(tmp_path / "server", settings=GRANT) as server:
        owner = server.user("ada", "own")
        said = gondolier(server.user("root"), f"up {file} --yes") + gondolier(owner, "backup lab")
        name = re.findall(r"s3://\S+Z", said)[-1]
        stored = f"server:lab/{name.rpartition('/')[2]}"
        assert store.keys("team/lab.keys")
        listed = {backup["file"]: backup for backup in answer(owner, "backups server:lab --verify")}
        assert listed[stored]["verified"] and listed[stored]["scheduled"]
        said += accepting_line(gondolier, owner, f"restore {stored} --yes")
        assert "volume box/files has the data of the backup" in said
        assert "cannot be fetched" in gondolier(owner, f"backups {stored} --fetch {tmp_path / 'copy'}", 4)
        assert "role" in gondolier(server.user("bob", "change"), f"restore {stored} --yes", 4)
        Computer(tmp_path, owner).give(store)
        assert f"`gondolier restore {stored}`" in gondolier(owner, f"restore s3://{BUCKET}/team --yes", 4)
        said += server.log.read_text() + str([server.admin("GET", f"{LAB}/{path}") for path in ("backups", "tasks")])
        password = (server.home.path / "keys/lab/backups/box.password").read_text()
        assert [secret for secret in (PASSPHRASE, SECRET, password) if secret in said] == []
