"""The few commands that simulated containers support."""

from __future__ import annotations

import base64
import shlex
from collections.abc import AsyncIterator, Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field

from core.model.databases import program_of
from core.simulator.errors import MachineError
from core.simulator.kubernetes.errors import ApiError
from core.simulator.kubernetes.hooks import Streams
from core.simulator.kubernetes.kubelet.databases import SERVERS, Server
from core.simulator.kubernetes.kubelet.images import has_shell
from core.simulator.kubernetes.kubelet.mounts import Mounts
from core.simulator.kubernetes.objects import Objects
from core.simulator.kubernetes.unstructured import Object, format_time

_SHELLS = ("sh", "bash", "ash", "dash")
_DIRECTORIES = (
    "bin",
    "dev",
    "etc",
    "home",
    "lib",
    "mnt",
    "opt",
    "proc",
    "root",
    "run",
    "srv",
    "sys",
    "tmp",
    "usr",
    "var",
)
_WITH_PASSWORD = "IFS= read -r secret; IFS= read -r sql;"
_WELCOME = "This container is simulated. Available commands: hostname, env, cat, ls and a few more.\n"


@dataclass(frozen=True, slots=True)
class ContainerContext:
    """A running container, as its commands see it."""

    pod: Object
    container: Object
    ip: str
    objects: Objects
    clock: Callable[[], float]
    mounts: Mounts = field(default=Mounts(), kw_only=True)
    fixed_files: Mapping[str, str] = field(default_factory=dict, kw_only=True)

    @property
    def host(self) -> str:
        """The container's host name."""
        return str(self.pod["spec"].get("hostname") or self.pod["metadata"]["name"])

    def environment(self) -> dict[str, str]:
        """The container's environment variables."""
        declared = {variable["name"]: str(variable.get("value", "")) for variable in self.container.get("env") or ()}
        return {"PATH": "/usr/local/bin:/usr/bin:/bin", "HOSTNAME": self.host, "HOME": "/root", **declared}

    def file(self, path: str) -> str | None:
        """The content of a file; None if it does not exist."""
        if (content := self.mounts.read(path)) is not None:
            return content.decode(errors="replace")
        built_in = {
            "/etc/hostname": f"{self.host}\n",
            "/etc/hosts": f"127.0.0.1\tlocalhost\n{self.ip}\t{self.host}\n",
            "/etc/os-release": f'PRETTY_NAME="{program_of(self.container["image"])} (simulated)"\n',
            "/etc/resolv.conf": f"search {self._namespace}.svc.cluster.local svc.cluster.local cluster.local\n",
        }
        return built_in.get(path) or self.fixed_files.get(path) or dict(self._mounted()).get(path)

    def single_files(self) -> dict[str, str]:
        """The files that are mounted with a `subPath`; a running container never sees them change."""
        paths = {mount["mountPath"] for mount in self.container.get("volumeMounts") or ()}
        return {path: content for path, content in self._mounted() if path in paths}

    @property
    def server(self) -> Server | None:
        """The database that the container runs, if any."""
        image = self.container["image"]
        return Server(image, self.environment(), self.file, self.mounts) if program_of(image) in SERVERS else None

    @property
    def _namespace(self) -> str:
        return str(self.pod["metadata"]["namespace"])

    def _mounted(self) -> Iterator[tuple[str, str]]:
        """The paths and contents of files from mounted ConfigMaps and Secrets."""
        volumes = {volume["name"]: volume for volume in self.pod["spec"].get("volumes") or ()}
        for mount in self.container.get("volumeMounts") or ():
            for name, content in self._contents(volumes.get(mount["name"], {})):
                if name == mount.get("subPath"):
                    yield mount["mountPath"], content
                elif not mount.get("subPath"):
                    yield f"{mount['mountPath'].rstrip('/')}/{name}", content

    def _contents(self, volume: Object) -> Iterator[tuple[str, str]]:
        if config := volume.get("configMap"):
            source = self.objects.get("configmaps", self._namespace, config["name"]) or {}
            yield from (source.get("data") or {}).items()
        if secret := volume.get("secret"):
            source = self.objects.get("secrets", self._namespace, secret["secretName"]) or {}
            for name, encoded in (source.get("data") or {}).items():
                yield name, base64.b64decode(encoded).decode(errors="replace")


@dataclass(frozen=True, slots=True)
class CommandResult:
    """The result of a command: its exit status and output."""

    status: int = 0
    out: str = ""
    err: str = ""


