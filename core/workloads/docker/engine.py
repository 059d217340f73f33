"""Access to a host's Docker engine, through aiodocker and a socket that is forwarded over SSH."""

from __future__ import annotations

import asyncio
import re
import time
from collections.abc import AsyncGenerator, AsyncIterator, Awaitable, Iterable, Iterator, Mapping
from contextlib import asynccontextmanager, contextmanager
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any

from core.engine.metering import Meter
from core.machines.ssh.connection import Connection
from core.model.schema.container import MAX_GRACE_PERIOD
from core.model.schema.image_names import with_registry, with_tag
from core.support.deadlines import awaiting_turn, moved
from core.support.errors import Refusal, Transient, Trouble, Unreachable
from core.workloads.docker import labels
from core.workloads.docker.engine_socket import engine_socket
from core.workloads.docker.log_frames import HEADER, Frames, size_of
from core.workloads.docker.raw_requests import raw_response

if TYPE_CHECKING:
    from aiodocker import Docker
    from aiodocker.containers import DockerContainer
    from aiohttp import StreamReader

_NOT_FOUND, _CONFLICT = 404, 409
_AMBIGUOUS = "multiple ids found"
_NO_ANSWER = 900
"""aiodocker's status if the engine does not answer (`_do_query` in its docker.py)."""

_JUST_STARTED = re.compile(r"Up (Less than a second|1 second|2 seconds)\b")
"""The engine's status text of a container that has run for less than three seconds."""

_LISTED_FIELDS = ("Id", "Names", "Image", "State", "Status", "Labels", "Created", "Mounts", "NetworkSettings")

_STREAMED = 0
"""aiodocker's status of an error that follows a response with status 200 and some progress."""

_FINAL = (
    "no such host", "manifest unknown", "not found", "denied", "unauthorized", "toomanyrequests",
    "no matching manifest", "no space left on device",
)  # fmt: skip
"""Permanent errors of registries, resolvers and disks, reported with status 500 or during a pull: never retried."""


@dataclass(frozen=True, slots=True)
class Container:
    """A container as listed by the engine.

    `address` is its address on Gondolier's network, empty if it has none. `just_started` containers have run for
    less than three seconds. `volumes` are the names of its volumes,
    and `host_paths` the directories of the machine that it mounts, each with whether it may write there.
    """

    id: str
    name: str
    image: str
    state: str
    labels: Mapping[str, str]
    address: str
    health: str = ""
    created: float = 0.0
    just_started: bool = False
    volumes: frozenset[str] = frozenset()
    host_paths: tuple[tuple[str, bool], ...] = ()

    @property
    def job(self) -> str:
        """APPLICATION.JOB if it is the container of a run, else ""."""
        return self.labels.get(labels.JOB, "")

    @property
    def running(self) -> bool:
        return self.state == "running"

    @property
    def aside(self) -> str:
        """The ending of its name if it stands aside while its application's version is replaced, else ""."""
        return next((ending for ending in (labels.PREVIOUS, labels.CANDIDATE) if self.name.endswith(ending)), "")

    @property
    def age_seconds(self) -> int:
        """The seconds since its creation."""
        return max(0, int(time.time() - self.created))


@asynccontextmanager
async def open_engine(connection: Connection) -> AsyncIterator[Engine]:
    """The Docker engine of a connected machine.

    Raises:
        Unreachable: the machine or its engine does not answer. Refusal: the machine does not allow root access.
    """
    from aiodocker import Docker

    docker = Docker(url=f"unix://{await engine_socket(connection)}")
    try:
        yield Engine(docker, connection.name)
    finally:
        await docker.close()


