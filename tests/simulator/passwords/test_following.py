"""After every operation, the client logs in with the document's password."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.consent import accepting
from tests.simulator.passwords.shop import FIRST, MARIADB, MYSQL, POSTGRES, SECOND, THIRD, Engine, Shop, deployed
from tests.simulator.volumes.one_volume import run

pytestmark = pytest.mark.timeout(400)

CRASHING = {"command": ["sh", "-c", "exit 1"], "watch": 1}
VOLUMES = (("db", "alpha/default/rows"), ("box/db", "box/rows"))


def assert_settled(shop: Shop, password: str) -> None:
    assert shop.logins() == [password] * 2
    assert shop.plan() == []


@pytest.mark.parametrize("engine", [POSTGRES, MARIADB, MYSQL], ids=lambda engine: engine.image)
def test_a_changed_password_is_changed_in_the_database(home: Path, engine: Engine) -> None:
    shop = deployed(home, engine)
    shop.set_password(SECOND)
    output = shop.up()
    assert f"password of user {engine.user} in db/db" in output
    assert_settled(shop, SECOND)
    stored = b"".join(file.read_bytes() for file in home.glob("*.db*"))
    assert stored and not [each for each in (FIRST, "$ecret") if each in output or each.encode() in stored]


def test_a_bad_version_leaves_working_logins(home: Path) -> None:
    shop = deployed(home, POSTGRES)
    shop.set_password(SECOND)
    shop.but(db={"image": "postgres:17-no-such"}).up(code=1)
    assert shop.logins() == [FIRST] * 2
    shop.but(web=CRASHING).up(code=1)
    assert shop.logins() == [SECOND] * 2
    shop.set_password(FIRST)
    shop.up()
    assert_settled(shop, FIRST)


def test_a_roll_back_brings_data_with_an_older_password(home: Path) -> None:
    shop = deployed(home, MARIADB)
    shop.set_password(SECOND)
    shop.but(db={"image": "mariadb:11.8"}).up()
    shop.set_password(THIRD)
    for place, volume in VOLUMES:
        run(home, "rollback", f"lab/{place}", "--yes", "--accept-loss", volume)
    assert shop.logins() == [THIRD] * 2


@pytest.mark.parametrize("engine", [POSTGRES, MARIADB], ids=lambda engine: engine.image)
def test_restored_data_gets_the_password_of_its_place(home: Path, engine: Engine) -> None:
    deployed(home, engine)
    run(home, "backup", "lab", home / "lab.backup", "--volumes")
    staging = deployed(home, engine, THIRD, "staging")
    for _, volume in VOLUMES:
        accepting(run, home, "restore", home / "lab.backup", "--volume", volume, "--to", "staging", "--yes")
    assert_settled(staging, THIRD)


def test_a_whole_restore_keeps_the_password_of_the_document(home: Path) -> None:
    shop = deployed(home, MARIADB)
    run(home, "backup", "lab", home / "lab.backup", "--volumes")
    shop.set_password(SECOND)
    shop.up()
    for options in (["--no-volumes"], []):
        accepting(run, home, "restore", home / "lab.backup", "--yes", *options)
        assert shop.logins() == [SECOND] * 2


def test_a_renamed_database_gets_a_new_password_from_a_file(home: Path) -> None:
    shop = deployed(home, MARIADB)
    shop.set_password(SECOND)
    files = {"/run/root": {"secret": {"file": str(shop.secret("password"))}}}
    shop = shop.but(db={"name": "sql", "env": {"MYSQL_ROOT_PASSWORD_FILE": "/run/root"}, "files": files})
    shop.up()
    assert_settled(shop, SECOND)
