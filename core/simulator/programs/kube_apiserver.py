"""kube-apiserver: serves the Kubernetes objects in its etcd, with the certificates on its machine."""

from __future__ import annotations

import asyncio
import contextlib
import ipaddress
import re
import ssl
from collections.abc import AsyncIterator

from core.simulator.addresses import API_PORT, host_of, port_of
from core.simulator.etcd.cluster import EtcdCluster
from core.simulator.etcd.keys import Range
from core.simulator.kubernetes.encryption import configured_keys
from core.simulator.kubernetes.errors import ApiError
from core.simulator.kubernetes.hooks import Hooks, LogOptions, Streams
from core.simulator.kubernetes.server import ApiServer
from core.simulator.kubernetes.settings import ServerSettings
from core.simulator.kubernetes.unstructured import Object
from core.simulator.machine.program import Context, ProgramFailed, program
from core.simulator.network.store import Access, NetworkStore, StoreErrors
from core.simulator.ports import Reader, Writer

_ETCD_TIMEOUT = 4.0
_CHECK_INTERVAL = 0.1
"""Seconds that a start waits for etcd, and seconds between two checks of etcd or of a fault."""

_FILES = (
    "client-ca-file",
    "tls-cert-file",
    "tls-private-key-file",
    "etcd-cafile",
    "etcd-certfile",
    "etcd-keyfile",
    "encryption-provider-config",
    "kubelet-client-certificate",
    "kubelet-client-key",
    "requestheader-client-ca-file",
    "service-account-key-file",
    "service-account-signing-key-file",
    "authentication-config",
    "audit-policy-file",
    "admission-control-config-file",
)
"""Options that name files which it needs to start."""

_KEYS = Range("/registry/health")
_VERSION = re.compile(rb"kube-apiserver (\d+\.\d+\.\d+) ")
_CHUNK = 64 * 1024


def kubelets_key(etcd_cluster: EtcdCluster) -> str:
    """The key in a world's `shared` for the `Hooks` of a cluster's kubelets."""
    return f"kubelets:{etcd_cluster.id:x}"


