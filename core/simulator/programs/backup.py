"""The service that writes scheduled backups. Its loop is Gondolier's real one, and so is its bucket.

The restic of this computer writes the parts, from a temporary copy of the simulated files. Nothing has to be frozen,
because the copy is made at one moment.
"""

from __future__ import annotations

import asyncio
import base64
import json
import shutil
import tempfile
import threading
from collections import defaultdict
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack, contextmanager
from dataclasses import replace
from http.client import HTTPSConnection
from pathlib import Path
from types import SimpleNamespace
from typing import Any
from urllib.parse import urlsplit

import yaml

from core.agent.backups.node import ETCDCTL, ROOTS, Node
from core.agent.backups.parts import Counts, Part, SavedEtcd, SavedVolume
from core.agent.backups.rehearsal import rehearse_newest
from core.agent.backups.repository import Writer
from core.agent.backups.restic import NO_REPOSITORY, Restic, ResticError
from core.agent.backups.service import BackupService, Outcome, Postponed
from core.agent.backups.settings import FOLDER, SETTINGS, BackupSettings, decode_settings
from core.agent.backups.sources import Source, Volumes, docker_volumes, host_paths
from core.agent.common.kubernetes import Api
from core.agent.rehearsals.jobs import Question, Survey
from core.simulator import rehearsals
from core.simulator.addresses import host_of, socket_url
from core.simulator.filesystem import Entry
from core.simulator.gateway.watching import client_context
from core.simulator.listings import beside, listed_entry
from core.simulator.machine.program import Context, program
from core.simulator.programs.agent_services import AgentService, ThreadMachine, Work
from core.support.scratch import scratch_directory

_TICK = 0.25

_turns: defaultdict[str, threading.Lock] = defaultdict(threading.Lock)
"""By repository. To restic, all simulated machines are one host, so it could not tell their locks apart."""

Tree = list[tuple[str, Entry]]


@program("agent-backups", "core.cluster.agent.gondolier_backup.main")
class Backups(AgentService):
    """Runs the service in a thread, because restic and its requests block."""

    def _work(self) -> Work:
        if self._context.argv[-1] != "clean-up":
            self._context.require_files(SETTINGS)
            settings = decode_settings(self._files.text(SETTINGS))
            yield _run(settings, _Saver(self._context, settings))


async def _run(settings: BackupSettings, saver: _Saver) -> None:
    try:
        service = await asyncio.to_thread(BackupService, settings, saver)
        while True:
            await asyncio.to_thread(service.tick)
            await asyncio.sleep(_TICK)
    finally:
        saver.is_stopped = True