class Engine:
    """A client of a Docker engine; `where` is its machine's name.

    Raises (every method):
        Unreachable: the engine does not answer. Trouble: it refuses, with its own message.
    """

    def __init__(self, docker: Docker, where: str) -> None:
        self.docker = docker
        self.where = where

    async def containers(self, owner: labels.Owner, *, aside: bool = False) -> list[Container]:
        """The containers with the host's labels, running or not; with `aside`, also those that stand aside."""
        own = (container for container in await self.containers_of(owner.environment) if owner.owns(container.labels))
        return [container for container in own if aside or not container.aside]

    async def containers_of(self, environment: str, *, runs: bool = False) -> list[Container]:
        """The containers of all hosts of an environment, with `runs` also those of jobs; the filter proves nothing."""
        with self.translated_errors("listing containers"):
            rows = await self.docker.containers.list(all=True, filters={"label": [labels.HOST]})
        containers = (container for container in map(_parse_container, rows) if runs or not container.job)
        return [container for container in containers if labels.belongs_to(environment, container.labels)]

    async def job_containers(self, owner: labels.Owner) -> list[Container]:
        """The containers of the runs of a host's jobs."""
        containers = await self.containers_of(owner.environment, runs=True)
        return [container for container in containers if container.job and owner.owns(container.labels)]

    async def all_running(self) -> list[Container]:
        """The running containers, including foreign ones."""
        with self.translated_errors("listing containers"):
            return [_parse_container(row) for row in await self.docker.containers.list()]

    async def running_containers(self, volume: str = "") -> dict[str, str]:
        """The names of all running containers, or of those with a volume, including foreign ones, by id."""
        running = await self.all_running()
        return {container.id: container.name for container in running if not volume or volume in container.volumes}

    async def find_container(self, name: str) -> Mapping[str, Any] | None:
        """The container with exactly this name, even a foreign one, or None.

        The engine also returns a container whose id starts with the name, and refuses if there are several
        (`GetContainer` in moby's daemon/container.go).
        """
        details = await self._inspect(self.docker.containers.container(name).show(), f"inspecting container {name}")
        return details if details and details["Name"] == f"/{name}" else None

    async def image(self, image: str) -> Mapping[str, Any] | None:
        """The image with this name or whole id, or None.

        The request includes the tag, because the engine would otherwise also accept the name as the start of an id
        (`getImage` in moby's daemon/images/image.go).
        """
        return await self._inspect(self.docker.images.inspect(with_tag(image)), f"inspecting image {image}")

    async def volume(self, name: str) -> Mapping[str, Any] | None:
        """The volume with this name, even a foreign one, or None."""
        from aiodocker.volumes import DockerVolume

        request = DockerVolume(self.docker, name).show()  # type: ignore[no-untyped-call]
        return await self._inspect(request, f"inspecting volume {name}")

    async def volume_names(self) -> list[str]:
        """The names of all volumes, including foreign and anonymous ones."""
        return sorted(volume["Name"] for volume in await self.volumes())

    async def volumes(self) -> list[Mapping[str, Any]]:
        """All volumes, even foreign ones."""
        volumes: Any = self.docker.volumes
        with self.translated_errors("listing volumes"):
            listing = await volumes.list()
        return list(listing.get("Volumes") or ())

    async def create_volume(self, name: str, owner: labels.Owner) -> None:
        """Create a volume with the host's labels."""
        volumes: Any = self.docker.volumes
        with self.translated_errors(f"creating volume {name}"):
            await volumes.create({"Name": name, "Labels": owner.labels})

    async def _inspect(self, request: Awaitable[Mapping[str, Any]], activity: str) -> Mapping[str, Any] | None:
        from aiodocker import DockerError

        with self.translated_errors(activity):
            try:
                return await request
            except DockerError as error:
                if error.status == _NOT_FOUND or _AMBIGUOUS in str(error.message).lower():
                    return None
                raise

    async def networks(self) -> dict[str, Mapping[str, Any]]:
        """All networks by name, including foreign ones."""
        with self.translated_errors("listing networks"):
            return {network["Name"]: network for network in await self.docker.networks.list()}

    async def containers_in(self, network: str) -> dict[str, str]:
        """The names of the running containers in a network, by id."""
        from aiodocker.networks import DockerNetwork

        request = DockerNetwork(self.docker, network).show()  # type: ignore[no-untyped-call]
        details = await self._inspect(request, "inspecting a network") or {}
        return {id: member.get("Name", id) for id, member in (details.get("Containers") or {}).items()}

    async def remove_network(self, network: str) -> None:
        """Remove a network by its id."""
        with self.translated_errors("removing a network"):
            await (await self.docker.networks.get(network)).delete()

    async def create_network(self, owner: labels.Owner, subnet: str, mtu: int) -> None:
        """Create Gondolier's network, with this MTU or, for 0, Docker's default."""
        body: dict[str, Any] = {
            "Name": labels.NETWORK,
            "Driver": "bridge",
            "IPAM": {"Config": [{"Subnet": subnet}]},
            "Labels": owner.labels,
            "Options": {"com.docker.network.driver.mtu": str(mtu)} if mtu else {},
        }
        with self.translated_errors(f"creating network {labels.NETWORK}"):
            await self.docker.networks.create(body)

    async def pull(self, image: str, auth: Mapping[str, str] | None) -> AsyncIterator[Mapping[str, Any]]:
        """Pull an image, and yield the engine's progress messages."""
        # aiodocker accepts credentials only if the image's name includes the registry.
        name = with_registry(image) if auth else image
        with self.translated_errors(f"pulling {image}"):
            async for progress in self.docker.images.pull(name, auth=dict(auth) if auth else None, stream=True):
                yield progress

    async def tag(self, image: str, name: str) -> None:
        """Give an image an additional name."""
        repository, _, tag = with_tag(name).rpartition(":")
        with self.translated_errors(f"naming {image}"):
            await self.docker.images.tag(image, repository, tag=tag)

    async def untag(self, name: str) -> None:
        """Remove one of an image's names."""
        with self.translated_errors(f"removing the name {name}"):
            await self.docker.images.delete(name)

    async def load(self, image: str, archive: Iterable[bytes]) -> None:
        """Load an image from the chunks of an archive as `docker save` writes it."""

        async def chunks() -> AsyncIterator[bytes]:
            for chunk in Meter(f"uploading {image}").counting(filter(None, archive)):
                yield chunk
                moved()

        images: Any = self.docker.images
        with self.translated_errors(f"loading {image}"):
            await images.import_image(chunks())

    async def create(self, name: str, body: Mapping[str, Any]) -> str:
        """Create a container and return its id."""
        with self.translated_errors(f"creating container {name}"):
            return (await self.docker.containers.create(dict(body), name=name)).id

    async def put_files(self, container: str, name: str, archive: bytes) -> None:
        """Extract a tar archive in a container's root directory."""
        with self.translated_errors(f"copying files into container {name}"):
            handle: Any = self.docker.containers.container(container)
            await handle.put_archive("/", archive)

    async def start(self, container: str, name: str) -> None:
        with self.translated_errors(f"starting container {name}"):
            await self.docker.containers.container(container).start()

    async def stop(self, container: str, name: str) -> None:
        with self.translated_errors(f"stopping container {name}"):
            await _with_grace(self.docker.containers.container(container).stop())

    async def rename(self, container: str, name: str, new_name: str) -> None:
        with self.translated_errors(f"renaming container {name}"):
            handle: Any = self.docker.containers.container(container)
            await handle.rename(new_name)

    async def restart(self, container: str, name: str) -> None:
        with self.translated_errors(f"restarting container {name}"):
            await _with_grace(self.docker.containers.container(container).restart())

    async def remove(self, container: str, name: str) -> None:
        """Stop and remove a container with its anonymous volumes; named ones are kept."""
        from aiodocker import DockerError

        with self.translated_errors(f"removing container {name}"):
            try:
                handle = self.docker.containers.container(container)
                await _with_grace(handle.stop())
                await handle.delete(force=True, v=True)
            except DockerError as error:
                if error.status != _NOT_FOUND:
                    raise

    async def last_lines(self, container: str, count: int) -> list[str]:
        """The last lines of a container's log, oldest first."""
        return [line.partition(" ")[2] async for line in self.lines(container, follow=False, tail=count)]

    async def lines(
        self, container: str, *, follow: bool, since: int | None = None, tail: int | None = None
    ) -> AsyncGenerator[str, None]:
        """A container's log; each line starts with its time (RFC 3339, in nanoseconds) and a space.

        The log starts at the second `since`, and with the last `tail` lines. With `follow`, it continues until the
        container ends.
        """
        options = {"stdout": 1, "stderr": 1, "timestamps": 1, "follow": int(follow)}
        options |= {key: value for key, value in (("since", since), ("tail", tail)) if value is not None}
        frames = Frames()
        with self.translated_errors("reading a container's log"):
            # aiodocker decodes each frame separately, and loses a character that is split between two frames.
            async with raw_response(self.docker, f"containers/{container}/logs", options) as answer:
                while header := await _read_up_to(answer.content, HEADER):
                    for line in frames.add(await _read_up_to(answer.content, size_of(header))):
                        yield line
        for line in frames.remaining():
            yield line

    async def stats(self, container: str, name: str) -> Mapping[str, Any]:
        """One sample of the engine's statistics about a container."""
        with self.translated_errors(f"reading statistics of container {name}"):
            handle: Any = self.docker.containers.container(container)
            samples: list[dict[str, Any]] = await handle.stats(stream=False)
        return samples[0] if samples else {}

    async def restarts(self, name: str) -> int:
        """How often the engine has restarted a container automatically."""
        return int((await self.find_container(name) or {}).get("RestartCount", 0))

    @contextmanager
    def translated_errors(self, activity: str) -> Iterator[None]:
        """Translate aiodocker's errors into Gondolier's."""
        from aiodocker import DockerError
        from aiohttp import ClientError

        try:
            yield
        except DockerError as error:
            if error.status == _NO_ANSWER:
                raise Unreachable(f"{activity}: the Docker engine does not answer", where=self.where) from error
            raise self._translate(activity, error.status, str(error.message)) from error
        except (ClientError, OSError) as error:
            raise Unreachable(f"{activity}: the Docker engine does not answer: {error}", where=self.where) from error

    def _translate(self, activity: str, status: int, message: str) -> Trouble:
        what = f"{activity}: {message}"
        if status == _CONFLICT:
            return Refusal(what, where=self.where, fix="choose another name or port")
        temporary = (status >= 500 or status == _STREAMED) and not any(word in message for word in _FINAL)
        return Transient(what, where=self.where) if temporary else Trouble(what, where=self.where)


