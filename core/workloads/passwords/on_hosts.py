"""A Docker host's containers, as the steps of passwords need them."""

from __future__ import annotations

import asyncio
import io
import posixpath
import re
import tarfile
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from functools import partial
from itertools import islice
from typing import Any

from core.engine.step import Loss, Report
from core.kube.streams.exec import ExecResult
from core.store.vault import MarkedSecret
from core.support.errors import Transient, Trouble, Unreachable
from core.workloads.docker import labels
from core.workloads.docker.configuration import archive, container_name
from core.workloads.docker.context import DockerHostContext
from core.workloads.docker.engine import Container, Engine
from core.workloads.docker.renames import own_containers
from core.workloads.docker.replacing import Containers
from core.workloads.passwords.declared import Declared, holding, holds
from core.workloads.passwords.dialects import NOT_STARTED, Shell
from core.workloads.passwords.runtime import InstalledDatabase
from core.workloads.variable_expansion import expand_variables
from core.workloads.variables import is_file

_ANONYMOUS = re.compile(r"[0-9a-f]{64}")
_STDOUT, _STDERR = 1, 2
_COMMAND_SECONDS, _READY_SECONDS = 60.0, 180.0
_LAST_DOCUMENTS = 5

Details = Mapping[str, Any]
"""What the engine says about a container."""


@dataclass(frozen=True, slots=True)
class OnHost:
    """Implements `Runtime`."""

    context: DockerHostContext

    @property
    def name(self) -> str:
        return self.context.host.name

    def exists(self) -> bool:
        return self.context.exists()

    def loss(self, data: str, aspect: str, text: str) -> Loss:
        return Loss("volume", f"{self.name}{':' if is_file(data) else '/'}{data}:{aspect}", text)

    async def installed(self) -> Sequence[InstalledDatabase]:
        async with self.context.engine() as engine:
            containers = await engine.containers(self.context.owner)
            return await asyncio.gather(*(self._installed(engine, container) for container in containers))

    async def _installed(self, engine: Engine, container: Container) -> InstalledDatabase:
        details = await engine.find_container(container.name) if container.volumes else None
        name, image = container.labels.get(labels.APPLICATION, ""), container.image
        is_stopped = container.state in ("created", "exited")
        claims = _written_volumes(details) if details else frozenset()
        return InstalledDatabase(
            (self.name, name), name, details["Config"]["Image"] if details else image, claims, is_stopped
        )

    async def secrets(self, installed: InstalledDatabase) -> Mapping[str, str]:
        async with self.context.engine() as engine:
            details = await engine.find_container(container_name(installed.name))
            return await _values(engine, details, ()) if details else {}

    async def claims(self) -> set[str]:
        async with self.context.engine() as engine:
            return set(await engine.volume_names())

    async def has_inherited(self, claim: str) -> bool:
        """A volume that the user has made, or another program, is the user's business."""
        async with self.context.engine() as engine:
            volume = await engine.volume(claim)
        return volume is not None and labels.HOST in (volume.get("Labels") or {})

    async def shell(self, declared: Declared) -> Shell | None:
        async with self.context.engine() as engine:
            # A renamed application's former container has the passwords of its data.
            container = self._own(await own_containers(self.context, engine), declared)
        return Shell(container.address, partial(self._run, container.id)) if container and container.running else None

    async def _run(self, container: str, command: Sequence[str], stdin: bytes) -> ExecResult:
        try:
            async with asyncio.timeout(_COMMAND_SECONDS), self.context.engine() as engine:
                with engine.translated_errors(f"running {command[0]} in a container"):
                    return await _execute(engine, container, command, stdin)
        except TimeoutError:
            raise Unreachable(f"{command[0]} did not end within {_COMMAND_SECONDS:.0f} s", where=self.name) from None
        except Transient:
            raise
        except Trouble as trouble:
            return ExecResult(NOT_STARTED, b"", trouble.what.encode())

    async def outdated(self, client: Declared, passwords: Sequence[str]) -> list[str]:
        secrets = _secrets(client)
        async with self.context.engine() as engine:
            container = self._own(await engine.containers(self.context.owner), client)
            if not (details := container and await engine.find_container(container.name)):
                return []
            live = await _values(engine, details, holding(secrets, passwords))
        held = ((name, each) for each in passwords for name in holding(secrets, [each]))
        return sorted({name for name, password in held if not holds(live.get(name, password), password)})

    async def renew(self, client: Declared, names: Sequence[str], report: Report) -> None:
        """Variables are fixed, so the container gets a twin; as in any replacement, it is kept until that runs."""
        name, secrets = container_name(client.application.name), {each: _secrets(client)[each] for each in names}
        containers = Containers(self.context, client.application, 0, _READY_SECONDS)
        async with self.context.engine() as engine:
            if (details := await engine.find_container(name)) is None:
                return
            files = await _files(engine, details["Id"], {*self._file_paths(client)}, secrets)
            await containers.stop(lambda text, level="info": None)
            twin = await engine.create(name, _twin(details, secrets))
            await engine.put_files(twin, name, files)
            await engine.put_files(twin, name, archive(client.application.model_copy(update={"files": {}}), {}))
            if details["State"]["Running"]:
                await engine.start(twin, name)
        problem = await containers.wait_for_previous() if details["State"]["Running"] else ""
        await containers.forget_previous()
        if problem:
            raise Trouble(f"application {name} has the new password, but {problem}", where=self.name)

    def _file_paths(self, client: Declared) -> Iterable[str]:
        """The files that the running version may have been given."""
        documents = islice(self.context.sources.previous_documents((client.application.name,)), _LAST_DOCUMENTS)
        earlier = (each for document in documents for host in document.hosts() for each in host.applications)
        own = (each for each in (client.application, *earlier) if each.name == client.application.name)
        return (path for application in own for path in application.files)

    def _own(self, containers: Iterable[Container], declared: Declared) -> Container | None:
        own = (each for each in containers if self.context.owns(each.labels, declared.application.name))
        return next((each for each in own if not each.aside), None)


