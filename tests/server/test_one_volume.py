"""One volume is restored through a server, by those who may restore there. The tests build on each other."""

from __future__ import annotations

from collections.abc import Iterator
from functools import partial
from pathlib import Path

import pytest

from tests.consent import accepting_line
from tests.server.commands import PASSPHRASE, answer, gondolier
from tests.server.serving import LAB, Server, serving
from tests.simulator.applications.documents import document, host
from tests.simulator.volumes.one_volume import STATE, shell, with_claim, with_lab

DOCUMENT = document(host(with_claim("store", "stock"), with_claim("notes", "pages")))


@pytest.fixture(scope="module")
def server(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Server]:
    with serving(tmp_path_factory.mktemp("server"), DOCUMENT) as running:
        (passphrase := running.directory / "passphrase").write_text(PASSPHRASE)
        (shelf := running.directory / "shelf").mkdir()
        backup = f'{{directory = "{shelf}", passphrase_file = "{passphrase}", volumes = true}}'
        running.configure(f"[server]\nbackup = {backup}\n")
        see(running, "store", "echo saved > /data/f")
        running.admin.ended(running.admin("POST", f"{LAB}/maintenance"))
        yield running


def see(server: Server, container: str, script: str = STATE) -> list[str]:
    return with_lab(server.home.path, partial(shell, place=f"box/{container}", script=script))


def test_an_owner_restores_a_volume_of_the_servers_backup_only_there(server: Server, tmp_path: Path) -> None:
    owner, saved = server.user("ada", "own"), see(server, "store")
    restore = f"restore {answer(owner, 'backups server:lab')[0]['file']} --volume stock --yes"
    assert "role" in gondolier(server.user("bob", "change"), restore, 4)
    for elsewhere in ("staging", tmp_path / "folder"):
        assert "--fetch" in gondolier(owner, f"{restore} --to {elsewhere}", 4)
    see(server, "store", "echo later > /data/f")
    report = accepting_line(gondolier, owner, f"{restore} --to lab/box/pages")
    assert (see(server, "notes"), see(server, "store")[0]) == (saved, "later")
    assert "container box/notes" in report and saved[1] not in report


def test_only_an_administrator_sends_a_file(server: Server, tmp_path: Path) -> None:
    owner, restore = server.user("cai", "own"), f"restore {tmp_path / 'file'} --volume stock --yes"
    gondolier(owner, f"backup lab {tmp_path / 'file'} --volumes")
    see(server, "store", "echo last > /data/f")
    assert "only an administrator" in gondolier(owner, restore, 4)
    assert accepting_line(answer, server.user("dan"), restore)["state"] == "succeeded"
    assert see(server, "store")[0] == "later"


def test_a_target_without_a_volume_restores_nothing(server: Server) -> None:
    name = server.admin("GET", f"{LAB}/backups")[0]["name"]
    server.admin("POST", f"{LAB}/restore", {"snapshot": name, "into": "box"}, status=422)
