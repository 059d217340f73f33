"""A Docker engine: its containers, images, networks and volumes, and the operations on them."""

from __future__ import annotations

import re
from typing import TYPE_CHECKING

from core.simulator.docker.errors import EngineError, name_taken, no_such
from core.simulator.docker.events import Events
from core.simulator.docker.images import Images
from core.simulator.docker.lifecycle import Lifecycle
from core.simulator.docker.limits import check_limits
from core.simulator.docker.networks import Networks
from core.simulator.docker.published_ports import listener_of
from core.simulator.docker.records import Body, DockerContainer, DockerResources, DockerVolume, NetworkEndpoint, new_id
from core.simulator.docker.store import Store, volume_directory
from core.simulator.filesystem import canonical
from core.simulator.kubernetes.kubelet.mounts import Mount
from core.simulator.machine.tags import Tags
from core.simulator.ports import Handler

if TYPE_CHECKING:
    from core.simulator.machine.machine import Machine

_NAME = re.compile(r"[a-zA-Z0-9][a-zA-Z0-9_.-]+")


class Engine:
    """The engine of a host. It exists while the machine is on, even if the daemon is not running."""

    def __init__(self, machine: Machine) -> None:
        self.machine = machine
        self._store = Store(machine.files)
        self.layer = self._store.layer
        self.events = Events(machine.clock)
        self.containers = {container.id: container for container in self._store.containers()}
        resources = self._store.resources()
        self.images = Images(resources.images, self._save_resources, Tags(machine).published)
        self.networks = Networks(resources.networks, machine.clock(), self._save_resources)
        self.volumes = {volume.name: volume for volume in resources.volumes}
        self.lifecycle = Lifecycle(machine, self.events, self._store.save)

    # ── The daemon's lifecycle ────────────────────────────────────────────────────────────────────────────────────

    async def start_daemon(self, bridge: str = "") -> None:
        """Start the daemon: take over running containers, and start others according to their restart policy.

        The default bridge gets the subnet from the settings, unless a container is running (`initNetworkController` in
        moby's daemon/daemon_unix.go).
        """
        if not any(
            container.running and container.boot == self.machine.boot_id for container in self.containers.values()
        ):
            self.networks.set_bridge_subnet(bridge)
        for container in self._oldest_first():
            if container.running and container.boot == self.machine.boot_id:
                if not self.lifecycle.published.of(container):
                    await self.lifecycle.adopt(container)
                continue
            interrupted = container.running or container.state == "restarting"
            if interrupted:
                container.last.finished, container.last.code = self.machine.clock(), 255
                container.state = "exited"
                self._store.save(container)
            if self.lifecycle.should_restart(container, boot=True) and container.runs:
                await self._start_quietly(container)

    async def stop_daemon(self) -> None:
        """Stop the daemon and its containers."""
        for container in self._oldest_first():
            await self.lifecycle.stop(container, by_user=False)

    async def _start_quietly(self, container: DockerContainer) -> None:
        try:
            await self.start(container)
        except EngineError:
            return  # the error is in the container's record

    # ── Containers ────────────────────────────────────────────────────────────────────────────────────────────────

    def find(self, name: str) -> DockerContainer:
        """Find a container by name, id or the start of its id, as `GetContainer` does in moby's daemon/container.go.

        Raises:
            EngineError: no id, or more than one, starts like this.
        """
        bare = name.removeprefix("/")
        for container in self.containers.values():
            if bare in (container.name, container.id):
                return container
        candidates = [container for container in self.containers.values() if bare and container.id.startswith(bare)]
        if len(candidates) > 1:
            raise EngineError(400, f"multiple IDs found with provided prefix: {name}")
        if not candidates:
            raise no_such("container", name)
        return candidates[0]

    def create(self, name: str, body: Body) -> DockerContainer:
        """Create a container without starting it.

        Raises:
            EngineError: the image or a network is missing, the name is invalid or taken, or a limit is invalid.
        """
        image = self.images.find(str(body.get("Image") or ""))
        self._check_name(name)
        check_limits(body.get("HostConfig") or {}, self.machine.record.spec.processors)
        container = DockerContainer(new_id(), name, self.machine.clock(), body, image.id)
        container.name = name or f"simulated_{container.id[:8]}"
        container.endpoints = _endpoints(container)
        for network in container.endpoints:
            self.networks.find(network)
        self._create_volumes(container)
        self.containers[container.id] = container
        self._store.save(container)
        self.events.publish_container("create", container)
        return container

    async def start(self, container: DockerContainer) -> bool:
        """Start a container; returns False if it was already running."""
        if container.running:
            return False
        self.networks.assign_addresses(container, self.containers.values())
        await self.lifecycle.start(container)
        return True

    async def stop(self, container: DockerContainer, signal: str = "TERM") -> bool:
        """Stop a container; returns False if it was not running."""
        if not container.running and container.state != "restarting":
            return False
        await self.lifecycle.stop(container, signal=signal.removeprefix("SIG"))
        self.events.publish_container("stop", container)
        return True

    async def restart(self, container: DockerContainer) -> None:
        """Restart a container."""
        await self.stop(container)
        await self.start(container)
        self.events.publish_container("restart", container)

    async def kill(self, container: DockerContainer, signal: str) -> None:
        """Send a signal to a container's process. Raises `EngineError` if it is not running."""
        if not container.running:
            raise EngineError(409, f"cannot kill container: {container.name}: container {container.id} is not running")
        await self.lifecycle.signal(container, signal)

    def pause(self, container: DockerContainer, *, paused: bool) -> None:
        """Pause or resume a container."""
        required_state = "running" if paused else "paused"
        if container.state != required_state:
            raise EngineError(409, f"Container {container.name} is not {required_state}")
        container.state = "paused" if paused else "running"
        self._store.save(container)
        self.events.publish_container("pause" if paused else "unpause", container)

    async def remove(self, container: DockerContainer, *, force: bool, volumes: bool) -> None:
        """Remove a container. Raises `EngineError` if it is running, unless `force` is set."""
        if container.running and not force:
            text = "container is running: stop the container before removing or force remove"
            raise EngineError(409, f'cannot remove container "/{container.name}": {text}')
        await self.lifecycle.stop(container, signal="KILL")
        self.lifecycle.forget(container)
        del self.containers[container.id]
        self._store.forget(container)
        for name in container.volumes.values() if volumes else ():
            self.remove_volume(name, force=True)
        self.events.publish_container("destroy", container)

    def rename(self, container: DockerContainer, name: str) -> None:
        """Rename a container. Raises `EngineError` if the name is invalid or taken."""
        self._check_name(name)
        container.name = name
        self._store.save(container)
        self.events.publish_container("rename", container)

    def update(self, container: DockerContainer, changes: Body) -> None:
        """Change a container's limits and restart policy."""
        container.body["HostConfig"] = container.host | {key: value for key, value in changes.items() if value}
        self._store.save(container)
        self.events.publish_container("update", container)

    def connect(self, container: DockerContainer, network: str, endpoint: NetworkEndpoint | None) -> None:
        """Connect a container to a network, or disconnect it if `endpoint` is None."""
        name = self.networks.find(network).name
        if endpoint is None:
            if name not in container.endpoints:
                raise EngineError(403, f"container {container.id} is not connected to network {name}")
            del container.endpoints[name]
        else:
            container.endpoints[name] = endpoint
            self.networks.assign_addresses(container, self.containers.values())
        self._store.save(container)

    def listener_at(self, address: str, port: int) -> Handler | None:
        """The handler of a port of the running container with this address, None if there is none."""
        for container in self.containers.values():
            if container.running and any(endpoint.address == address for endpoint in container.endpoints.values()):
                return listener_of(container, port)
        return None

    # ── Volumes ───────────────────────────────────────────────────────────────────────────────────────────────────

    def volume(self, name: str) -> DockerVolume:
        """Find a volume. Raises `EngineError` 404."""
        if name not in self.volumes:
            raise no_such("volume", name)
        return self.volumes[name]

    def create_volume(self, name: str, labels: dict[str, str]) -> DockerVolume:
        """Create a volume, unless it exists. Raises `EngineError` if the name is invalid."""
        name = name or new_id()
        if not _NAME.fullmatch(name):
            # `validateName` in moby's volume/local/local.go.
            raise EngineError(400, f'"{name}" includes invalid characters for a local volume name')
        if name not in self.volumes:
            self.volumes[name] = DockerVolume(name, self.machine.clock(), labels)
            self._store.create_volume(name)
            self._save_resources()
        return self.volumes[name]

    def remove_volume(self, name: str, *, force: bool = False) -> None:
        """Remove a volume. Raises `EngineError` if it does not exist or a container uses it."""
        if force and name not in self.volumes:
            return
        self.volume(name)
        users = [container.id for container in self.containers.values() if name in volumes_of(container).values()]
        if users:
            raise EngineError(409, f"remove {name}: volume is in use - [{', '.join(users)}]")
        del self.volumes[name]
        self._store.remove_volume(name)
        self._save_resources()

    # ── Helpers ───────────────────────────────────────────────────────────────────────────────────────────────────

    def _check_name(self, name: str) -> None:
        if name and not _NAME.fullmatch(name):
            text = "only [a-zA-Z0-9][a-zA-Z0-9_.-] are allowed"
            raise EngineError(400, f"Invalid container name ({name}), {text}")
        namesake = next((container for container in self.containers.values() if container.name == name), None)
        if namesake is not None:
            raise name_taken(name, namesake.id)

    def _create_volumes(self, container: DockerContainer) -> None:
        for mount in container.host.get("Mounts") or ():
            if mount.get("Type") == "volume":
                volume = self.create_volume(str(mount.get("Source") or ""), {})
                if not mount.get("Source"):
                    container.volumes[str(mount["Target"])] = volume.name
        for source, _, _ in (bind.partition(":") for bind in container.host.get("Binds") or ()):
            if not source.startswith("/"):
                self.create_volume(source, {})
            elif not self.machine.files.exists(source):
                self.machine.files.mkdir(source)
        mounted = {canonical(mount.target) for mount in mounts_of(container)}
        for path in set(map(canonical, self.images.all[container.image].settings.get("Volumes") or ())) - mounted:
            container.volumes[path] = self.create_volume("", {}).name

    def _oldest_first(self) -> list[DockerContainer]:
        return sorted(self.containers.values(), key=lambda container: container.created)

    def _save_resources(self) -> None:
        networks = list(self.networks.all.values())
        self._store.save_resources(
            DockerResources(list(self.images.all.values()), networks, list(self.volumes.values()))
        )