class _Saver(ThreadMachine):
    """Implements `SavingMachine`."""

    def __init__(self, context: Context, settings: BackupSettings) -> None:
        super().__init__(context)
        self._settings = settings

    def remove(self, path: str) -> None:
        self._call(lambda: self._files.remove(path))

    def publish(self, status: str) -> None:
        if self._settings.role != "docker-host":
            self._node(Path()).publish(status)

    def prepare(self) -> None:
        with self._writer() as writer:
            self._prepare(writer.restic)

    def snapshots(self) -> Any:
        with self._writer() as writer:
            return writer.restic.snapshots()

    def forget(self, snapshots: Sequence[str], *, prune: bool) -> None:
        with self._writer() as writer:
            self._prepare(writer.restic)
            writer.forget(snapshots, prune=prune)

    def rehearse(self) -> Any:
        def survey(question: Question) -> Survey:
            return self._call(lambda: rehearsals.survey(self._machine, question))

        def run(job: Any, open_archive: Any) -> Any:
            with ExitStack() as stack:
                archives = [stack.enter_context(open_archive(data)).read() for data in job.volumes]
            return self._call(lambda: rehearsals.results(self._machine, job, archives))

        stage: Any = SimpleNamespace(has_directory=self._files.is_directory, survey=survey, run=run, log=self.log)
        with self._writer() as writer:
            return rehearse_newest(self._settings, writer.restic, stage)

    def save(self, time: int, is_disturbed: Callable[[], bool]) -> Any:
        with self._writer() as writer, scratch_directory(Path(tempfile.gettempdir())) as work:
            present = self._volumes(work / "claims.json")
            outcome, part = Outcome(omitted=dict(present.omitted)), self._new_part(time, present)
            (copy := work / "part").mkdir()
            (copy / "part").touch()
            etcd = self._etcd(copy / "etcd.db", outcome)
            trees = self._call(lambda: {source: self._tree(source, outcome) for source in present.sources})
            if is_disturbed():
                raise Postponed
            volumes = [self._copy(*pair, copy / str(at)) for at, pair in enumerate(trees.items()) if pair[1]]
            others = sorted({*part.others} - {volume.key for volume in volumes})
            self._upload(writer, replace(part, volumes=tuple(volumes), etcd=etcd, others=tuple(others)), copy)
        outcome.volumes = [volume.name for volume in volumes]
        return outcome

    def _new_part(self, time: int, present: Volumes) -> Any:
        settings, keys = self._settings, (*present.declared, *(source.key for source in present.sources))
        part = Part("", settings.identity, settings.component, settings.machine, time, self.now())
        origin = self._machine.record.machine_id
        return replace(part, others=keys, origin=origin, machines=settings.machines, foreign=(*present.omitted,))

    def _volumes(self, memory: Path) -> Any:
        settings = self._settings
        if settings.role == "docker-host":
            present = docker_volumes(settings, str(self._machine.ports.sockets.get("/run/docker.sock")))
        else:
            present = self._node(memory).claims()
            present.sources = [replace(source, stamp=self._stamp(source.directory)) for source in present.sources]
        present.sources += host_paths(settings)
        return present

    def _node(self, memory: Path) -> Any:
        def directories() -> list[Path]:
            paths = (Path(root, name) for root in ROOTS for name in self._files.listing(root))
            return [path for path in paths if not path.name.startswith(".") and ".before-" not in path.name]

        node: Any = Node(self._settings.machine, memory, self._api)
        node.directories = lambda: self._call(directories)
        return node

    def _stamp(self, directory: str) -> int:
        moment = self._files.text(beside(directory, "stamp")).partition(" ")[0].strip()
        return int(moment) if moment.isdecimal() else 0

    def _api(self, kubeconfig: str) -> Any:
        """The first API server that runs, with the login of a daemon of this machine."""
        machines = (self._machine, *self._context.world.machines.values())
        own = (each for each in machines if each.key[0] == self._machine.key[0])
        servers = (each for each in own if each.component == self._machine.component and each.powered)
        server = next((each for each in servers if each.units.is_active("kube-apiserver")), None)
        if server is None or not (config := yaml.safe_load(self._files.text(kubeconfig))):
            raise ConnectionRefusedError("the API does not answer")
        fields = config["clusters"][0]["cluster"] | config["users"][0]["user"]
        names = ("certificate-authority-data", "client-certificate-data", "client-key-data")
        tls = client_context(*(base64.b64decode(fields[name]) for name in names))
        # From the machine's own address, so that the connection does not count as use of the world.
        place, source = urlsplit(socket_url(f"https://{server.address}:6443")).netloc, host_of(self._machine.address)
        return Api(lambda: HTTPSConnection(place, timeout=10, source_address=(source, 0), context=tls))

    def _etcd(self, file: Path, outcome: Outcome) -> Any:
        if self._settings.role != "control-plane":
            return None
        path = f"{FOLDER}/etcd.db"
        try:
            self._execute(*ETCDCTL.split(), "snapshot", "save", path)
            status = json.loads(self._execute("/usr/local/bin/etcdutl", "snapshot", "status", path, "-w", "json"))
            size = file.write_bytes(self._files.read(path) or b"")
        except OSError as error:
            outcome.failures.append(f"etcd: {error}")
            return None
        finally:
            self.remove(path)
        return self._node(Path()).with_claims(SavedEtcd(str(file), status["revision"], size))

    def _tree(self, source: Source, outcome: Outcome) -> Tree:
        """A volume's entries by their paths below it; none if it is missing, or waits for its data."""
        directory = source.directory
        names = self._files.listing(directory)
        if names == [".gondolier.incoming"] or (not names and self._files.exists(beside(directory, "incoming"))):
            outcome.omitted[source.name] = reason = "its restore or move is not finished"
            outcome.failures.append(f"{source.key}: {reason}")
            return []
        return [(path.removeprefix(directory).lstrip("/"), entry) for path, entry in self._files.tree(directory)]

    def _copy(self, source: Source, tree: Tree, folder: Path) -> Any:
        """Write a volume's files and its listing to a folder, and return its entry in a part."""
        data, listing = folder / "data", folder / "listing"
        for path, entry in tree:
            if entry.kind == "d":
                (data / path).mkdir(parents=True)
            elif entry.kind == "f":
                (data / path).write_bytes(_content(path, entry))
        entries = [listed_entry(path, entry) for path, entry in tree]
        listing.write_bytes(b"".join(entry.encode() for entry in entries))
        names = source.kind, source.name, source.directory, source.persistent_volume
        size = sum(entry.size for entry in entries)
        return SavedVolume(*names, str(data), size, str(listing), source.stamp)

    def _upload(self, writer: Writer, part: Part, copy: Path) -> None:
        sizes = [path.stat().st_size for path in copy.rglob("*") if path.is_file()]
        counts = Counts(len(sizes), sum(sizes))
        self._require_running()
        if not counts.match(writer.write(part, counts, ["--force", str(copy)])):
            raise OSError("restic has not saved the files that were listed")

    @contextmanager
    def _writer(self) -> Iterator[Any]:
        if (installed := shutil.which("restic")) is None:
            raise OSError("simulated machines write backups with the restic of this computer, and it has none")
        restic = Restic(self._settings.repository, installed)
        writer: Any = Writer(self._settings, restic)
        writer.prepare = lambda: self._prepare(restic)
        with _turns[self._settings.repository.url]:
            self._require_running()
            yield writer

    def _prepare(self, restic: Restic) -> None:
        """It is this machine's turn, so every lock is stale; restic's own check would signal the process of each."""
        try:
            restic.run("unlock", "--remove-all")
        except ResticError as error:
            if error.code != NO_REPOSITORY:
                raise
            restic.run("init")

    def _execute(self, *command: str) -> str:
        status, output = self._on_loop(lambda: self._machine.execute(command, {}))
        if status:
            raise OSError(output.strip().rpartition("\n")[2].removeprefix("Error: "))
        return output


def _content(path: str, entry: Entry) -> bytes:
    if entry.content is None:
        raise OSError(f"{path}: the simulator keeps no content of this size")
    return entry.content
