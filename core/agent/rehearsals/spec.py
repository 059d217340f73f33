"""Derives the OCI specification of a copy from that of its live container. Pure functions.

Only what is named here is taken over, so no hook, device, namespace or path of production reaches a copy.
"""

from __future__ import annotations

import base64
import re
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from pathlib import PurePosixPath

from core.agent.common.records import JSON
from core.agent.rehearsals.jobs import Unsupported

HIDDEN = "***"

_PROCESS = ("user", "args", "env", "cwd", "rlimits", "noNewPrivileges", "apparmorProfile")
_CAPABILITIES = frozenset(
    f"CAP_{name}"
    for name in (
        *("AUDIT_WRITE", "CHOWN", "DAC_OVERRIDE", "FOWNER", "FSETID", "KILL", "MKNOD", "NET_BIND_SERVICE", "NET_RAW"),
        *("SETFCAP", "SETGID", "SETPCAP", "SETUID", "SYS_CHROOT", "IPC_LOCK"),
    )
)
"""Those that every container has by default, and one with which databases lock memory."""

_MASKED = ("/proc/acpi", "/proc/kcore", "/proc/keys", "/proc/scsi", "/proc/timer_list", "/sys/firmware")
_READ_ONLY = ("/proc/bus", "/proc/fs", "/proc/irq", "/proc/sys", "/proc/sysrq-trigger")
_OF_THE_KERNEL, _OF_ITS_OWN = ("sysfs", "cgroup"), ("proc", "tmpfs", "devpts", "mqueue")
_SHARED_MEMORY = {"destination": "/dev/shm", "type": "tmpfs", "source": "shm", "options": ["nosuid", "nodev"]}
_ANONYMOUS = re.compile(r"/volumes/[0-9a-f]{64}(/_data)?$")
"""The directory of an image's `VOLUME`, in containerd and in Docker. Without it, the image's own content shows."""

_SECRET_NAME = re.compile(r"PASS|PWD|SECRET|TOKEN|KEY|CREDENTIAL", re.IGNORECASE)
_URL_PASSWORD = re.compile(r"(?<=://)([^\s:/@]*:)[^\s@]+(?=@)")
_SHORTEST_SECRET, _LINES, _WIDTH = 4, 10, 300


@dataclass(frozen=True)
class CopyMount:
    """A line of mountinfo: the directory `root` of a file system is at `point` (proc_pid_mountinfo(5))."""

    device: str
    root: str
    point: str
    kind: str
    options: str


def read_mounts(mountinfo: str) -> list[CopyMount]:
    mounts = []
    for line in mountinfo.splitlines():
        fields, rest = (part.split(" ") for part in line.split(" - ", 1))
        mounts.append(CopyMount(fields[2], _unescaped(fields[3]), _unescaped(fields[4]), rest[0], rest[2]))
    return mounts


def _unescaped(text: str) -> str:
    return re.sub(r"\\([0-7]{3})", lambda match: chr(int(match[1], 8)), text)


def mount_of(path: str, mounts: Sequence[CopyMount]) -> CopyMount:
    """The mount that shows a path without links; of several at one point, the last."""
    covering = (mount for mount in reversed(mounts) if PurePosixPath(path).is_relative_to(mount.point))
    return max(covering, key=lambda mount: len(mount.point))


def path_within(path: str, directory: str, mounts: Sequence[CopyMount]) -> PurePosixPath | None:
    """Where a path is in a directory, also if it is a bind mount of a part of it, as a pod's `subPath` is."""
    inner, outer = (_place(each, mount_of(each, mounts)) for each in (path, directory))
    return inner.relative_to(outer) if inner.is_relative_to(outer) else None


def _place(path: str, mount: CopyMount) -> PurePosixPath:
    return PurePosixPath(mount.device, mount.root.lstrip("/"), PurePosixPath(path).relative_to(mount.point))


def image_layers(mounts: Sequence[CopyMount]) -> tuple[PurePosixPath, list[str]]:
    """From a container's mounts: the runtime's directory of layers, and the image's layers relative to it.

    Both runtimes mount long lists from that directory, to stay within a page of options; so does a rehearsal.
    """
    root = mount_of("/", mounts)
    options = [option.partition("=")[::2] for option in root.options.split(",")]
    if root.kind != "overlay" or not (upper := dict(options).get("upperdir")):
        raise Unsupported(f"its image is stored with {root.kind}, not with overlayfs")
    folder = PurePosixPath(upper).parents[1]
    layers = (layer for name, value in options if name in ("lowerdir", "lowerdir+") for layer in value.split(":"))
    return folder, [layer.removeprefix(f"{folder}/") for layer in layers]


def bound_paths(live: JSON) -> list[JSON]:
    """The mounts of the machine's paths for which a copy needs a stand-in."""
    binds = (mount for mount in live["mounts"] if _is_bind(mount) and mount["destination"] != "/dev/shm")
    return [mount for mount in binds if not _ANONYMOUS.search(mount["source"])]


