"""What an operator does to a database's version and password, and what must run afterwards, on which data."""

from __future__ import annotations

import copy

from core.actions.declared import ROLLBACK
from core.store.buckets.path import Location
from tests.simulator.histories.canaries import FILES, LEDGER, read_images
from tests.simulator.histories.commands import KILLED
from tests.simulator.histories.databases import Database, running_databases
from tests.simulator.histories.documents import EDITS, HOST, POD, Object, component, has_secret, with_bad_version
from tests.simulator.histories.model import EMPTY
from tests.simulator.histories.operator import FAILED, Operator

DATA = {POD: LEDGER, HOST: FILES}
RESTARTS = {POD: ("recreate-pod", "restart-containers"), HOST: ("recreate-containers", "restart-containers")}

_FRONT: Object = {
    **{"kind": POD, "name": "front", "cluster": "alpha", "replicas": 1},
    "applications": [{"name": "site", "image": "nginx:1.29"}],
}
"""A pod without data, because that of the database cannot be scaled."""


def settled_databases(operator: Operator) -> dict[str, Database]:
    """Nothing, unless both databases run as the document says."""
    databases = running_databases(operator.sandbox) if operator.settled_document() else {}
    return databases if databases.keys() == DATA.keys() else {}


def change_the_password(operator: Operator, kill_at: int | None) -> None:
    """The next complete deployment gives it to the databases that read the secret."""
    password, is_settled = operator.sandbox.new_password(), bool(settled_databases(operator))
    if operator.deploy(kill_at).code == KILLED and is_settled:
        assert operator.deploy().code == 0
    for kind, database in running_databases(operator.sandbox).items() if is_settled else ():
        assert (database.password == password) == has_secret(operator.settled_document(), kind)


def restore_to(operator: Operator, file: Location, kind: str, kill_at: int | None) -> None:
    """One database gets the saved data of the other one, whose password differs."""
    source, target = DATA[HOST if kind == POD else POD], DATA[kind]
    saved = operator.model.saved[file.name].get(source, frozenset({EMPTY}))
    if EMPTY in saved or not settled_databases(operator):
        return
    place = f"lab/{target.name.replace('/default', '')}"
    result = operator.perform_accepting(
        "restore", str(file), "--volume", source.name, "--to", place, "--yes", kill_at=kill_at
    )
    assert result.code in (0, KILLED), result.output
    if result.code == KILLED:
        operator.model.allow({target: saved})
        assert operator.deploy().code == 0
    else:
        operator.model.expected[target] = saved
        operator.use_data()


def roll_back_and_deploy(operator: Operator, kind: str, edit: str | None, kill_at: int | None) -> None:
    """A version goes back with its bytes and its data, or not at all; a deployment finishes a killed roll-back."""
    if not (before := settled_databases(operator)):
        return
    _deploy_edits(operator, "new images", *filter(None, [edit]))
    shipped = running_databases(operator.sandbox)
    operator.sandbox.move_tags()
    operator.settled = False
    result = operator.roll_back_version(_name(operator, kind), ROLLBACK, kill_at)
    assert result.code in (0, KILLED), result.output
    if result.code == KILLED:
        _finish_roll_back(operator, kind)
    outcomes = [shipped | {kind: before[kind]}, *([shipped] if result.code == KILLED else [])]
    assert (databases := running_databases(operator.sandbox)) in outcomes, (databases, outcomes)
    operator.use_data()


def _finish_roll_back(operator: Operator, kind: str) -> None:
    """An application that the killed run had not stopped may have written since, so that loss needs its name again."""
    resumed, accepting = operator.perform("deploy", "lab"), ("--accept-loss", DATA[kind].name)
    if resumed.code and f"goes back to its copy – deploy with `{' '.join(accepting)}`" in resumed.output:
        resumed = operator.run("deploy", "lab", *accepting)
    assert resumed.code == 0, resumed.output


def restart_after_tags_have_moved(operator: Operator, kind: str, choice: int) -> None:
    """Neither a restart, nor a reboot, nor a deployment of the same document ships a version."""
    before = settled_databases(operator)
    operator.sandbox.move_tags()
    if not before:
        return
    name = _name(operator, kind)
    actions = [*((name, action) for action in RESTARTS[kind]), ("alpha" if kind == POD else name, "reboot")]
    assert operator.act(*actions[choice % len(actions)]).code == 0
    assert operator.deploy().code == 0
    assert _digests(running_databases(operator.sandbox)) == _digests(before)


def act_after_a_failed_version(operator: Operator, version: str, rename: str | None, choice: int) -> None:
    """The former version goes on running, also if the failed one has another name; no action ships that one."""
    if not (before := settled_databases(operator)):
        return
    bad = with_bad_version(good := operator.settled_document(), version)
    if rename:
        EDITS[rename](bad)
    _fail(operator, bad)
    assert (databases := running_databases(operator.sandbox)) == before, (databases, before)
    for kind, actions in RESTARTS.items():
        result = operator.act(_name(operator, kind), actions[choice % len(actions)])
        assert result.code == 0 or rename, result.output
    assert (databases := running_databases(operator.sandbox)) == before, (databases, before)
    operator.apply(good)
    assert operator.deploy().code == 0


def scale_after_a_failed_version(operator: Operator) -> None:
    """The new replica is one of the version that runs."""
    if not component(good := operator.settled_document(), POD):
        return
    (scalable := copy.deepcopy(good))["components"].append(front := copy.deepcopy(_FRONT))
    operator.apply(scalable)
    assert operator.deploy().code == 0
    front["applications"][0]["image"] = "nginx:no-such"
    _fail(operator, scalable)
    assert (result := operator.act("front", "scale-pod-up")).code == 0, result.output
    images = read_images(operator.run("kubeconfig", "lab/alpha").stdout, "front")
    assert [image.partition("@")[0] for image in images] == ["nginx:1.29"] * 2, images
    operator.apply(good)
    assert operator.deploy().code == 0


def _fail(operator: Operator, document: Object) -> None:
    operator.apply(document)
    operator.settled = False
    assert (result := operator.deploy()).code == FAILED, result.output


def _deploy_edits(operator: Operator, *edits: str) -> None:
    document = operator.settled_document()
    for edit in edits:
        print(f"# {edit}")
        EDITS[edit](document)
    operator.apply(document)
    assert (result := operator.deploy()).code == 0, result.output


def _name(operator: Operator, kind: str) -> str:
    return str(component(operator.sandbox.document(draft=False) or {}, kind)["name"])


def _digests(databases: dict[str, Database]) -> dict[str, str]:
    return {kind: database.digest for kind, database in databases.items()}