@program("kube-apiserver")
class KubeApiServer:
    """Ready when etcd has a quorum and accepts its certificate. Without a quorum, it responds with errors."""

    def __init__(self, context: Context) -> None:
        self._context = context
        self._server: ApiServer | None = None
        self._settings: ServerSettings | None = None
        self._etcd_cluster: EtcdCluster | None = None
        self._fault_watcher: asyncio.Task[None] | None = None
        self._open = False

    async def start(self) -> None:
        """Wait for etcd, then listen."""
        context = self._context
        context.require_files(*(path for name in _FILES if (path := context.option(name))))
        self._settings = self._read_settings()
        self._etcd_cluster = await self._wait_for_etcd()
        self._etcd_cluster.objects.tolerated_seconds = {
            f"node.kubernetes.io/{state}": int(context.option(f"default-{state}-toleration-seconds", "300"))
            for state in ("not-ready", "unreachable")
        }
        self._server = ApiServer(self._etcd_cluster.objects, self._settings, _Kubelets(context, self._etcd_cluster))
        if not self._is_api_away():
            await self._listen()
        self._fault_watcher = context.machine.spawn(self._watch_faults(), "kube-apiserver")
        context.machine.ports.listen(self._settings.port, self._relay)
        context.log(f"Serving securely on [::]:{self._settings.port}")

    async def stop(self) -> None:
        """Stop listening."""
        if self._fault_watcher is not None:
            self._fault_watcher.cancel()
        if self._settings is not None:
            self._context.machine.ports.close(self._settings.port)
        if self._server is not None and self._open:
            self._open = False
            await self._server.stop()

    @property
    def serving(self) -> EtcdCluster | None:
        """The etcd cluster whose objects it serves, None while it cannot respond."""
        return self._etcd_cluster if self._open and self._outage() is None else None

    @property
    def settings(self) -> ServerSettings | None:
        """The settings that it was started with, None before the start."""
        return self._settings

    # ── Setting up ────────────────────────────────────────────────────────────────────────────────────────────────

    def _read_settings(self) -> ServerSettings:
        context = self._context
        machine, option = context.machine, context.option
        bound = option("bind-address", "0.0.0.0")
        cidr = option("service-cluster-ip-range", "10.0.0.0/24")
        address = machine.address if bound in ("0.0.0.0", "::") else bound
        port = int(option("secure-port", str(API_PORT)))
        try:
            ipaddress.ip_network(cidr)
        except ValueError as error:
            raise ProgramFailed(f"--service-cluster-ip-range is not valid: {error}") from None
        return ServerSettings(
            address=address,
            port=port,
            shared=None if host_of(address) == address else (host_of(address), port_of(address, API_PORT)),
            certificate=self._file("tls-cert-file"),
            key=self._file("tls-private-key-file"),
            client_ca=self._file("client-ca-file"),
            service_cidr=cidr,
            version=self._version(),
            advertised=option("advertise-address", machine.address),
            signing_key=self._file("service-account-signing-key-file"),
            issuer=option("service-account-issuer", "https://kubernetes.default.svc"),
            outage=self._outage,
            track_request=self._count_use,
            keys=configured_keys(self._file("encryption-provider-config")),
        )

    def _file(self, name: str) -> bytes:
        return self._context.machine.files.read(self._context.option(name)) or b""

    def _version(self) -> str:
        """The version in the program's file on the machine."""
        content = self._context.machine.files.read(self._context.argv[0]) or b""
        version = _VERSION.search(content)
        return version[1].decode() if version else ServerSettings.version

    async def _wait_for_etcd(self) -> EtcdCluster:
        """Wait for the etcd cluster with the objects. Raises `ProgramFailed` if it does not respond in time."""
        clock = asyncio.get_running_loop().time
        end = clock() + _ETCD_TIMEOUT * self._context.world.pace
        reason = ""
        while True:
            try:
                return self._connect_to_etcd()
            except StoreErrors as error:
                if str(error) != reason:
                    self._context.log(f"etcd is not reached yet: {error}")
                reason = str(error)
            if clock() > end:
                raise ProgramFailed(f"unable to create storage backend: {reason}")
            await asyncio.sleep(_CHECK_INTERVAL)

    def _connect_to_etcd(self) -> EtcdCluster:
        option = self._context.option
        access = Access(option("etcd-servers"), option("etcd-cafile"), option("etcd-certfile"), option("etcd-keyfile"))
        client = NetworkStore.open(self._context.world, self._context.machine, access).client
        return client.authorize(_KEYS, write=True)[0]

    async def _listen(self) -> None:
        assert self._server is not None and self._settings is not None
        try:
            await self._server.start()
        except ssl.SSLError as error:
            raise ProgramFailed(f"failed to load the serving certificate: {error}") from error
        except OSError as error:
            raise ProgramFailed(f"failed to listen on port {self._settings.port}: {error.strerror}") from error
        self._open = True

    # ── While it runs ─────────────────────────────────────────────────────────────────────────────────────────────

    def _outage(self) -> ApiError | None:
        """The error for all requests while etcd is not available, None otherwise."""
        try:
            etcd_cluster = self._connect_to_etcd()
        except StoreErrors as error:
            return ApiError(500, "InternalError", f"etcdserver: request timed out ({error})")
        if etcd_cluster is not self._etcd_cluster:
            return ApiError(500, "InternalError", "etcdserver: it is another cluster than before")
        return None

    def _count_use(self, address: str) -> contextlib.AbstractContextManager[None]:
        """Count a connection as use of the world, unless it comes from a machine such as a gateway."""
        world = self._context.world
        return contextlib.nullcontext() if world.owns_address(address) else world.usage.connection()

    def _is_api_away(self) -> bool:
        return self._context.world.faults.active("api-away", self._context.machine) is not None

    async def _watch_faults(self) -> None:
        """Stop listening while the fault api-away is active; the process keeps running."""
        assert self._server is not None
        while True:
            if self._is_api_away() and self._open:
                self._open = False
                await self._server.stop()
            elif not self._is_api_away() and not self._open:
                try:
                    await self._listen()
                except ProgramFailed as error:
                    self._context.exited(1, error.text)
                    return
            await asyncio.sleep(_CHECK_INTERVAL)

    async def _relay(self, reader: Reader, writer: Writer) -> None:
        """Forward a connection from or through the machine to the server's real socket."""
        assert self._settings is not None
        try:
            upstream_reader, upstream_writer = await asyncio.open_connection(*self._settings.socket)
        except OSError:
            return
        async with asyncio.TaskGroup() as tasks:
            tasks.create_task(_copy(reader, upstream_writer))
            tasks.create_task(_copy(upstream_reader, writer))


async def _copy(reader: Reader, writer: Writer) -> None:
    with contextlib.suppress(ConnectionError):
        while piece := await reader.read(_CHUNK):
            writer.write(piece)
            await writer.drain()
    with contextlib.suppress(ConnectionError):
        writer.close()


class _Kubelets:
    """Forwards requests to the cluster's current kubelets; fails if there are none."""

    def __init__(self, context: Context, etcd_cluster: EtcdCluster) -> None:
        self._shared = context.world.shared
        self._key = kubelets_key(etcd_cluster)

    def _of(self, pod: Object) -> Hooks:
        hooks: Hooks | None = self._shared.get(self._key)
        if hooks is None:
            node = pod["spec"].get("nodeName", "")
            raise ApiError(
                500, "InternalError", f"error dialing backend: dial tcp: the kubelet of {node} does not answer"
            )
        return hooks

    async def logs(self, pod: Object, container: str, options: LogOptions) -> AsyncIterator[bytes]:
        async for piece in self._of(pod).logs(pod, container, options):
            yield piece

    async def execute(self, pod: Object, container: str, command: list[str], streams: Streams) -> int:
        return await self._of(pod).execute(pod, container, command, streams)

    async def attach(self, pod: Object, container: str, streams: Streams) -> int:
        return await self._of(pod).attach(pod, container, streams)

    async def connect(self, pod: Object, port: int) -> tuple[asyncio.StreamReader, asyncio.StreamWriter]:
        return await self._of(pod).connect(pod, port)
