"""A history: what an operator does to one environment over the years, in any order, and what happens to it."""

from __future__ import annotations

import json
import shutil
import sys
from collections.abc import Sequence
from pathlib import Path
from typing import TypeVar

from hypothesis import strategies as st
from hypothesis.stateful import RuleBasedStateMachine, invariant, rule

from core.actions import COMPONENT_ACTIONS
from core.actions.declared import ROLLBACK, ROLLBACKS, UPDATE_SYSTEM, UPKEEP
from core.store.buckets.path import BucketPath, Location
from tests.object_store import ObjectStore, backups_field
from tests.simulator.histories import jobs, versions
from tests.simulator.histories.canaries import SECRET, VOLUMES
from tests.simulator.histories.commands import KILLED, PASSPHRASE
from tests.simulator.histories.documents import (
    BAD_VERSIONS,
    CLUSTER,
    EDITS,
    HOST,
    POD,
    RENAMES,
    component,
    first_document,
    with_bad_version,
)
from tests.simulator.histories.model import Model
from tests.simulator.histories.operator import REFUSED, Operator
from tests.simulator.histories.sandbox import Sandbox
from tests.simulator.histories.take_over import take_over_the_host

Item = TypeVar("Item")

_REMOVALS = ("remove-node", "replace-node", "scale-workers-down")
"""The actions that move data, which are chosen more often than the others."""

_MOMENTS = sorted({round(1.2**power) for power in range(36)})
"""A scaling has some hundred moments, a rotation more, and the first ones are those at which keys are written."""

kills = st.sampled_from([*[None] * 60, *_MOMENTS])
choices = st.sampled_from(range(12))
edits = st.sampled_from(sorted(EDITS))
kinds = st.sampled_from([POD, HOST])
renames = st.sampled_from([None, *RENAMES])


def prepare(sandbox: Sandbox) -> Model:
    """The beginning of every history: deployed, used, with a nightly snapshot, a backup and an export."""
    history = History(sandbox, Model())
    sandbox.new_password()
    sandbox.move_tags()
    history.operator.apply(first_document())
    assert history.operator.deploy().code == 0
    for command in ("maintain", "backup --volumes", "export"):
        history.save(command, None)
    history.operator.use_data()
    return history.model


