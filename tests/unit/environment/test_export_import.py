"""An environment is exported to a file that only its passphrase opens, and is the same after the import."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from core.engine.lock import acquire
from core.environment.backups.exporting import export_to
from core.environment.backups.importing import UnlockedExport, verify_checksum
from core.environment.backups.restore_source import RestoreSource, backup_source, provisional_import
from core.model.document import parse
from core.providers.factory import ProviderContext, open_provider
from core.providers.openstack.objects.names import Marks
from core.store import migrations, sealed
from core.store.keys import keys_directory, open_private_file, write_private
from core.store.store import Store
from core.support.errors import Refusal
from tests.unit.environment.deployed_home import SNAPSHOT, deployed, document, run


@pytest.fixture(autouse=True)
def _quickly(monkeypatch: pytest.MonkeyPatch) -> None:
    """A passphrase that nobody has to guess needs no hard work."""
    monkeypatch.setattr(sealed, "_WORK", 2)


@pytest.fixture
def file(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """What ada exported; the commands that follow are given in bob's home."""
    monkeypatch.setenv("GONDOLIER_PASSPHRASE", "open sesame")
    deployed(tmp_path / "ada")
    monkeypatch.setenv("GONDOLIER_HOME", str(tmp_path / "ada"))
    invocation = run("export", "lab", str(tmp_path / "lab.export"))
    assert invocation.exit_code == 0, invocation.output
    monkeypatch.setenv("GONDOLIER_HOME", str(tmp_path / "bob"))
    return tmp_path / "lab.export"


def refused(*arguments: str) -> str:
    invocation = run(*arguments)
    assert invocation.exit_code == 4, invocation.output
    return invocation.output


def test_an_imported_environment_is_the_one_that_was_exported(file: Path, tmp_path: Path) -> None:
    invocation = run("import", str(file))
    assert invocation.exit_code == 0, invocation.output
    assert "not every machine could be marked as this home's: 192.0.2.1: " in invocation.output
    assert "/nowhere/lab" in invocation.output
    with Store(tmp_path / "ada") as ada, Store(tmp_path / "bob") as bob:
        assert [record.name for record in bob.environments.list()] == ["lab"]
        assert bob.environments.get("lab") == ada.environments.get("lab")
        assert bob.machines.list("lab") == ada.machines.list("lab")
        assert bob.values.all("lab", "alpha") == {"up": True}
        [entry] = bob.deployments.list("lab")
        assert [line.text for line in bob.lines.after(entry.id)] == ["reached"]
        assert [entry.action for entry in bob.operations.find()] == ["import"]
    key = keys_directory(tmp_path / "bob", "lab") / "clusters/alpha/ca.key"
    assert (key.read_bytes(), key.stat().st_mode & 0o777) == (b"the authority's key", 0o600)


