"""Runs copies of live containers with runc, which no kubelet and no engine knows of, and waits for their probes.

The caller has network, IPC and mount namespaces of its own, which the copies share.
"""

from __future__ import annotations

import ctypes
import itertools
import json
import os
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

from core.agent.common.quantities import size_text
from core.agent.common.records import JSON
from core.agent.rehearsals.copies import FOLDER, run
from core.agent.rehearsals.jobs import RUNTIME, Container, Obstacle
from core.agent.rehearsals.probes import failure, ports_of, probes_of
from core.agent.rehearsals.spec import (
    bound_paths,
    copy_spec,
    image_layers,
    is_privileged,
    is_token,
    last_lines,
    mount_of,
    path_within,
    read_mounts,
    secret_values,
    variables_of,
    without_secrets,
)

_BUNDLES = ("/run/containerd", "/run/docker/containerd/daemon")
"""The state directories of the system's containerd, and of one that Docker starts itself."""

_RUNC = ("runc", "--root", f"{RUNTIME}/runc")
_KERNEL_PATHS = ("/proc", "/sys", "/dev")
_SMALL_FILE, _LOG_BYTES = 1 << 20, 1 << 16
_PAUSE, _STEADY, _STEADY_UNASKED = 0.5, 3.0, 15.0
"""Seconds between probes, for which they must pass, and for which a container without probe and port must run."""

_KILLED, _BIND = 137, 4096
_PYTHON = (sys.executable, "-I", "-S", "-c")
_WRITE_FILES = """\
import json, os, sys
files, modes, owners = json.load(sys.stdin)
os.chroot(".")
for path, text in files.items():
    os.makedirs(os.path.dirname(path), exist_ok=True)
    with open(path, "wb") as file:
        file.write(text.encode(errors="surrogateescape"))
    if path in modes:
        os.chmod(path, modes[path])
    if path in owners:
        os.chown(path, *owners[path])
"""
"""Runs in an image's root, so that its links do not lead to the machine's files."""

_READ_FILES = """\
import json, os, sys
paths = json.load(sys.stdin)
os.chroot(".")
contents = {path: os.read(os.open(path, os.O_RDONLY | os.O_NONBLOCK), 2**20) for path in paths}
json.dump({path: content.decode(errors="surrogateescape") for path, content in contents.items()}, sys.stdout)
"""
"""Runs in a live container's root, which is the only place on the machine that has its secret files."""

_numbers = itertools.count()


@dataclass(frozen=True)
class LiveContainer:
    """A live container with its specification, and its image's `layers` below `store`; `root` is what it sees."""

    container: Container
    spec: JSON
    store: Path
    layers: list[str]
    root: Path

    @property
    def folder(self) -> Path:
        """Where a copy's own layers can be: on a file system that is known to take them."""
        return self.store.parent / FOLDER


def find_original(container: Container) -> LiveContainer:
    """Read a container's bundle (containerd, docs/runtime-v2.md). Raises `Obstacle` if it has ended."""
    bundles = (each for root in _BUNDLES for each in Path(root).glob(f"io.containerd.runtime.v2.task/*/{container.id}"))
    try:
        bundle = next(bundles)
        spec = json.loads((bundle / "config.json").read_bytes())
        process = Path(f"/proc/{int((bundle / 'init.pid').read_bytes())}")
        mounts = (process / "mountinfo").read_text(errors="replace", encoding="utf-8")
    except (StopIteration, OSError):
        raise Obstacle(f"{container.name} is not running any more") from None
    store, layers = image_layers(read_mounts(mounts))
    return LiveContainer(container, spec, Path(store), layers, process / "root")


