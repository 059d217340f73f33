"""`restore --volume`, into the volume's own place and into others. The tests build on each other."""

from __future__ import annotations

import json
from functools import partial
from pathlib import Path

import pytest

from core.environment.backups.volumes import destination
from core.kube.client import paths
from core.kube.client.waiting import wait_until_deleted
from core.store import sealed
from tests.consent import accepting
from tests.simulator.applications.documents import application, pod
from tests.simulator.lab import Lab
from tests.simulator.volumes.container_shell import observed
from tests.simulator.volumes.one_volume import (
    GENERATED,
    STATE,
    declared,
    restarted,
    run,
    shell,
    starts,
    with_claim,
    with_lab,
)

FILES = {"/data": {"kind": "host-path", "path": "/srv/files"}}
MORE = (
    pod("bare", with_claim("main", "scratch"), replicas=0),
    pod("files", application("main", env=GENERATED, volumes=FILES)),
)
DOCUMENT = declared(*MORE)
WRITERS = ("db", "wiki", "bare", "files", "box/store", "box/notes")


@pytest.fixture(autouse=True)
def _quickly(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(sealed, "_WORK", 2)


def see(home: Path, place: str, script: str = STATE, environment: str = "lab") -> list[str]:
    return with_lab(home, partial(shell, place=place, script=script), environment)


def write(home: Path, text: str, *places: str, environment: str = "lab") -> None:
    for place in places:
        see(home, place, f"echo {text}-{place} > /data/f", environment)


def restore(home: Path, *words: str | Path, environment: str = "lab") -> tuple[str, set[str]]:
    """The output of a restore that is confirmed, and all that it has restarted."""
    before = with_lab(home, starts, environment)
    output = accepting(run, home, "restore", home / "lab.backup", "--volume", *words, answer=environment)
    assert with_lab(home, Lab.plan, environment) == []
    return output, restarted(before, with_lab(home, starts, environment))


def refusal(home: Path, *words: str | Path, code: int = 4) -> str:
    """The output of a restore that must not begin a run."""
    runs = partial(with_lab, home, _runs)
    before, output = runs(), run(home, "restore", home / "lab.backup", "--yes", *words, code=code)
    assert runs() == before
    return output


async def _runs(lab: Lab) -> int:
    return len(lab.backend.store.deployments.list("lab"))


def test_a_claim_comes_back_and_only_its_pod_restarts(home: Path) -> None:
    write(home, "saved", *WRITERS)
    run(home, "backup", "lab", home / "lab.backup", "--volumes")
    write(home, "later", *WRITERS)
    password = see(home, "db", "echo later > /data/g; echo $PASSWORD")
    output, started = restore(home, "ledger")
    question = output.partition("Type the environment's name")[0]
    assert "alpha/default/ledger: what claim default/ledger holds now is lost" in question
    assert "stopped while the data is exchanged: pod default/db-" in question and "restarted with" not in question
    assert (see(home, "db"), see(home, "db", "ls /data"), started) == (["saved-db", *password], ["f"], {"db"})
    assert [see(home, place)[0] for place in WRITERS[1:]] == [f"later-{place}" for place in WRITERS[1:]]
    (entry, *_) = json.loads(run(home, "journal", "--json"))
    assert (entry["action"], entry["result"]) == ("restore-volume", "succeeded")


def test_a_docker_volume_comes_back_and_only_its_container_restarts(home: Path) -> None:
    output, started = restore(home, "box/pages", "--yes", "--json")
    assert json.loads(output.splitlines()[-1])["state"] == "succeeded"
    assert (see(home, "box/notes")[0], see(home, "wiki")[0]) == ("saved-box/notes", "later-wiki")
    assert started == {"box/notes"}


@pytest.mark.parametrize(("name", "place"), [("scratch", "bare"), ("/srv/files", "files")])
def test_a_pod_that_cannot_be_deleted_or_has_no_claim_restarts_in_place(home: Path, name: str, place: str) -> None:
    _, started = restore(home, name)
    assert (see(home, place)[0], started) == (f"saved-{place}", {place, "kubelet@kube-2"})


@pytest.mark.parametrize(
    ("words", "code", "text"),
    [
        ("--volume edger", 5, "its volumes: alpha/default/ledger, alpha/default/pages, alpha/default/scratch"),
        ("--volume pages", 4, "name one of alpha/default/pages, box/pages"),
        ("--volume ledger --to staging", 5, "there is no environment staging"),
        ("--volume ledger --to lab/beta", 5, "there is no component beta"),
        ("--volume ledger --to lab/box", 5, "lab/box has no volume ledger"),
        ("--volume ledger --to lab/alpha/other", 5, "lab/alpha has no volume other"),
        ("--volume ledger --to lab/wiki/ledger", 5, "pod wiki has no claim ledger"),
        ("--volume ledger --to=", 2, "--to is empty"),
        ("--volume=", 2, "--volume is empty"),
        ("--to lab", 2, "--to needs --volume"),
        ("--volume ledger --roll-back", 2, "does not go with --roll-back"),
    ],
)
def test_a_wrong_name_changes_nothing(home: Path, words: str, code: int, text: str) -> None:
    assert text in refusal(home, *words.split(), code=code)


def test_consent_read_only_guardrails_and_space_come_first(home: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    assert "`--accept-loss box/stock`" in refusal(home, "--volume", "ledger", "--to", "lab/box/stock")
    restore(home, "ledger", "--accept-loss", "alpha/default/ledger")
    with monkeypatch.context() as patch:
        patch.setattr(destination, "RESERVE", 1 << 50)
        assert "free up disk space" in refusal(home, "--volume", "ledger")
    run(home, "read-only", "lab", "on")
    assert "read-only" in refusal(home, "--volume", "ledger")
    run(home, "read-only", "lab", "off")
    (settings := home / "settings" / "gondolier").mkdir(parents=True)
    (settings / "config.toml").write_text(
        '[[guardrails]]\nactions = ["deploy"]\nclusters = ["lab/alpha"]\ndeny = true\n'
    )
    monkeypatch.setenv("XDG_CONFIG_HOME", str(settings.parent))
    assert "guardrail" in refusal(home, "--volume", "ledger")


def test_a_volume_is_unpacked_without_its_environment(home: Path, tmp_path: Path) -> None:
    words = ("restore", home / "lab.backup", "--volume", "ledger", "--to", tmp_path / "ledger", "--json")
    assert json.loads(run(tmp_path / "home", *words))["folder"] == str(tmp_path / "ledger")
    assert {path.name: path.read_text() for path in (tmp_path / "ledger").iterdir()} == {"f": "saved-db\n"}
    assert "no empty folder" in run(tmp_path / "home", *words, code=4)


def test_the_data_brings_its_password_to_a_docker_volume_and_back(home: Path) -> None:
    of_db, of_store = see(home, "db")[1], see(home, "box/store")[1]
    output, started = restore(home, "ledger", "--to", "lab/box/stock")
    assert "credentials of that data: container box/store, container box/till" in output
    assert (see(home, "box/store"), started) == (["saved-db", of_db], {"box/store", "box/till"})
    assert see(home, "box/till", "echo $PASSWORD") == [of_db] != [of_store]

    output, started = restore(home, "stock", "--to", "lab/db")
    assert "credentials of that data: pod db, pod web" in output and of_store not in output
    assert (see(home, "db"), started) == (["saved-box/store", of_store], {"db", "web"})
    assert see(home, "web", "echo $PASSWORD") == [of_store]


def test_a_deleted_claim_has_a_way_out(home: Path) -> None:
    async def delete(lab: Lab) -> None:
        async with observed(lab) as context:
            api = await context.api("alpha")()
            await api.delete(paths.item("v1", "persistentvolumeclaims", "default", "pages"))

    async def delete_pods(lab: Lab) -> None:
        async with observed(lab) as context:
            api, claims = await context.api("alpha")(), paths.collection("v1", "persistentvolumeclaims", "default")
            uid = (await api.get(f"{claims}/pages") or {})["metadata"]["uid"]
            await api.delete(paths.item("apps/v1", "deployments", "default", "wiki"))
            await wait_until_deleted(api, claims, "pages", uid)

    with_lab(home, delete)
    assert "is being deleted" in refusal(home, "--volume", "default/pages")
    with_lab(home, delete_pods)
    assert "`gondolier deploy lab` creates it empty" in refusal(home, "--volume", "default/pages")
    run(home, "deploy", "lab", "--accept-loss", "alpha/default/pages:deleted")
    output, _ = restore(home, "default/pages")
    assert see(home, "wiki")[0] == "saved-wiki" and "is lost" not in output


def test_the_data_goes_where_the_volume_has_moved(home: Path, tmp_path: Path) -> None:
    write(home, "later", "wiki")
    (tmp_path / "lab.json").write_text(declared())
    run(home, "apply", tmp_path / "lab.json")
    run(home, "deploy", "lab")
    run(home, "action", "lab/alpha", "scale-workers-up")
    run(home, "action", "lab/alpha/kube-2", "remove-node")
    output, _ = restore(home, "default/pages")
    assert see(home, "wiki")[0] == "saved-wiki" and "on kube-2" not in output


def test_staging_gets_the_data_with_its_password_and_no_other_key(home: Path, tmp_path: Path) -> None:
    restore(home, "ledger")
    production = see(home, "db")
    keys = {path.read_bytes() for path in (home / "keys" / "lab").rglob("*") if path.is_file()}
    run(home, "destroy", "lab", "--yes")
    (tmp_path / "staging.json").write_text(declared(environment="staging"))
    run(home, "apply", tmp_path / "staging.json")
    run(home, "deploy", "staging")
    output, started = restore(home, "ledger", "--to", "staging", environment="staging")
    assert "gets the data of claim alpha/default/ledger of lab" in output
    assert (see(home, "db", environment="staging"), started) == (production, {"db", "web"})
    assert see(home, "web", "echo $PASSWORD", "staging") == production[1:]
    shared = keys & {path.read_bytes() for path in (home / "keys" / "staging").rglob("*") if path.is_file()}
    assert shared == {production[1].encode()}
