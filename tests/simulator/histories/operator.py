"""An operator who runs commands and accepts what they announce, and what must hold of each command."""

from __future__ import annotations

import json
import re
import subprocess
from collections.abc import Collection, Sequence
from itertools import product
from pathlib import Path

import yaml

from core.actions.declared import ROLLBACK
from core.store.buckets.path import Location, location
from core.support.scratch import is_scratch
from tests.releases import write_files
from tests.simulator.histories import commands, server
from tests.simulator.histories.canaries import CANARIES, SECRET, VOLUMES, Canary, exchange, read_revisions, read_secret
from tests.simulator.histories.commands import KILLED, Result
from tests.simulator.histories.databases import running_databases
from tests.simulator.histories.documents import CHART, CLUSTER, Object, component
from tests.simulator.histories.model import EMPTY, Model, named_in
from tests.simulator.histories.sandbox import Disk, Sandbox
from tests.simulator.histories.snapshots import missing_keys

FAILED, REFUSED, NOT_FOUND = 1, 4, 5

_NEWER = "upgrade the cluster first"
_UNFINISHED = "a key rotation is not finished"
_MIXED = "an upgrade is not finished"
_BY_HAND = "was not made by a deployment"
_ATTEMPT_FAILED = "BackupsOnSchedule"
_SEVERAL = "has several volumes"
_LEFT = "left to `gondolier deploy lab`"
_EMPTIED = re.compile(r"claim (\S+) starts empty")
_REPORTED = re.compile(r"lost for good: (\S+): ")
_WRITES = re.compile(r"(\S+): writes since ")
_AWAITING = re.compile(r"volume (\S+) starts empty, unless the backup has it")
_OMITTED = re.compile(r"(?:claim|volume|host path) (\S+) is not restored: ")
_HOST_PATH = re.compile(r"\w+/([\w.-]+):(/[\w/]+)")
_SCHEDULED = re.compile(r"s3://\S+-\d{8}T\d{6}Z")
_ACCEPTANCE = re.compile(r"--accept-loss ([\w/.:-]*\w)")