async def serve(context: ContainerContext, command: Sequence[str], streams: Streams) -> int:
    """Run a command with its streams; a shell without a script, or with one that ends in a shell, reads stdin.

    Raises:
        ApiError: the program does not exist.
    """
    if not has_shell(context.container["image"]):
        raise _no_program(command[0])
    name = command[0].rpartition("/")[2]
    if name in _SHELLS and (len(command) == 1 or _ends_in_shell(command[-1])):
        return await _run_shell(context, streams)
    if command == ["cat"]:
        async for piece in streams.stdin:
            await streams.stdout(piece)
        return 0
    is_client = name in _SHELLS and "".join(command[2:3]).startswith(_WITH_PASSWORD)
    result = await _run_client(context, command[4:], streams) if is_client else run(context, command)
    if result is None:
        raise _no_program(command[0], " (simulated containers have few programs)")
    await _write(streams, result)
    return result.status


async def _run_client(context: ContainerContext, words: Sequence[str], streams: Streams) -> CommandResult:
    """The script that reads a password for a variable, and a line of SQL for a database's client."""
    lines = _read_lines(streams)
    escaped, sql = await anext(lines), await anext(lines)
    password = bytes(int(number, 8) for number in escaped.split("\\0")[1:]).decode()
    outcome = context.server.client(words[1:], {words[0]: password}, sql) if context.server else None
    status, text = outcome or (127, f"sh: 1: {words[1]}: not found\n")
    return CommandResult(status, "", text) if status else CommandResult(0, text)


def _no_program(name: str, note: str = "") -> ApiError:
    """The error of runc and containerd, as the kubelet passes it on."""
    reason = f'exec failed: unable to start container process: exec: "{name}": executable file not found in $PATH'
    text = f"failed to exec in container: failed to start exec: OCI runtime exec failed: {reason}: unknown{note}"
    return ApiError(500, "InternalError", f"Internal error occurred: error executing command in container: {text}")


def _ends_in_shell(script: str) -> bool:
    """Whether a script ends by replacing itself with a shell, such as "TERM=xterm; exec sh"."""
    last = script.replace("&&", ";").replace("||", ";").rpartition(";")[2].split()
    return last[:1] == ["exec"] and last[1:] in [[name] for name in _SHELLS]


def run(context: ContainerContext, command: Sequence[str]) -> CommandResult | None:
    """Run a command; None if the program does not exist."""
    name, arguments = command[0].rpartition("/")[2], list(command[1:])
    if name in _SHELLS:
        script = arguments[-1] if arguments else ""
        return _run_script(context, script)
    implementation = _COMMANDS.get(name)
    try:
        return implementation(context, arguments) if implementation else None
    except MachineError as error:
        return CommandResult(1, "", f"{name}: {error.filename}: {error.strerror}\n")


async def _run_shell(context: ContainerContext, streams: Streams) -> int:
    prompt = b"# " if streams.tty else b""
    if streams.tty:
        await streams.stdout(_WELCOME.replace("\n", "\r\n").encode() + prompt)
    status = 0
    async for line in _read_lines(streams):
        words = line.split()
        if words[:1] == ["exit"]:
            return int(words[1]) if len(words) > 1 and words[1].isdigit() else status
        if words:
            result = _run_script(context, line)
            status = result.status
            await _write(streams, result)
        if prompt:
            await streams.stdout(prompt)
    return status


async def _read_lines(streams: Streams) -> AsyncIterator[str]:
    """The lines of the input; terminal input is echoed, and ends with ^D."""
    rest = ""
    async for piece in streams.stdin:
        text = piece.decode(errors="replace")
        if streams.tty:
            await streams.stdout(text.replace("\r", "\r\n").encode())
        rest += text.replace("\r", "\n")
        *lines, rest = rest.split("\n")
        for line in lines:
            yield line
        if "\x04" in rest:
            return
    if rest:
        yield rest


async def _write(streams: Streams, result: CommandResult) -> None:
    for text, send in ((result.out, streams.stdout), (result.err, streams.stderr)):
        if text:
            await send((text.replace("\n", "\r\n") if streams.tty else text).encode())


def _run_script(context: ContainerContext, script: str) -> CommandResult:
    """Run simple commands one after another, with `>` and `>>`; there is no other shell syntax."""
    out, err, status = "", "", 0
    for statement in script.replace("&&", ";").split(";"):
        try:
            words = shlex.split(statement)
        except ValueError as error:
            return CommandResult(2, out, f"{err}sh: syntax error: {error}\n")
        if not words:
            continue
        values = context.environment()
        words = [values.get(word[1:], "") if word.startswith("$") else word for word in words]
        result = _run_redirected(context, words)
        out, err, status = out + result.out, err + result.err, result.status
        if words[0] == "exit" or (status and "&&" in script):
            break
    return CommandResult(status, out, err)