class History(RuleBasedStateMachine):
    """Rules have no preconditions: what is not possible now must be refused, and change nothing."""

    def __init__(
        self, sandbox: Sandbox, model: Model, bucket: BucketPath | None = None, store: ObjectStore | None = None
    ) -> None:
        """Without an empty folder in a `bucket` of a `store`, all files are local, and machines write no backups."""
        super().__init__()
        self._bucket, self._in_bucket = bucket, list[Location]()
        self._store, self._scheduled = store, list[Location]()
        self.sandbox = sandbox
        self.model = model
        self.operator = Operator(sandbox, model)
        self._beginning = sandbox.state()

    @invariant()
    def nothing_is_lost_unannounced(self) -> None:
        self.operator.check_data()
        assert all(file.exists() for file in self._in_bucket)

    @rule()
    def look(self) -> None:
        """Hypothesis begins every run with a history of this rule alone, so it is the cheapest."""
        self.operator.run("status", "lab", reads=True)

    @rule(edit=edits)
    def apply(self, edit: str) -> None:
        print(f"# {edit}")
        document = self.sandbox.document(draft=True) or first_document()
        EDITS[edit](document)
        self.operator.apply(document)

    @rule(first=edits, second=st.none() | edits, kill_at=kills)
    def change(self, first: str, second: str | None, kill_at: int | None) -> None:
        for edit in filter(None, (first, second)):
            self.apply(edit)
        self.operator.deploy(kill_at)

    @rule()
    def run_jobs(self) -> None:
        jobs.run_by_hand(self.operator)

    @rule(kill_at=kills)
    def fail_a_migration(self, kill_at: int | None) -> None:
        jobs.fail_a_migration(self.operator, kill_at)

    @rule(upgrade=st.booleans(), choice=choices, kill_at=kills)
    def upgrade_one_node_first(self, upgrade: bool, choice: int, kill_at: int | None) -> None:
        if upgrade:
            self.apply("upgrade")
        self.operator.deploy(kill_at, only=_pick(self._targets("remove-node"), choice).removeprefix("alpha/"))

    @rule(
        action=st.sampled_from([*sorted({*COMPONENT_ACTIONS} - {*ROLLBACKS}), *_REMOVALS * 2]),
        choice=choices,
        kill_at=kills,
    )
    def act(self, action: str, choice: int, kill_at: int | None) -> None:
        if action == UPDATE_SYSTEM:
            self.sandbox.outdate("linux-image-amd64" if choice % 2 else "tar")
        self.operator.act(_pick(self._targets(action), choice), action, kill_at)

    @rule(action=st.sampled_from(["scale-workers-up", "replace-node"]), choice=choices)
    def roll_back_and_act(self, action: str, choice: int) -> None:
        self.operator.roll_back()
        self.act(action, choice, None)

    @rule(version=st.sampled_from(sorted(BAD_VERSIONS)), kill_at=kills)
    def try_a_bad_version(self, version: str, kill_at: int | None) -> None:
        """Then the operator deploys the former document again, and finds the data as it was."""
        print(f"# {version}")
        good = self.sandbox.document(draft=True) or first_document()
        self.operator.apply(bad := with_bad_version(good, version))
        # A first version is not watched, and no canary can be read in a bad one.
        if self.operator.settled and good == self.sandbox.document(draft=False) and bad != good:
            self.operator.settled = False
            assert self.operator.deploy(kill_at).code != 0
        self.operator.apply(good)
        self.operator.deploy()

    @rule(is_new=st.booleans(), kind=kinds, action=st.sampled_from(ROLLBACKS), kill_at=kills)
    def roll_back_a_version(self, is_new: bool, kind: str, action: str, kill_at: int | None) -> None:
        if is_new:
            self.change("new images", None, None)
        name = component(self.sandbox.document(draft=False) or {}, kind).get("name", "books")
        self.operator.roll_back_version(name, action, kill_at)

    @rule(kind=kinds, rename=renames, kill_at=kills)
    def roll_back_and_deploy(self, kind: str, rename: str | None, kill_at: int | None) -> None:
        versions.roll_back_and_deploy(self.operator, kind, rename, kill_at)

    @rule(kind=kinds, choice=choices)
    def restart_after_tags_have_moved(self, kind: str, choice: int) -> None:
        versions.restart_after_tags_have_moved(self.operator, kind, choice)

    @rule(version=st.sampled_from([*sorted(BAD_VERSIONS), None]), rename=renames, choice=choices)
    def act_after_a_failed_version(self, version: str | None, rename: str | None, choice: int) -> None:
        """Without a `version` of the databases, it is one of a pod that can be scaled."""
        if version:
            versions.act_after_a_failed_version(self.operator, version, rename, choice)
        else:
            versions.scale_after_a_failed_version(self.operator)

    @rule(kill_at=kills, then=st.sampled_from(["", "restore a volume", "roll back"]), kind=kinds)
    def change_the_password(self, kill_at: int | None, then: str = "", kind: str = POD) -> None:
        """Few histories would then go back to data with the former password by themselves."""
        if then == "roll back":
            self.change("new images", None, None)
        versions.change_the_password(self.operator, kill_at)
        if then == "restore a volume":
            self.restore_volume(-1, VOLUMES.index(versions.DATA[kind]), None)
        for _ in range(2 if then == "roll back" else 0):
            self.roll_back_a_version(False, kind, ROLLBACK, None)

    @rule(backup=choices, kind=kinds, roll_back=st.booleans(), kill_at=kills)
    def restore_to_the_other_database(self, backup: int, kind: str, roll_back: bool, kill_at: int | None) -> None:
        if roll_back:
            self.change("new images", None, None)
        versions.restore_to(self.operator, _pick(self._backups(), backup), kind, kill_at)
        if roll_back:
            self.roll_back_a_version(False, kind, ROLLBACK, None)

    @rule(kill_at=kills)
    def take_over_from_an_empty_home(self, kill_at: int | None) -> None:
        take_over_the_host(self.operator, kill_at)

    def _targets(self, action: str) -> list[str]:
        document = self.sandbox.document(draft=False) or {}
        pod, host = component(document, POD).get("name", "books"), component(document, HOST).get("name", "box")
        if action.endswith("-node"):
            nodes = [disk.machine for disk in self.sandbox.disks() if disk.role != "docker-host"]
            return [f"alpha/{node}" for node in nodes or ["kube-1"]]
        if action in UPKEEP:
            return ["alpha", host, *self._targets("remove-node")]
        if "workers" in action:
            return ["alpha", *(f"alpha/{pool['name']}" for pool in component(document, CLUSTER).get("pools", ()))]
        if "containers" in action:
            return [host, pod] if action.startswith("restart") else [host]
        return ["alpha"] if "gateways" in action else [pod]

    @rule(what=st.sampled_from(["encryption-key", "encryption-key", "authorities"]), kill_at=kills)
    def rotate(self, what: str, kill_at: int | None) -> None:
        self.operator.perform("rotate", "lab", what, kill_at=kill_at)

    @rule(
        command=st.sampled_from(["maintain", "backup", "backup --volumes", "export"]), kill_at=kills, away=st.booleans()
    )
    def save(self, command: str, kill_at: int | None, away: bool = False) -> None:
        """In the bucket, the files that `maintain` writes and deletes lie beside the others."""
        (name, *options), bucket = command.split(), self._bucket if away else None
        file = (bucket or self.sandbox.directory) / f"{len(self._files(name)):02}.{name}"
        nightly = ["--keep", "2", *(["--to", str(bucket)] if bucket else [])]
        self.operator.perform(name, "lab", *(nightly if name == "maintain" else [str(file)]), *options, kill_at=kill_at)
        self._in_bucket += [file] if bucket and file.exists() else []
        if name == "backup" and file.exists():
            self.model.save(file.name, self.operator.saveable() if options else [SECRET])

    @rule(kill_at=kills, then=st.sampled_from(["", "restore", "restore a volume", "destroy"]), choice=choices)
    def save_by_machines(self, kill_at: int | None, then: str = "", choice: int = 0) -> None:
        """The document gets `backups` first. Few histories would draw a restore of the new backup by themselves."""
        document = self.sandbox.document(draft=True) or {}
        if self._store and "backups" not in document:
            field = backups_field(self._store, str(self._bucket), self.sandbox.directory / "secrets", PASSPHRASE)
            self.operator.apply(document | {"backups": field})
            self.operator.deploy(kill_at)
        if (name := self.operator.have_machines_save()) is None:
            return
        self._scheduled.append(name)
        if then == "restore":
            self.restore("backup", -1, False, kill_at)
        elif then == "restore a volume":
            self.restore_volume(-1, choice, kill_at)
        elif then == "destroy":
            self.destroy(-1, None)

    @rule(backup=choices, volume=choices, kill_at=kills)
    def restore_volume(self, backup: int, volume: int, kill_at: int | None) -> None:
        self.operator.restore_volume(_pick(self._backups(), backup), _pick(VOLUMES, volume), kill_at)

    @rule(source=st.sampled_from(["snapshot", "backup"]), choice=choices, roll_back=st.booleans(), kill_at=kills)
    def restore(self, source: str, choice: int, roll_back: bool, kill_at: int | None) -> None:
        files: Sequence[Location] = self.sandbox.snapshots() if source == "snapshot" else []
        self.operator.restore(_pick(files or self._backups(), choice), kill_at, roll_back=roll_back)

    @rule(first=choices, second=st.none() | choices, recover=st.booleans(), kill_at=kills)
    def lose_machines(self, first: int, second: int | None, recover: bool, kill_at: int | None) -> None:
        for choice in (first, second):
            if choice is not None and (disks := self.sandbox.disks()):
                self.operator.lose(_pick(disks, choice))
        if recover:
            self.operator.go_back("recover", "lab/alpha", "--yes", kill_at=kill_at)

    @rule(choice=choices, kill_at=kills)
    def leave_a_dead_node_to_a_server(self, choice: int, kill_at: int | None) -> None:
        if nodes := [disk for disk in self.sandbox.disks() if disk.role != "docker-host"]:
            self.operator.leave_to_a_server(_pick(nodes, choice), kill_at)

    @rule(export=st.none() | choices, kill_at=kills)
    def abandon(self, export: int | None, kill_at: int | None) -> None:
        """Then the environment comes back: from the trash, or from an export that may be older than its keys."""
        abandoned = self.operator.perform("abandon", "lab", kill_at=kill_at if export is None else None)
        if export is not None and abandoned.code == 0:
            self._import(_pick(self._files("export"), export), kill_at)
        self._take_back()

    def _import(self, export: Location, kill_at: int | None) -> None:
        entry, self.operator.settled = self._trash()[-1], False
        if self.operator.run("import", str(export), kill_at=kill_at).code == KILLED:
            self.operator.run("import", str(export))
        if self.operator.deploy().code != 0:
            self.operator.run("abandon", "lab")
            assert self.operator.run("trash", "restore", entry).code == 0

    @rule(backup=st.none() | choices, kill_at=kills)
    def destroy(self, backup: int | None, kill_at: int | None) -> None:
        """Then the environment comes back: from the trash, or from a backup."""
        if self.operator.perform("destroy", "lab", "--yes", kill_at=kill_at).code == REFUSED:
            return
        self.operator.destroyed()
        self.operator.run("destroy", "lab", "--yes")
        if backup is None:
            self.repair()
        else:
            self.restore("backup", backup, False, None)

    @rule()
    def repair(self) -> None:
        """Whatever happened, an operator who follows the advice gets a sound environment."""
        self._take_back()
        self.operator.apply(self.sandbox.document(draft=False) or self.sandbox.document(draft=True) or {})
        for _ in range(3):
            result = self.operator.deploy()
            if result.code == 0:
                return
            self._follow(result.output)
        raise AssertionError(f"the environment cannot be repaired:\n{result.output}")

    def _follow(self, advice: str) -> None:
        if "`gondolier recover" in advice:
            recovered = self.operator.go_back("recover", "lab/alpha", "--yes")
            advice = recovered.output if recovered.code else ""
        if "`gondolier restore" in advice:
            self.restore("backup", -1, False, None)

    def teardown(self) -> None:
        """A history that changed something ends with a repair, and with the restore of each kept snapshot."""
        try:
            if sys.exception() is None and self.sandbox.state() != self._beginning:
                self.repair()
                self._restore_all()
        finally:
            self.sandbox.stop()

    def _restore_all(self) -> None:
        assert json.loads(self.operator.run("plan", "lab", "--json").stdout) == []
        for snapshot in self.sandbox.snapshots():
            self.operator.restore(snapshot)
            if not self.operator.settled:
                self.repair()

    def _take_back(self) -> None:
        if self.sandbox.document(draft=True) is None:
            assert self.operator.run("trash", "restore", self._trash()[-1]).code == 0

    def _trash(self) -> list[str]:
        """The ids of the trash's entries, the oldest first."""
        entries = json.loads(self.operator.run("trash", "--json").stdout)
        return [entry["id"] for entry in sorted(entries, key=lambda entry: entry["time"])]

    def _backups(self) -> list[Location]:
        return [*self._files("backup"), *self._scheduled]

    def _files(self, suffix: str) -> list[Location]:
        files = (*self.sandbox.directory.iterdir(), *self._in_bucket)
        return sorted((file for file in files if file.suffix == f".{suffix}"), key=lambda file: file.name)


def copy_of(beginning: Path, directory: Path) -> Sandbox:
    """Put the beginning of all histories in the place of the last one."""
    shutil.rmtree(directory, ignore_errors=True)
    shutil.copytree(beginning, directory)
    return Sandbox(directory)


def _pick(items: Sequence[Item], choice: int) -> Item:
    return items[choice % len(items)]
