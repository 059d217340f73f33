"""A simulated machine: its parts and its lifecycle."""

from __future__ import annotations

import asyncio
import itertools
import time
import uuid
from collections.abc import Coroutine, Mapping, Sequence
from typing import TYPE_CHECKING, Any, TypeVar

import msgspec

from core.simulator.filesystem import Files
from core.simulator.machine.image import install_image
from core.simulator.machine.journal import Journal
from core.simulator.machine.kernel import Kernel, KernelState
from core.simulator.machine.loaded_images import LoadedImage
from core.simulator.machine.packages import Packages
from core.simulator.machine.runtime import Runtime
from core.simulator.machine.units import Units
from core.simulator.ports import Ports

if TYPE_CHECKING:
    from core.simulator.world import World

Result = TypeVar("Result")

BOOT_SECONDS = 0.1


class MachineSpec(msgspec.Struct, frozen=True, kw_only=True):
    """The specification of a new machine. `host_key` is the private key of its SSH server (OpenSSH format), `login_key`
    the public key that may log in. `memory` and `disk` are in bytes.
    """

    environment: str
    component: str
    role: str
    name: str
    host_key: str
    login_key: str
    processors: int = 4
    memory: int = 8 * 1024**3
    disk: int = 40 * 1024**3


class Record(msgspec.Struct):
    """The stored state of a machine, except its files, units and journal. `booted` is in seconds since 1970."""

    spec: MachineSpec = msgspec.field(name="wish")  # its name in the databases of all releases
    id: str
    machine_id: str
    address: str
    boot_id: str = ""
    booted: float = 0.0
    powered: bool = False
    packages: dict[str, str] | None = None
    kernel: KernelState | None = None
    images: list[str] = []
    pulled: list[str] = []
    """The images that crictl has pulled."""
    digests: dict[str, str] = {}
    """What containerd has pulled under each full name, if that has a digest."""
    loaded: dict[str, LoadedImage] = {}
    """The images that containerd has imported for pods, by name."""


class Machine:
    """A machine with its `files`, `units`, `journal`, `packages`, `kernel` and `ports`.

    `runtime` gives access to the containers of its kubelet, which sets it.
    """

    def __init__(self, world: World, record: Record) -> None:
        self.world = world
        self.record = record
        spec = record.spec
        self.environment, self.name, self.role, self.component = spec.environment, spec.name, spec.role, spec.component
        self.id, self.address = record.id, record.address
        storage = world.storage
        self.files = Files(self.clock, self._disk_full, storage.writer(f"files:{self.id}"))
        self.journal = Journal(self.clock, storage.writer(f"journal:{self.id}"))
        self.units = Units(self, lambda: storage.put("units", self.id, self.units.dump))
        self.packages = Packages(self)
        self.kernel = Kernel()
        self.ports = Ports()
        self.runtime: Runtime | None = None
        self._tasks: set[asyncio.Task[Any]] = set()
        self._pids = itertools.count(412, 7)

    @property
    def boot_id(self) -> str:
        """The id of the current boot; each boot has a new one."""
        return self.record.boot_id

    @property
    def powered(self) -> bool:
        """Whether the machine is powered on."""
        return self.record.powered

    @property
    def key(self) -> tuple[str, str]:
        """Its key in the world."""
        return self.environment, self.name

    def clock(self) -> float:
        """The machine's time in seconds since 1970."""
        skew = self.world.faults.active("clock-skew", self)
        return time.time() + (skew.number("seconds") if skew else 0.0)

    def new_pid(self) -> int:
        """An unused process id."""
        return next(self._pids)

    def spawn(self, work: Coroutine[Any, Any, Result], name: str) -> asyncio.Task[Result]:
        """Run a task until it ends or the machine is powered off."""
        task = self.world.spawn(work, f"{self.name}: {name}")
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)
        return task

    async def execute(self, argv: Sequence[str], environ: Mapping[str, str]) -> tuple[int, str]:
        """Run a command on the machine; returns its exit status and output."""
        from core.simulator.shell.interpreter import run_words

        return await run_words(self, argv, environ)

    def install(self) -> None:
        """Write the files of a new machine."""
        spec = self.record.spec
        install_image(
            self.files,
            name=self.name,
            address=self.address,
            machine_id=self.record.machine_id,
            login_key=spec.login_key,
        )
        self.save()

    async def boot(self) -> None:
        """Power the machine on. Returns when the kernel is running; its units start in the background."""
        if self.powered:
            return
        self.record.boot_id = str(uuid.uuid4())
        for folder in ("/run", "/tmp"):
            for name in self.files.listing(folder):
                self.files.remove(f"{folder}/{name}")
        await asyncio.sleep(BOOT_SECONDS * self.world.pace)
        self.record.booted, self.record.powered = self.clock(), True
        self.kernel.boot(*_configured_settings(self.files))
        self.journal.append("", f"Linux version for {self.name} (simulated)", source="kernel")
        self.spawn(self.units.boot(), "boot")
        self.save()

    async def halt(self) -> None:
        """Cut the machine's power at once."""
        if not self.powered:
            return
        self.record.powered = False
        await self._end_tasks()
        await self.units.shut_down(orderly=False)
        self.ports.clear()
        self.runtime = None
        self.save()

    async def suspend(self) -> None:
        """Stop everything because the simulator stops. The stored state still says that the machine is running."""
        unit_states = self.units.dump()
        self.record.powered, powered = False, self.record.powered
        await self._end_tasks()
        await self.units.shut_down(orderly=False)
        self.record.powered = powered
        self.world.storage.put("units", self.id, unit_states)

    def save(self) -> None:
        """Store the record with the next batch."""
        self.world.storage.put("machines", f"{self.environment}/{self.name}", self._dump)

    def load(self) -> None:
        """Restore the stored state."""
        storage = self.world.storage
        self.files.load(storage.items(f"files:{self.id}"))
        self.journal.load(storage.items(f"journal:{self.id}"))
        if self.record.packages is not None:
            self.packages.installed = self.record.packages
        if self.record.kernel is not None:
            self.kernel.load(self.record.kernel)

    def delete_state(self) -> None:
        """Delete the stored state."""
        storage = self.world.storage
        for bucket in ("files", "journal"):
            storage.drop(f"{bucket}:{self.id}")
        storage.put("units", self.id, None)
        storage.put("machines", f"{self.environment}/{self.name}", None)

    def _dump(self) -> bytes:
        self.record.packages, self.record.kernel = self.packages.installed, self.kernel.dump()
        return msgspec.json.encode(self.record)

    def _disk_full(self) -> bool:
        return self.world.faults.active("disk-full", self) is not None

    async def _end_tasks(self) -> None:
        tasks = [task for task in self._tasks if task is not asyncio.current_task()]
        for task in tasks:
            task.cancel()
        if tasks:
            await asyncio.wait(tasks)


def _configured_settings(files: Files) -> tuple[dict[str, str], list[str]]:
    """The kernel settings and modules that /etc/sysctl.d and /etc/modules-load.d configure."""
    lines = [
        [line.strip() for name in files.listing(folder) for line in files.text(f"{folder}/{name}").splitlines()]
        for folder in ("/etc/sysctl.d", "/etc/modules-load.d")
    ]
    sysctls = [line.partition("=") for line in lines[0] if "=" in line and not line.startswith("#")]
    modules = [line for line in lines[1] if line and not line.startswith("#")]
    return {key.strip().replace(".", "/"): value.strip() for key, _, value in sysctls}, modules