def _run_redirected(context: ContainerContext, words: list[str]) -> CommandResult:
    redirected = len(words) > 2 and words[-2] in (">", ">>")
    result = run(context, words[:-2] if redirected else words) or CommandResult(127, "", f"sh: {words[0]}: not found\n")
    if not redirected:
        return result
    try:
        if words[-1] != "/dev/null":
            context.mounts.write(words[-1], result.out.encode(), append=words[-2] == ">>")
    except MachineError as error:
        return CommandResult(1, "", f"sh: can't create {words[-1]}: {error.strerror}\n")
    return CommandResult(result.status, "", result.err)


def _paths(arguments: list[str]) -> list[str]:
    return [word for word in arguments if not word.startswith("-")]


def _ls(context: ContainerContext, arguments: list[str]) -> CommandResult:
    path = next(iter(_paths(arguments)), "/")
    names: Sequence[str] = _DIRECTORIES
    if located := context.mounts.locate(path):
        disk, host_path = located
        if not disk.exists(host_path):
            return CommandResult(1, "", f"ls: {path}: No such file or directory\n")
        names = disk.listing(host_path) if disk.is_directory(host_path) else [path]
    return CommandResult(0, "".join(f"{name}\n" for name in names))


def _mkdir(context: ContainerContext, arguments: list[str]) -> CommandResult:
    for disk, host_path in map(context.mounts.writable, _paths(arguments)):
        disk.mkdir(host_path)
    return CommandResult()


def _rm(context: ContainerContext, arguments: list[str]) -> CommandResult:
    for disk, host_path in map(context.mounts.writable, _paths(arguments)):
        disk.remove(host_path)
    return CommandResult()


def _cat(context: ContainerContext, paths: list[str]) -> CommandResult:
    contents = [(path, context.file(path)) for path in paths]
    out = "".join(content for _, content in contents if content is not None)
    err = "".join(f"cat: {path}: No such file or directory\n" for path, content in contents if content is None)
    return CommandResult(1 if err else 0, out, err)


def _exit(context: ContainerContext, arguments: list[str]) -> CommandResult:
    return CommandResult(int(arguments[0]) if arguments and arguments[0].isdigit() else 0)


def _ps(context: ContainerContext, arguments: list[str]) -> CommandResult:
    words = [*(context.container.get("command") or ()), *(context.container.get("args") or ())]
    program = shlex.join(words) or program_of(context.container["image"])
    return CommandResult(0, f"PID   USER     TIME  COMMAND\n    1 root      0:00 {program}\n")


def _environment(context: ContainerContext, arguments: list[str]) -> CommandResult:
    return CommandResult(0, "".join(f"{name}={value}\n" for name, value in context.environment().items()))


def _printenv(context: ContainerContext, names: list[str]) -> CommandResult:
    if not names:
        return _environment(context, names)
    values = [context.environment().get(name) for name in names]
    return CommandResult(int(None in values), "".join(f"{value}\n" for value in values if value is not None))


_COMMANDS: Mapping[str, Callable[[ContainerContext, list[str]], CommandResult]] = {
    "cat": _cat,
    "date": lambda context, arguments: CommandResult(0, f"{format_time(context.clock())}\n"),
    "echo": lambda context, arguments: CommandResult(0, f"{' '.join(arguments)}\n"),
    "env": _environment,
    "exit": _exit,
    "false": lambda context, arguments: CommandResult(1),
    "hostname": lambda context, arguments: CommandResult(0, f"{context.ip if '-i' in arguments else context.host}\n"),
    "id": lambda context, arguments: CommandResult(0, "uid=0(root) gid=0(root) groups=0(root)\n"),
    "ls": _ls,
    "mkdir": _mkdir,
    "printenv": _printenv,
    "ps": _ps,
    "pwd": lambda context, arguments: CommandResult(0, "/\n"),
    "rm": _rm,
    "sync": lambda context, arguments: CommandResult(),
    "true": lambda context, arguments: CommandResult(),
    "uname": lambda context, arguments: CommandResult(
        0, "Linux\n" if not arguments else f"Linux {context.host} simulated x86_64 GNU/Linux\n"
    ),
    "whoami": lambda context, arguments: CommandResult(0, "root\n"),
}