class Scene:
    """What the copies of one attempt see in place of the machine's paths; `volumes` maps live directories to theirs."""

    def __init__(self, folder: Path, volumes: Mapping[str, Path]) -> None:
        self._folder, self._volumes = folder, volumes
        self._mounts = read_mounts(Path("/proc/self/mountinfo").read_text(errors="replace", encoding="utf-8"))
        self._stand_ins: dict[str, Path | None] = {}
        self.secrets: list[str] = []

    def root(self, original: LiveContainer) -> Path:
        """The image with a new layer. What the live container has written is in no backup, so it is not here."""
        root = self._overlay(":".join(original.layers), original.store)
        declared = original.container.declared
        if files := declared.get("files", {}) | self._secret_files(original):
            rights = (declared.get(name, {}) for name in ("file_modes", "file_owners"))
            run(*_PYTHON, _WRITE_FILES, cwd=root, stdin=json.dumps([files, *rights]))
        return root

    def _secret_files(self, original: LiveContainer) -> dict[str, str]:
        if not (paths := original.container.declared.get("secret_files")):
            return {}
        files: dict[str, str] = json.loads(run(*_PYTHON, _READ_FILES, cwd=original.root, stdin=json.dumps(paths)))
        self.secrets += files.values()
        return files

    def stand_ins(self, original: LiveContainer) -> dict[str, str]:
        sources = {mount["destination"]: os.path.realpath(mount["source"]) for mount in bound_paths(original.spec)}
        for source in sorted(set(sources.values()) - set(self._stand_ins)):
            self._stand_ins[source] = self._stand_in(Path(source))
        return {destination: str(path) for destination, source in sources.items() if (path := self._stand_ins[source])}

    def withholds_from(self, original: LiveContainer) -> bool:
        sources = (os.path.realpath(mount["source"]) for mount in bound_paths(original.spec))
        return any(self._stand_ins[source] is None for source in sources)

    def _stand_in(self, source: Path) -> Path | None:
        """A socket or a device gets none."""
        for live in sorted(self._volumes, key=len, reverse=True):
            if (within := path_within(str(source), os.path.realpath(live), self._mounts)) is not None:
                return self._pinned(_part_of(self._volumes[live], Path(within), source))
        if any(source.is_relative_to(path) for path in _KERNEL_PATHS):
            return None
        return self._view(source) if source.is_dir() else self._file(source) if source.is_file() else None

    def _pinned(self, path: Path) -> Path:
        """A mount of it, which a copy that starts earlier cannot replace with a link to the machine's files."""
        pin = self._folder / f"pin-{next(_numbers)}"
        pin.mkdir() if path.is_dir() else pin.touch()
        _mount(str(path), pin, _BIND)
        return pin

    def _view(self, source: Path) -> Path:
        """A directory's files with a new layer for changes. Unlike a read-only mount, it leads to no socket in it."""
        try:
            view = self._overlay(".", source)
        except Obstacle as obstacle:
            raise Obstacle(f"a copy cannot be given {source}: {obstacle}") from None
        if self._is_secret(source):
            # Not even root may follow another user's link in this sticky directory (`fs.protected_symlinks`).
            for path in [path for path in view.rglob("*") if not path.is_symlink() and path.is_file()]:
                if not self._admit(path):
                    path.unlink()
        return view

    def _file(self, source: Path) -> Path | None:
        """A small file's copy is in memory."""
        if self._is_secret(source) and not self._admit(source):
            return None
        copy = (Path(RUNTIME) if source.stat().st_size <= _SMALL_FILE else self._folder) / f"file-{next(_numbers)}"
        run("cp", "--preserve=mode,ownership,timestamps", str(source), str(copy))
        return copy

    def _is_secret(self, source: Path) -> bool:
        """A kubelet keeps Secrets and tokens in tmpfs, as it does an `emptyDir` in memory."""
        is_of_pod = "pods" in source.parts and "kubernetes.io~empty-dir" not in source.parts
        return is_of_pod and mount_of(str(source), self._mounts).kind == "tmpfs"

    def _admit(self, secret: Path) -> bool:
        """Remember a file's content as a secret; returns whether a copy may have it."""
        with secret.open("rb") as file:
            content = file.read(_SMALL_FILE)
        self.secrets += [] if secret.name == "namespace" else [content.decode(errors="replace")]
        return not is_token(content)

    def _overlay(self, layers: str, below: Path) -> Path:
        upper, work, merged = (self._folder / f"{name}-{next(_numbers)}" for name in ("upper", "work", "merged"))
        for directory in (upper, work, merged):
            directory.mkdir()
        _give_owner_and_mode(below / layers.partition(":")[0], upper)
        os.chdir(below)
        _mount("rehearsal", merged, 0, f"lowerdir={layers},upperdir={upper},workdir={work}")
        return merged


def _mount(source: str, target: Path, flags: int, options: str = "") -> None:
    """mount(2) takes a page of options. Newer versions of the program use fsconfig(2), which takes 256 bytes."""
    # github.com/util-linux/util-linux/issues/2287
    mount = ctypes.CDLL(None, use_errno=True).mount
    if mount(os.fsencode(source), bytes(target), b"overlay", ctypes.c_ulong(flags), os.fsencode(options)):
        raise Obstacle(f"mount failed: {os.strerror(ctypes.get_errno())}")


def _part_of(copy: Path, within: Path, live: Path) -> Path:
    """A `subPath` of a copy. One that is missing is created, as a kubelet does; a link could lead to the machine's."""
    part = copy / within
    if not Path(os.path.realpath(part)).is_relative_to(os.path.realpath(copy)):
        raise Obstacle(f"{within} in the backup is a link that leads out of its volume")
    if not part.exists():
        part.mkdir(parents=True)
        _give_owner_and_mode(live, part)
    return part