def _is_bind(mount: JSON) -> bool:
    return mount.get("type") == "bind" or not {"bind", "rbind"}.isdisjoint(mount.get("options", ()))


def copy_spec(live: JSON, root: str, stand_ins: Mapping[str, str], cgroup: str, memory: int) -> JSON:
    """`stand_ins` has the source for each destination; other paths of the machine are left out.

    The copy has the network and IPC namespaces of its caller, and at most `memory` bytes.
    """
    linux = live["linux"]
    if linux.get("uidMappings"):
        raise Unsupported("it runs in a user namespace")
    return {
        "ociVersion": "1.0.2",
        "process": _process(live["process"]),
        "root": {"path": root, "readonly": live["root"].get("readonly", False)},
        "hostname": live.get("hostname") or variables_of(live).get("HOSTNAME", "rehearsal"),
        "mounts": [copy for mount in live["mounts"] if (copy := _mount(mount, stand_ins))],
        "linux": _linux(linux, cgroup, memory),
    }


def _process(live: JSON) -> JSON:
    sets = {name: sorted(_CAPABILITIES.intersection(held or ())) for name, held in live.get("capabilities", {}).items()}
    return {key: live[key] for key in _PROCESS if key in live} | {"capabilities": sets, "oomScoreAdj": 1000}


def _mount(live: JSON, stand_ins: Mapping[str, str]) -> JSON | None:
    destination, options = live["destination"], live.get("options", [])
    if destination in stand_ins:
        options = ["bind", "nodev", "ro" if "ro" in options else "rw"]
        return {"destination": destination, "type": "bind", "source": stand_ins[destination], "options": options}
    if _is_bind(live):
        return _SHARED_MEMORY if destination == "/dev/shm" else None
    if live["type"] in _OF_THE_KERNEL:
        return live | {"options": ["nosuid", "noexec", "nodev", "ro"]}
    return live if live["type"] in _OF_ITS_OWN else None


def _linux(live: JSON, cgroup: str, memory: int) -> JSON:
    own_limit = live.get("resources", {}).get("memory", {}).get("limit") or 0
    limit = min(own_limit, memory) if own_limit > 0 else memory
    namespaces = ["pid", "mount", "uts", *(each["type"] for each in live["namespaces"] if each["type"] == "cgroup")]
    return {
        "namespaces": [{"type": kind} for kind in namespaces],
        "cgroupsPath": cgroup,
        "resources": {"devices": [{"allow": False, "access": "rwm"}], "memory": {"limit": limit}},
        "maskedPaths": sorted({*_MASKED, *(live.get("maskedPaths") or ())}),
        "readonlyPaths": sorted({*_READ_ONLY, *(live.get("readonlyPaths") or ())}),
    } | ({"seccomp": live["seccomp"]} if live.get("seccomp") else {})


def is_privileged(live: JSON) -> bool:
    """Whether a container has capabilities that its copy does not get."""
    return not _CAPABILITIES.issuperset(live["process"].get("capabilities", {}).get("bounding") or ())


def variables_of(spec: JSON) -> dict[str, str]:
    return dict(entry.partition("=")[::2] for entry in spec["process"].get("env", ()))


def is_token(content: bytes) -> bool:
    """Whether a file is a service account's token: a JSON web token with such a subject."""
    token = re.fullmatch(rb"[\w-]+\.([\w-]+)\.[\w-]+", content.strip())
    if token is None or len(token[1]) % 4 == 1:
        return False
    return b"system:serviceaccount:" in base64.urlsafe_b64decode(token[1] + b"==")


def secret_values(variables: Mapping[str, str], declared: JSON) -> list[str]:
    """The values of the variables that are declared as secrets, or named like one."""
    secrets = set(variables) - set(declared["plain"]) if "plain" in declared else set(declared.get("secrets", ()))
    return [value for name, value in variables.items() if name in secrets or _SECRET_NAME.search(name)]


def without_secrets(text: str, secrets: Iterable[str]) -> str:
    """Each line of a secret is hidden by itself, since logs put their own beginning before it."""
    pieces = {line.strip() for secret in secrets for line in secret.splitlines()}
    for piece in sorted((piece for piece in pieces if len(piece) >= _SHORTEST_SECRET), key=len, reverse=True):
        text = text.replace(piece, HIDDEN)
    return _URL_PASSWORD.sub(rf"\1{HIDDEN}", text)


def last_lines(log: str, secrets: Iterable[str]) -> str:
    """The end of a log, without secrets and without control characters."""
    lines = [line for line in without_secrets(log, secrets).splitlines() if line.strip()][-_LINES:]
    return "\n".join("".join(sign if sign.isprintable() else " " for sign in line[:_WIDTH]) for line in lines)