class Operator:
    """`settled` holds from a complete deployment until a command is killed or fails, a machine is lost, or a restore
    leaves applications to a deployment.
    """

    def __init__(self, sandbox: Sandbox, model: Model) -> None:
        self.sandbox = sandbox
        self.model = model
        self.settled = True
        self._rotation_was_stopped = False
        self._has_chosen_nodes = False
        self._has_rolled_back = False
        self._was_unsettled = False

    def perform(self, *words: str, kill_at: int | None = None) -> Result:
        """Run a command that needs the lock: first while another run has it, then in earnest."""
        if self.sandbox.document(draft=True) is not None:
            with self.sandbox.locked():
                result = self.run(*words)
            assert result.code in (REFUSED, NOT_FOUND), f"it does not wait for the other run:\n{result.output}"
        return self.run(*words, kill_at=kill_at)

    def perform_accepting(self, *words: str, kill_at: int | None = None) -> Result:
        """Like `perform`, and once more with the losses that a refusal names."""
        result = self.perform(*words, kill_at=kill_at)
        return self.run(*words, *_accepting(names), kill_at=kill_at) if (names := _asked_for(result)) else result

    def run(self, *words: str, kill_at: int | None = None, reads: bool = False) -> Result:
        """Run any command: one that `reads` or is refused changes nothing, and while all is settled none fails."""
        before = self.sandbox.state()
        result = commands.run(self.sandbox.home, words, kill_at)
        print(f"$ gondolier {' '.join(words)} -> {result.code}", _last_line(result), flush=True)
        if result.code in (REFUSED, NOT_FOUND) or reads:
            self._check_untouched(before, result)
        # A deployment leaves a rotation where it was stopped, and `maintain` says so.
        may_fail = not self.settled or (self._rotation_was_stopped and _UNFINISHED in result.stderr)
        may_fail |= self._has_chosen_nodes and words[0] == "maintain" and _MIXED in result.stderr
        may_fail |= self._has_rolled_back and words[0] == "maintain" and _BY_HAND in result.stderr
        # A machine that tried to write a backup during a fault tries again only after a while.
        self._was_unsettled |= not self.settled
        may_fail |= self._was_unsettled and words[0] == "maintain" and _ATTEMPT_FAILED in result.stderr
        self._rotation_was_stopped |= words[0] == "rotate" and result.code in (KILLED, FAILED)
        assert result.code in (0, KILLED, REFUSED, NOT_FOUND, *((FAILED,) if may_fail else ())), result.output
        assert "Traceback" not in result.output and "should not happen" not in result.output, result.output
        self.settled &= result.code not in (KILLED, FAILED)
        for snapshot in self.sandbox.snapshots():
            self.model.save(snapshot.name, [SECRET])
        self.model.announced({*VOLUMES} - {*self.saveable()})
        return result

    def settled_document(self) -> Object:
        """The deployed document if all is as it says; else a job, say, could wait for minutes for a machine."""
        deployed = self.sandbox.document(draft=False) or {}
        return deployed if self.settled and deployed == self.sandbox.document(draft=True) else {}

    def saveable(self) -> list[Canary]:
        """A host path is data only while the deployed document has it."""
        document = self.sandbox.document(draft=False)
        return [each for each in CANARIES if not each.host_path or document is None or each.is_used_in(document)]

    def _check_untouched(self, before: dict[str, object], result: Result) -> None:
        after = self.sandbox.state()
        # Any command may clear away what a killed one was writing.
        names = after.keys() | {name for name in before if not is_scratch(Path(name))}
        changed = sorted(name for name in names if before.get(name) != after.get(name))
        assert not changed, f"it has changed {changed}:\n{result.output}"

    def apply(self, document: Object) -> Result:
        """Save a document as the draft."""
        file = self.sandbox.directory / "lab.yaml"
        file.write_text(yaml.safe_dump(document))
        write_files(self.sandbox.directory / "till", CHART)
        return self.run("apply", str(file))

    def deploy(self, kill_at: int | None = None, only: str = "") -> Result:
        """Deploy the draft, or the deployed document again; an upgrade may take `only` one node."""
        words = ["lab", *(["--only", only] if only else [])]
        self._has_chosen_nodes |= bool(only)
        return self._change(["plan", *words], ["deploy", *words], self.sandbox.document(draft=True), kill_at)

    def act(self, target: str, action: str, kill_at: int | None = None) -> Result:
        """Run an action; none makes a revision of the release."""
        words, before = ["action", f"lab/{target}", action], self._revisions()
        result = self._change([*words, "--plan"], words, self.sandbox.document(draft=False), kill_at)
        assert None in (before, after := self._revisions()) or before == after, result.output
        return result

    def roll_back_version(self, target: str, action: str, kill_at: int | None = None) -> Result:
        """Bring back a version. Its data goes back only if the refusal has named the loss of the writes."""
        words = ["action", f"lab/{target}", action]
        if action != ROLLBACK:
            return self.act(target, action, kill_at)
        result = self.perform(*words, kill_at=kill_at)
        if names := _asked_for(result):
            self.model.writes_given_up(named_in(writes := _WRITES.findall(result.stderr)))
            self._accept([name for name in names if name not in writes], self.sandbox.document(draft=False))
            result = self.run(*words, *_accepting(names), kill_at=kill_at)
        if result.code == 0 and self.settled:
            self.use_data()
        return result

    def roll_back(self) -> None:
        """Roll the release back by hand, as in an emergency."""
        if self._revisions():
            print("$ helm rollback till 1")
            file = self.sandbox.directory / "kubeconfig"
            file.write_text(commands.run(self.sandbox.home, ["kubeconfig", "lab/alpha"]).stdout)
            subprocess.run(["helm", "rollback", "till", "1", "-n", "till", "--kubeconfig", file], check=True)
            self._has_rolled_back = True

    def _revisions(self) -> list[str] | None:
        """None while the API may be away."""
        kubeconfig = commands.run(self.sandbox.home, ["kubeconfig", "lab/alpha"]) if self.settled else None
        return read_revisions(kubeconfig.stdout) if kubeconfig and kubeconfig.code == 0 else None

    def _change(
        self, plan: Sequence[str], words: Sequence[str], document: Object | None, kill_at: int | None
    ) -> Result:
        """Where the environment is protected, only a refusal announces a loss; elsewhere the plan does.

        A plan that says it cannot ask the cluster leaves that to the report.
        """
        steps: list[Object] = []
        if not (self.sandbox.document(draft=False) or {}).get("protected"):
            planned = self.run(*plan, "--json", reads=True)
            steps = json.loads(planned.stdout) if planned.code == 0 else []
            self._accept([loss["name"] for step in steps for loss in step["losses"]], document)
        result = self.perform(*words, kill_at=kill_at)
        if names := _asked_for(result):
            self._accept(names, document)
            result = self.run(*words, *_accepting(names), kill_at=kill_at)
        if any(step["trouble"] for step in steps):
            self._accept([*_EMPTIED.findall(result.output), *_REPORTED.findall(result.output)], document)
        if result.code == 0 and (self.settled or words[0] == "deploy"):
            self.use_data()
        return result

    def _accept(self, names: Sequence[str], document: Object | None) -> None:
        """Data may only be lost with its disk, or because nobody declares it any more."""
        lost, declared = named_in(names), (document or {}, self.sandbox.document(draft=False) or {})
        safe = {
            canary.name
            for canary in lost - self.model.struck
            if EMPTY not in self.model.expected[canary]
            and all(component(version, canary.owner) for version in declared)
        }
        assert not safe, f"the plan loses {safe}, which it could keep"
        self.model.announced(lost | self._host_paths_in(" ".join(names)))

    def _host_paths_in(self, text: str) -> set[Canary]:
        """The canaries in the host paths that a text names. They never move, so their machine's leaving is a loss."""
        disks, expected = self.sandbox.disks(), self.model.expected

        def is_elsewhere(canary: Canary, machine: str) -> bool:
            others = (disk for disk in disks if disk.machine != machine)
            return any(disk.holds(value) for disk in others for value in expected[canary] if value)

        return {
            canary
            for (machine, path), canary in product(_HOST_PATH.findall(text), VOLUMES)
            if canary.host_path == path and not is_elsewhere(canary, machine)
        }

    def have_machines_save(self) -> Location | None:
        """Have the machines write a backup; returns its name. Without `backups`, that is refused."""
        is_scheduled = "backups" in (self.sandbox.document(draft=False) or {})
        result = self.perform("backup", "lab")
        assert is_scheduled or result.code in (REFUSED, NOT_FOUND), result.output
        if result.code != 0:
            return None
        name = location(_SCHEDULED.findall(result.output)[-1])
        self.model.save_by_machines(name.name, self.saveable())
        if self.settled:
            self.use_data()
        return name

    def restore_volume(self, file: Location, canary: Canary, kill_at: int | None) -> None:
        """Restore one volume; all other canaries stay as they are."""
        saved, deployed = self.model.saved[file.name].get(canary), self.sandbox.document(draft=False) or {}
        certain = self.settled and saved and EMPTY not in saved and canary.is_used_in(deployed)
        words = ["restore", str(file), "--volume", canary.host_path or canary.name, "--yes"]
        result = self.perform_accepting(*words, kill_at=kill_at)
        # Several nodes may have the pod's host path, and then the user has to name one.
        assert result.code in (0, KILLED) or not certain or _SEVERAL in result.stderr, result.output
        if result.code == 0:
            assert saved, f"{file.name} does not have {canary.name}"
            self.model.restored(file.name, omitted={*CANARIES} - {canary})
        elif saved and result.code not in (REFUSED, NOT_FOUND):
            self.model.allow({canary: saved})
        if result.code == 0 and self.settled:
            self.use_data()

    def restore(self, file: Location, kill_at: int | None = None, *, roll_back: bool = False) -> Result:
        """Restore a snapshot or a backup. On a settled cluster, only a roll back since may keep that from working."""
        deployed, saved = self.sandbox.document(draft=False), self.model.saved[file.name]
        certain = deployed is None or (self.settled and bool(component(deployed, CLUSTER)))
        words = ["restore", str(file), "--yes", *(["--roll-back"] if roll_back else [])]
        known = {*self.model.saved}
        result = self.go_back(*words, kill_at=kill_at, replaced=saved.keys())
        self.model.unpacked(file.name, self.model.saved.keys() - known)
        if certain and kill_at is None and _NEWER not in result.stderr:
            assert result.code == 0, f"{file.name} does not restore:\n{result.output}"
        if result.code == 0:
            omitted = _OMITTED.findall(result.output)
            paths = {canary for canary in VOLUMES for name in omitted if name.endswith(f":{canary.host_path}")}
            self.model.restored(file.name, omitted=named_in(omitted) | paths)
            self.model.announced({*VOLUMES} - {*self.saveable()})
        elif result.code not in (REFUSED, NOT_FOUND):
            self.model.allow(saved)
            self.model.announced(named_in(_AWAITING.findall(result.output)))
        self.settled &= _LEFT not in result.output
        if result.code == 0 and certain and _LEFT not in result.output:
            self.use_data()
        return result

    def go_back(self, *words: str, kill_at: int | None = None, replaced: Collection[Canary] = ()) -> Result:
        """Run `restore` or `recover`. A volume that is not `replaced` may only be lost if the report names it."""
        result = self.perform_accepting(*words, kill_at=kill_at)
        if result.code != REFUSED:
            self.model.announced(canary for canary in {*VOLUMES} - {*replaced} if canary.name in result.output)
            self.model.announced(self._host_paths_in(result.output) - {*replaced})
        return result

    def lose(self, disk: Disk) -> None:
        """Lose a machine, and the canaries that are on its disk."""
        print(f"# {disk.machine} is lost")
        expected = self.model.expected
        self.model.struck |= {canary for canary in VOLUMES for value in expected[canary] if value and disk.holds(value)}
        self.settled = False
        self.sandbox.lose(disk.machine)

    def leave_to_a_server(self, disk: Disk, kill_at: int | None) -> None:
        """Lose a node. A repair deploys no draft and announces no loss.

        It replaces no node that had data in use, and none after a failed deployment.
        """
        documents = [self.sandbox.document(draft=draft) for draft in (False, True)]
        was_settled, struck = self.settled, {*self.model.struck}
        has_failed = self.sandbox.has_failed_deployment()
        self.lose(disk)
        result = self.run(server.REPAIR, disk.machine, kill_at=kill_at)
        assert [self.sandbox.document(draft=draft) for draft in (False, True)] == documents
        assert result.code != 0 or not (_REPORTED.search(result.output) or _EMPTIED.search(result.output))
        had_data = any(canary.is_used_in(documents[0] or {}) for canary in self.model.struck - struck)
        if has_failed or (was_settled and had_data):
            assert disk.machine not in {each.machine for each in self.sandbox.disks()}, result.output

    def destroyed(self) -> None:
        """The volumes are gone. The Secret is in the trash, unless etcd gave no last snapshot."""
        self.model.announced(VOLUMES)
        if not self.settled:
            self.model.allow(
                {SECRET: frozenset({EMPTY}).union(*(saved[SECRET] for saved in self.model.saved.values()))}
            )
        self.settled = False

    def use_data(self) -> None:
        """After a complete deployment the applications log in, find their data, and write new data."""
        running_databases(self.sandbox)
        document = self.sandbox.document(draft=False) or {}
        values = self.model.new_values(canary for canary in CANARIES if canary.is_used_in(document))
        for canary, value in exchange(self.sandbox, document, values).items():
            expected = self.model.expected[canary]
            assert expected.intersection(value.split(" ")), f"{canary.name} has {value!r}: {expected}"
        self.model.written(values)
        self.settled = True

    def check_data(self) -> None:
        """At any time a disk has each file, the API reads the Secret if it answers, and snapshots have their keys."""
        disks = self.sandbox.disks()
        for canary in set(VOLUMES) - self.model.struck:
            values = self.model.expected[canary]
            assert any(disk.holds(value) for disk in disks for value in values) or EMPTY in values, (
                f"{canary.name} is gone"
            )
        kubeconfig = commands.run(self.sandbox.home, ["kubeconfig", "lab/alpha"])
        if kubeconfig.code == 0 and (value := read_secret(kubeconfig.stdout)) is not None:
            assert value in self.model.expected[SECRET], f"the Secret has {value!r}: {self.model.expected[SECRET]}"
        for snapshot in self.sandbox.snapshots():
            assert not missing_keys(self.sandbox.home, snapshot), f"the home has lost a key of {snapshot.name}"


def _asked_for(result: Result) -> list[str]:
    """The losses that a refusal wants to have accepted."""
    return _ACCEPTANCE.findall(result.stderr) if result.code == REFUSED else []


def _accepting(names: Sequence[str]) -> list[str]:
    return [word for name in names for word in ("--accept-loss", name)]


def _last_line(result: Result) -> str:
    return result.stderr.strip().rpartition("\n")[2] if result.code else ""
