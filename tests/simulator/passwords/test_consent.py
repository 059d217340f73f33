"""What would break a login, or leave data behind, needs its name, also in a script and without protection."""

from __future__ import annotations

import hashlib
import json
import shlex
import shutil
from pathlib import Path

import pytest

from core.simulator.kubernetes.kubelet.databases import ACCOUNTS
from tests.consent import accepting
from tests.simulator.passwords.shop import FIRST, MARIADB, MONGO, POSTGRES, SECOND, THIRD, Engine, Shop, deployed
from tests.simulator.volumes.one_volume import run

pytestmark = pytest.mark.timeout(400)


def names(aspect: str) -> list[str]:
    return [f"alpha/default/rows:{aspect}", f"box/rows:{aspect}"]


def test_a_password_that_cannot_be_changed(home: Path) -> None:
    shop, losses = deployed(home, MONGO), names(MONGO.variable)
    run(home, "backup", "lab", home / "lab.backup", "--volumes")
    shop.set_password(THIRD)
    shop = shop.but(db={"image": "mongo:8.1"})
    assert shop.losses() == losses
    assert "only into an empty folder" in shop.up(code=4)
    assert [shop.see(place, f"printenv {MONGO.variable}") for place in ("db", "box/db")] == [[FIRST]] * 2
    shop.up(*losses)
    assert shop.plan() == []
    assert "box/rows:copy" in run(home, "rollback", "lab/box/db", "--yes", "--accept-loss", "box/rows", code=4)
    for options in (["--volume", "box/rows"], []):
        assert losses[1] in run(home, "restore", home / "lab.backup", "--yes", *options, code=4)
    run(
        home,
        "restore",
        home / "lab.backup",
        "--yes",
        "--volume",
        "box/rows",
        *(f"--accept-loss={name}" for name in ("box/rows", losses[1])),
    )


def test_a_former_password_in_a_url_and_data_that_is_left_behind(home: Path) -> None:
    shop = deployed(home, POSTGRES)
    shop.set_password(SECOND, in_url=False)
    assert shop.losses() == names(POSTGRES.variable)
    shop.set_password(FIRST)
    assert shop.but(db={"name": "sql"}).losses() == []
    assert shop.but(db={"volumes": {POSTGRES.directory: {"kind": "temporary"}}}).losses() == names("unused")
    renamed = shop.but(db={"name": "sql"}, claim="other")
    assert renamed.losses() == names("unused")
    renamed.up(code=4)
    assert shop.logins() == [FIRST] * 2
    renamed.up(*names("unused"))
    assert renamed.plan() == []


def set_by_hand(shop: Shop, engine: Engine, password: str) -> None:
    accounts = json.dumps({engine.user: hashlib.sha256(password.encode()).hexdigest()})
    for place in ("db", "box/db"):
        shop.see(place, f"echo {shlex.quote(accounts)} > {engine.directory}/{ACCOUNTS}")


def test_a_database_that_accepts_no_known_password(home: Path) -> None:
    shop = deployed(home, MARIADB)
    set_by_hand(shop, MARIADB, THIRD)
    shop.set_password(SECOND)
    assert shop.losses() == names(MARIADB.variable)
    assert "accepts no password that is known here" in shop.up(code=4)
    shop.up(*names(MARIADB.variable))
    assert shop.plan() == []


def test_a_renamed_database_is_opened_with_the_password_of_its_former_container(home: Path) -> None:
    shop = deployed(home, MARIADB)
    shop.set_password(SECOND)
    shutil.rmtree(home / "keys/lab/secrets/of.data/known")
    (renamed := shop.but(db={"name": "sql"})).up()
    assert renamed.logins() == [SECOND] * 2


def test_a_restore_ends_the_offer_of_a_copy_with_another_generated_password(home: Path) -> None:
    own = {"image": "example.org/db:1", "env": {"PASSWORD": {"kind": "generated"}}}
    shops = [Shop(home, POSTGRES, name, db=own) for name in ("lab", "staging")]
    for shop in shops:
        shop.set_password(FIRST)
        shop.up()
    run(home, "backup", "lab", home / "lab.backup", "--volumes")
    shops[1].but(db=own | {"image": "example.org/db:2"}).up()
    state = f"printenv PASSWORD; cat {POSTGRES.directory}/f"
    for place, volume in (("db", "alpha/default/rows"), ("box/db", "box/rows")):
        output = accepting(run, home, "restore", home / "lab.backup", "--volume", volume, "--to", "staging", "--yes")
        assert f"no roll-back of {place} takes its copy" in output
        shops[1].see(place, f"echo restored > {POSTGRES.directory}/f")
        run(home, "rollback", f"staging/{place}", "--yes")
        assert shops[1].see(place, state) == [*shops[0].see(place, "printenv PASSWORD"), "restored"]


def test_a_roll_back_of_a_client_to_the_file_with_a_former_password(home: Path) -> None:
    shop = deployed(home, POSTGRES)
    shutil.copy(shop.secret("url"), former := home / "former.url")
    shop.but(web={"env": {"URL": {"kind": "secret", "file": str(former)}, "MODE": "old"}}).up()
    shop.set_password(SECOND)
    shop.up()
    assert names(POSTGRES.variable)[0] in run(home, "rollback", "lab/web", "--yes", code=4)
    assert shop.logins() == [SECOND] * 2


def test_a_password_that_was_set_by_hand(home: Path) -> None:
    shop = deployed(home, POSTGRES)
    set_by_hand(shop, POSTGRES, THIRD)
    assert "is not the document's" in shop.up(code=4)
    assert shop.logins() == [f"{FIRST} is denied"] * 2
    shop.up(*names(POSTGRES.variable))
    assert shop.logins() == [FIRST] * 2