def test_an_unfinished_key_is_not_exported(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("GONDOLIER_PASSPHRASE", "open sesame")
    deployed(tmp_path / "ada")
    monkeypatch.setenv("GONDOLIER_HOME", str(tmp_path / "ada"))
    with open_private_file(keys_directory(tmp_path / "ada", "lab") / "clusters/alpha/half.key"):
        assert run("export", "lab", str(tmp_path / "lab.export")).exit_code == 0
    monkeypatch.setenv("GONDOLIER_HOME", str(tmp_path / "bob"))
    assert run("import", str(tmp_path / "lab.export")).exit_code == 0
    assert [path.name for path in (keys_directory(tmp_path / "bob", "lab") / "clusters/alpha").iterdir()] == ["ca.key"]


def test_the_file_is_its_owners_alone_and_is_never_overwritten(
    file: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    assert file.stat().st_mode & 0o777 == 0o600
    monkeypatch.setenv("GONDOLIER_HOME", str(tmp_path / "ada"))
    content = file.read_bytes()
    assert "exists already" in refused("export", "lab", str(file))
    assert file.read_bytes() == content


def test_keys_are_put_into_no_directory_that_a_typing_error_names(
    file: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("GONDOLIER_HOME", str(tmp_path / "ada"))
    assert "there is no directory" in refused("export", "lab", str(tmp_path / "bakcup" / "lab.gondolier"))
    assert not (tmp_path / "bakcup").exists()


def test_a_file_that_cannot_be_imported_is_refused_with_its_reason(
    file: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    content, bad = file.read_bytes(), tmp_path / "bad"
    for changed, reason in {
        content[:-1]: "the file is incomplete",
        content[:20]: "the file is incomplete",
        content[:-1] + bytes([content[-1] ^ 1]): "the file is damaged",
        re.sub(rb"^gondolier-export 3 ", b"gondolier-export 4 ", content): "format 4, but this version reads 3",
        b"environment: lab\n" * 20: "`gondolier export` did not write this file",
        b"": "the file is incomplete",
    }.items():
        bad.write_bytes(changed)
        assert reason in refused("import", str(bad))
    monkeypatch.setenv("GONDOLIER_PASSPHRASE", "open barley")
    assert "the passphrase is wrong" in refused("import", str(file))
    assert not (tmp_path / "bob/keys").exists()


def test_an_exported_environment_is_not_taken_for_a_document(file: Path) -> None:
    invocation = run("apply", str(file))
    assert invocation.exit_code == 3
    assert "this is an exported environment, not a document – use `gondolier import`" in invocation.output


def test_an_environment_that_is_here_already_stays_as_it_is(file: Path, tmp_path: Path) -> None:
    with Store(tmp_path / "bob") as bob:
        record = bob.environments.ensure("lab")
    assert "`gondolier abandon lab`" in refused("import", str(file))
    with Store(tmp_path / "bob") as bob:
        assert (bob.environments.get("lab"), bob.machines.list("lab")) == (record, [])
    assert not keys_directory(tmp_path / "bob", "lab").exists()
    assert run("abandon", "lab").exit_code == 0
    assert run("import", str(file)).exit_code == 0


def test_an_import_over_newer_keys_says_so_and_changes_nothing(
    file: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("GONDOLIER_HOME", str(tmp_path / "ada"))
    assert "newer" not in refused("import", str(file))
    key = keys_directory(tmp_path / "ada", "lab") / "clusters/alpha/ca.key"
    write_private(key, b"rotated")
    output = refused("import", str(file))
    assert "keys that the file does not have and that may be newer (clusters/alpha/ca.key)" in output
    assert output.index("`gondolier export lab FILE`") < output.index("`gondolier abandon lab`")
    assert key.read_bytes() == b"rotated"


def test_an_import_goes_on_over_its_own_keys_but_not_over_others(file: Path, tmp_path: Path) -> None:
    """The first are what a killed import leaves."""
    key = keys_directory(tmp_path / "bob", "lab") / "clusters/alpha/ca.key"
    write_private(key, b"somebody's")
    assert "keys of an environment lab exist already" in refused("import", str(file))
    assert key.read_bytes() == b"somebody's"
    write_private(key, b"the authority's key")
    assert run("import", str(file)).exit_code == 0


@pytest.mark.parametrize("command", ["export", "backup"])
def test_nothing_is_written_beside_a_run(command: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """No machine of this environment can be reached: an attempt at a snapshot would fail with another message."""
    monkeypatch.setenv("GONDOLIER_PASSPHRASE", "open sesame")
    monkeypatch.setenv("GONDOLIER_HOME", str(tmp_path / "ada"))
    deployed(tmp_path / "ada")
    with Store(tmp_path / "ada") as ada:
        acquire(ada, "lab")
        assert "has been active for" in refused(command, "lab", str(tmp_path / "file"))
        assert not ada.values.get("lab", "", "exported")
    assert [path.name for path in tmp_path.glob("*file*")] == []


def test_an_environment_of_a_newer_program_is_refused(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("GONDOLIER_PASSPHRASE", "open sesame")
    monkeypatch.setenv("GONDOLIER_HOME", str(tmp_path / "ada"))
    with monkeypatch.context() as newer:
        newer.setattr(migrations.migrate, "__defaults__", ((*migrations.MIGRATIONS, "SELECT 1"),))
        deployed(tmp_path / "ada")
        assert run("export", "lab", str(tmp_path / "lab.export")).exit_code == 0
    monkeypatch.setenv("GONDOLIER_HOME", str(tmp_path / "bob"))
    assert "use a newer version of gondolier" in refused("import", str(tmp_path / "lab.export"))
    assert not (tmp_path / "bob/keys").exists()


def test_a_document_that_only_another_version_understands_is_no_reason_to_lose_its_keys(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("GONDOLIER_PASSPHRASE", "open sesame")
    deployed(tmp_path / "ada", "environment: lab\nfuture: true\n")
    for command, home in (("export lab", "ada"), ("import", "bob")):
        monkeypatch.setenv("GONDOLIER_HOME", str(tmp_path / home))
        invocation = run(*command.split(), str(tmp_path / "lab.export"))
        assert invocation.exit_code == 0, invocation.output
    assert "lab: its document is not valid for this version" in invocation.output
    assert (keys_directory(tmp_path / "bob", "lab") / "clusters/alpha/ca.key").read_bytes() == b"the authority's key"


def test_machines_of_this_box_stay_in_their_home(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("GONDOLIER_PASSPHRASE", "open sesame")
    monkeypatch.setenv("GONDOLIER_HOME", str(tmp_path / "ada"))
    deployed(tmp_path / "ada", document(kind="nspawn"))
    (tmp_path / "ada/nspawn/lab").mkdir(parents=True)
    file = str(tmp_path / "lab.export")
    assert run("export", "lab", file).exit_code == 0
    assert run("abandon", "lab").exit_code == 0
    assert run("import", file).exit_code == 0
    monkeypatch.setenv("GONDOLIER_HOME", str(tmp_path / "bob"))
    assert "part of the home that it comes from, " in refused("import", file)


def test_objects_in_a_cloud_keep_the_mark_of_the_home_that_made_them(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    def declaration_digest(home: str) -> Marks:
        with Store(tmp_path / home) as store:
            cloud = open_provider(ProviderContext(parse(text, "lab.yaml"), store, tmp_path, None))
        return cloud._marks

    server = {"flavor": "m1", "image": "debian", "access": ["192.0.2.0/24"]}
    text, file = document(kind="openstack", cloud="north", **server), str(tmp_path / "lab.export")
    monkeypatch.setenv("GONDOLIER_PASSPHRASE", "open sesame")
    deployed(tmp_path / "ada", text)
    for command, home in (("export lab", "ada"), ("import", "bob")):
        monkeypatch.setenv("GONDOLIER_HOME", str(tmp_path / home))
        invocation = run(*command.split(), file)
        assert invocation.exit_code == 0, invocation.output
    assert declaration_digest("bob") == declaration_digest("ada")


def test_without_a_terminal_the_passphrase_comes_from_a_file_or_the_variable(
    file: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.delenv("GONDOLIER_PASSPHRASE")
    invocation = run("import", str(file))
    assert (invocation.exit_code, "--passphrase-file" in invocation.output) == (2, True)
    (tmp_path / "word").write_text("open sesame\n")
    assert run("import", str(file), "--passphrase-file", str(tmp_path / "word")).exit_code == 0


def test_an_export_without_snapshots_restores_nothing(file: Path) -> None:
    assert "the file has no snapshot of etcd" in refused("restore", str(file), "--yes")


def backed_up(folder: Path) -> Path:
    """A backup of ada's environment."""
    snapshot = folder / "ada/snapshots/lab" / SNAPSHOT
    write_private(snapshot, b"etcd")
    with Store(folder / "ada") as ada:
        export_to(ada, "lab", folder / "lab.backup", "open sesame", [snapshot])
    return folder / "lab.backup"


def test_a_backup_can_be_imported_and_brings_its_snapshots(file: Path, tmp_path: Path) -> None:
    invocation = run("import", str(backed_up(tmp_path)))
    assert invocation.exit_code == 0, invocation.output
    snapshot = tmp_path / "bob/snapshots/lab" / SNAPSHOT
    assert (snapshot.read_bytes(), snapshot.stat().st_mode & 0o777) == (b"etcd", 0o600)


def test_lost_keys_come_back_with_a_backup_but_never_those_of_another_cluster(file: Path, tmp_path: Path) -> None:
    keys = keys_directory(tmp_path / "ada", "lab") / "clusters/alpha"
    write_private(keys / "ca.crt", b"the authority")
    content = verify_checksum(backed_up(tmp_path))
    source = backup_source(UnlockedExport(content, "open sesame"))
    assert (source.environment, source.snapshots) == ("lab", [SNAPSHOT])
    (keys / "ca.key").unlink()
    with Store(tmp_path / "ada") as ada:
        with pytest.raises(Refusal), provisional_import(ada, source, ["alpha"]):
            raise Refusal("something stands in the way")
        assert not (keys / "ca.key").exists()
        with provisional_import(ada, source, ["alpha"]):
            assert (keys / "ca.key").read_bytes() == b"the authority's key"
        (keys / "ca.key").unlink()
        write_private(keys / "ca.crt", b"of a cluster that was made later")
        with provisional_import(ada, source, ["alpha"]):
            assert not (keys / "ca.key").exists()


def test_a_refused_restore_leaves_no_environment_in_a_new_home(file: Path, tmp_path: Path) -> None:
    source = backup_source(UnlockedExport(verify_checksum(backed_up(tmp_path)), "open sesame"))
    with Store(tmp_path / "bob") as bob:
        with pytest.raises(Refusal, match="in the way"), provisional_import(bob, source, []):
            raise Refusal(f"something stands in the way of {bob.environments.require('lab').name}")
        assert bob.environments.get("lab") is None
    assert not list((tmp_path / "bob").glob("*/lab*"))


def test_a_restore_without_snapshots_is_refused_with_its_reason_in_a_new_home(file: Path, tmp_path: Path) -> None:
    """A backup of Docker hosts has none."""
    source = RestoreSource("lab", [], UnlockedExport(verify_checksum(file), "open sesame"))
    with (
        Store(tmp_path / "bob") as bob,
        pytest.raises(Refusal, match="in the way"),
        provisional_import(bob, source, []),
    ):
        raise Refusal("something stands in the way")