def _give_owner_and_mode(model: Path, directory: Path) -> None:
    facts = model.stat()
    os.chown(directory, facts.st_uid, facts.st_gid)
    directory.chmod(facts.st_mode & 0o7777)


def empty_like(model: Path) -> Path:
    """A new, empty directory beside another."""
    directory = model.with_name(f"empty-{next(_numbers)}")
    directory.mkdir()
    _give_owner_and_mode(model, directory)
    return directory


class Copy:
    """A container on its copy of the data. `problem` is why it does not count as started; empty once it does.

    It `is_deprived` if the live one has privileges, a socket or a device.
    """

    def __init__(self, original: LiveContainer, scene: Scene, cgroup: str, memory: int) -> None:
        self.container, self.problem = original.container, "it was not started"
        self._id, self._memory, self._variables = f"rehearsal-{next(_numbers)}", memory, variables_of(original.spec)
        self._scene, self._log = scene, b""
        self._passing_since: float | None = None
        root, stand_ins = scene.root(original), scene.stand_ins(original)
        self.is_deprived = is_privileged(original.spec) or scene.withholds_from(original)
        self._bundle = Path(RUNTIME, self._id)
        self._bundle.mkdir()
        spec = copy_spec(original.spec, str(root), stand_ins, f"{cgroup}/{self._id}", memory)
        (self._bundle / "config.json").write_text(json.dumps(spec), encoding="utf-8")

    def start(self) -> None:
        words = (*_RUNC, "run", "--bundle", str(self._bundle), self._id)
        self._process = subprocess.Popen(
            words, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT
        )
        self._reader = threading.Thread(target=self._read_log, daemon=True)
        self._reader.start()
        self._passing_since = None

    def _read_log(self) -> None:
        """The log is cut at the end of a line, so that no half of a secret stays."""
        assert self._process.stdout is not None
        while chunk := os.read(self._process.stdout.fileno(), _LOG_BYTES):
            log = self._log + chunk
            self._log = log[-_LOG_BYTES:].partition(b"\n")[2] if len(log) > _LOG_BYTES else log

    @property
    def has_ended(self) -> bool:
        return self._process.poll() is not None

    def look(self, address: str) -> None:
        """Probe it once."""
        declared, now = self.container.declared, time.monotonic()
        problem = "" if self.has_ended else failure(declared, address, self._variables, self._execute)
        if problem := self._ending() if self.has_ended else problem:
            self.problem, self._passing_since = without_secrets(problem, self._secrets), None
            return
        self._passing_since = self._passing_since or now
        steady = _STEADY if probes_of(declared) or ports_of(declared) else _STEADY_UNASKED
        self.problem = "" if now - self._passing_since >= steady else "it does not stay ready"

    def _ending(self) -> str:
        if (status := self._process.returncode) != _KILLED:
            return f"it ended with status {status}"
        return f"it was killed, probably for its memory; the machine can spare {size_text(self._memory)}"

    def _execute(self, command: Sequence[str], timeout: float) -> str:
        words = (*_RUNC, "exec", self._id, *command)
        try:
            done = subprocess.run(words, stdin=subprocess.DEVNULL, capture_output=True, timeout=timeout, check=False)
        except subprocess.TimeoutExpired:
            return f"{command[0]} did not end within {timeout:.0f} s"
        return f"{command[0]} ended with status {done.returncode}" if done.returncode else ""

    def stop(self) -> None:
        if not self.has_ended:
            run(*_RUNC, "delete", "--force", self._id)
            self._process.kill()
        self._process.wait()
        self._reader.join(timeout=5)

    @property
    def _secrets(self) -> list[str]:
        return [*secret_values(self._variables, self.container.declared), *self._scene.secrets]

    @property
    def log(self) -> str:
        return last_lines(self._log.decode(errors="replace"), self._secrets)


def try_copies(copies: Sequence[Copy], address: str, seconds: float, watch: Callable[[], None]) -> None:
    """Start the copies, and stop them when those with volumes have started or cannot any more. `watch` may raise.

    One that has ended starts again when another has become ready since, which it may have needed.
    """
    deadline, ready_at_start = time.monotonic() + seconds, dict.fromkeys(copies, 0)
    for copy in copies:
        copy.start()
    while time.monotonic() < deadline and any(copy.problem for copy in copies if copy.container.volumes):
        time.sleep(_PAUSE)
        watch()
        for copy in copies:
            copy.look(address)
        ready = sum(not copy.problem for copy in copies)
        for copy in (copy for copy in copies if copy.problem and copy.has_ended and ready > ready_at_start[copy]):
            ready_at_start[copy] = ready
            copy.start()
        if all(copy.has_ended or not copy.problem for copy in copies):
            break
    for copy in copies:
        copy.stop()