def _written_volumes(details: Details) -> frozenset[str]:
    """The named volumes that a container may write to."""
    names = (mount.get("Name") for mount in details.get("Mounts") or () if mount.get("RW"))
    return frozenset(name for name in names if name and not _ANONYMOUS.fullmatch(name))


async def _values(engine: Engine, details: Details, names: Iterable[str]) -> dict[str, str]:
    """A container's variables, and those of its files that are among the `names`."""
    values = {name: value for name, _, value in (entry.partition("=") for entry in details["Config"].get("Env") or ())}
    for path in filter(is_file, names):
        if file := await _file(engine, details["Id"], path):
            values[path] = file[1].decode(errors="surrogateescape")
    return values


def _secrets(client: Declared) -> dict[str, MarkedSecret]:
    values = client.values()
    expanded = values | expand_variables(values)
    return {name: value for name, value in expanded.items() if isinstance(value, MarkedSecret)}


def _twin(details: Details, secrets: Mapping[str, MarkedSecret]) -> dict[str, Any]:
    """The request for a container like this one, with other values of some variables."""
    kept = [entry for entry in details["Config"]["Env"] if entry.partition("=")[0] not in secrets]
    variables = [*kept, *(f"{name}={value.text}" for name, value in secrets.items() if not is_file(name))]
    network = details["NetworkSettings"]["Networks"][labels.NETWORK]
    endpoint = {"IPAMConfig": network["IPAMConfig"], "Aliases": [details["Config"]["Labels"][labels.APPLICATION]]}
    placing = {"HostConfig": details["HostConfig"], "NetworkingConfig": {"EndpointsConfig": {labels.NETWORK: endpoint}}}
    return {**details["Config"], "Env": variables, **placing}


async def _files(engine: Engine, container: str, paths: Iterable[str], secrets: Mapping[str, MarkedSecret]) -> bytes:
    """An archive with those of the files that a container has, some of them with new content."""
    packed = io.BytesIO()
    with tarfile.open(fileobj=packed, mode="w") as tar:
        for path in sorted(paths):
            if file := await _file(engine, container, path):
                entry, content = file[0], secrets[path].data if path in secrets else file[1]
                entry.name, entry.size = path.lstrip("/"), len(content)
                tar.addfile(entry, io.BytesIO(content))
    return packed.getvalue()


async def _file(engine: Engine, container: str, path: str) -> tuple[tarfile.TarInfo, bytes] | None:
    from aiodocker import DockerError

    with engine.translated_errors(f"reading {path} in a container"):
        try:
            handle: Any = engine.docker.containers.container(container)
            tar: tarfile.TarFile = await handle.get_archive(path)
        except DockerError as error:
            if error.status == 404:
                return None
            raise
    entry = tar.getmember(posixpath.basename(path))
    content = tar.extractfile(entry) if entry.isfile() else None
    return (entry, content.read()) if content else None


async def _execute(engine: Engine, container: str, command: Sequence[str], stdin: bytes) -> ExecResult:
    """The input stays open, so the command must not wait for its end."""
    execution = await engine.docker.containers.container(container).exec(list(command), stdin=bool(stdin))
    output = {_STDOUT: b"", _STDERR: b""}
    async with execution.start() as stream:
        if stdin:
            await stream.write_in(stdin)
        while message := await stream.read_out():
            output[message.stream] += message.data
    while (state := await execution.inspect())["Running"]:
        await asyncio.sleep(0.02)
    return ExecResult(state["ExitCode"], output[_STDOUT], output[_STDERR])