async def _with_grace(stopping: Awaitable[None]) -> None:
    """Wait while a container has its own time to stop, which may be longer than the deadline of a step."""
    with awaiting_turn():
        async with asyncio.timeout(MAX_GRACE_PERIOD + 60):
            await stopping


async def _read_up_to(content: StreamReader, count: int) -> bytes:
    """Read this many bytes, or fewer at the end. Raises aiohttp.ClientError if the connection is lost."""
    try:
        return await content.readexactly(count)
    except asyncio.IncompleteReadError as error:
        return error.partial


def _parse_container(listing: DockerContainer) -> Container:
    row = {key: listing[key] for key in _LISTED_FIELDS if key in listing}
    network = row.get("NetworkSettings", {}).get("Networks", {}).get(labels.NETWORK) or {}
    mounts = row.get("Mounts") or ()
    configured = (network.get("IPAMConfig") or {}).get("IPv4Address", "")
    return Container(
        id=row["Id"],
        name=row["Names"][0].removeprefix("/") if row.get("Names") else "",
        image=(row.get("Labels") or {}).get(labels.IMAGE) or row["Image"],
        state=row["State"],
        labels=row.get("Labels") or {},
        address=configured or network.get("IPAddress", ""),
        created=float(row.get("Created", 0)),
        health=_health(row.get("Status", "")),
        just_started=_JUST_STARTED.match(row.get("Status", "")) is not None,
        volumes=frozenset(mount["Name"] for mount in mounts if mount.get("Type") == "volume"),
        host_paths=tuple((mount["Source"], mount["RW"]) for mount in mounts if mount.get("Type") == "bind"),
    )


def _health(status: str) -> str:
    """The health status in a text such as "Up 3 minutes (healthy)"; empty if the container has no health check."""
    _, bracket, rest = status.partition("(")
    word = rest.rstrip(")").removeprefix("health: ")
    return word if bracket and word in ("healthy", "unhealthy", "starting") else ""