def volumes_of(container: DockerContainer) -> dict[str, str]:
    """The volumes of a container by their mount path."""
    named = {
        str(mount["Target"]): str(mount["Source"])
        for mount in container.host.get("Mounts") or ()
        if mount.get("Type") == "volume" and mount.get("Source")
    }
    for bind in container.host.get("Binds") or ():
        source, _, target = bind.partition(":")
        if not source.startswith("/"):
            named[target.partition(":")[0]] = source
    return named | container.volumes


def mounts_of(container: DockerContainer) -> list[Mount]:
    """The directories behind a container's volumes and binds."""
    read_only = {mount["Target"] for mount in container.host.get("Mounts") or () if mount.get("ReadOnly")}
    volumes = volumes_of(container).items()
    binds = (f"{bind}:".split(":") for bind in container.host.get("Binds") or () if bind.startswith("/"))
    return [
        *(Mount(target, volume_directory(name), target in read_only) for target, name in volumes),
        *(Mount(target, source, mode == "ro") for source, target, mode, *_ in binds),
    ]


def _endpoints(container: DockerContainer) -> dict[str, NetworkEndpoint]:
    mode = container.mode
    endpoints = (container.body.get("NetworkingConfig") or {}).get("EndpointsConfig") or {}
    if mode in ("host", "none") or mode.startswith("container:"):
        return {mode: NetworkEndpoint()} if mode in ("host", "none") else {}
    return {name: endpoint_of(endpoints.get(name) or {}) for name in endpoints or [mode]}


def endpoint_of(settings: Body) -> NetworkEndpoint:
    """A container's endpoint in a network, from the endpoint settings of the API."""
    requested_address = (settings.get("IPAMConfig") or {}).get("IPv4Address") or ""
    return NetworkEndpoint(requested_address=str(requested_address), aliases=list(settings.get("Aliases") or []))
