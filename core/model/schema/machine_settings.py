"""What node groups and Docker hosts declare of machines: flavor and image; packages, sysctls, modules, files, units."""

from __future__ import annotations

import re
from typing import Annotated, Any, Self

from pydantic import AfterValidator, BeforeValidator, Field, model_validator

from core.model.base import Declared, invalid_value
from core.model.schema.secret import ALLOWED, SecretReference
from core.model.schema.strings import Content, DocumentPath, Line
from core.support.redact.objects import hide_secrets

CONTAINERD_DROP_INS = "/etc/containerd/conf.d"

_LINKS = {f"/{name}/": f"/usr/{name}/" for name in ("bin", "sbin", "lib", "lib64")}
_LINKS |= {"/var/run/": "/run/", "/var/lock/": "/run/lock/"}
"""Folders that are links on Debian and Ubuntu (file-hierarchy(7), "Compatibility symlinks")."""

_ESCAPE = re.compile(r"\\x[0-9a-f]{2}")
"""An escape in a unit's name, such as that for a dash in a path (systemd.unit(5), "String escaping")."""

_PATH = r"a file's absolute path, without `//`, `.`, `..`, spaces, and backslashes other than systemd's `\x2d`"
_UNIT = "a service, socket, timer, path, mount, automount or target of systemd, such as iscsid or fstrim.timer"
_UNIT_TYPES = (".service", ".socket", ".timer", ".path", ".mount", ".automount", ".target")
_OTHER_UNIT_TYPES = (".device", ".slice", ".scope", ".swap")
_SYSTEM_STATES = re.compile(
    r"(halt|poweroff|(soft-)?reboot|kexec|exit|shutdown|umount|final|ctrl-alt-del|sigpwr|rescue|emergency|sysinit|basic"
    r"|sleep|suspend.*|hibernate|hybrid-sleep|factory-reset.*|initrd.*|runlevel.|system-update.*|storage-target-mode)"
    r"\.target"
)
"""The targets whose start or restart takes a machine down (systemd.special(7))."""

_UNIT_FILE = re.compile(r"/(?:etc|usr/lib|usr/local/lib)/systemd/system(?:\.control|\.attached)?/([^/]+)")
_SYSCTL = "a kernel setting's name, such as vm.max_map_count"
_ACCOUNT = r"[A-Za-z0-9_][A-Za-z0-9_.@-]{0,63}\$?"
"""A number, or a name as Debian's packages, directories and Samba make them."""

_OWNER = "USER or USER:GROUP, by name or number"

FLAG_AS_NUMBER = "1 for true, or 0 for false: the kernel takes numbers"


def sysctl_key(text: str) -> str:
    """Normalize a sysctl's key: separated by dots, or by slashes if a part contains a dot.

    If the first separator is a dot, dots and slashes change places (sysctl.d(5)).
    """
    path = text if "/" in text.partition(".")[0] else text.translate(str.maketrans("./", "/."))
    return path if "." in path else path.replace("/", ".")


def unit_name(text: str) -> str:
    """The name with its type, as systemctl completes it."""
    return text if text.endswith(_UNIT_TYPES) else f"{text}.service"


def _path(text: str) -> str:
    is_plain = text.isprintable() and re.fullmatch(r"(/[^/\\\s]{1,200}){1,20}", _ESCAPE.sub("_", text))
    if not is_plain or f"{text}/" in _LINKS or {".", ".."} & set(text.split("/")):
        raise invalid_value(_PATH)
    return text


def _unit(text: str) -> str:
    stem = _ESCAPE.sub("_", unit_name(text)).rpartition(".")[0]
    if text.endswith(_OTHER_UNIT_TYPES) or not re.fullmatch(r"(?a)\w[\w:.-]{0,119}(@[\w:.-]{1,120})?", stem):
        raise invalid_value(_UNIT)
    if _SYSTEM_STATES.fullmatch(text):
        raise invalid_value("a unit that leaves the machine running")
    return text


def number_as_text(value: Any) -> Any:
    return str(value) if type(value) is int else value


def _sysctl_value(value: Any) -> Any:
    if isinstance(value, bool):
        raise invalid_value(FLAG_AS_NUMBER)
    return number_as_text(value)


_Package = Annotated[
    str,
    # No dash at the end: apt-get would take it as a request to remove the package.
    Field(
        pattern=r"^[a-z0-9][a-z0-9+.-]*[a-z0-9+](=[0-9]([A-Za-z0-9+.:~-]*[A-Za-z0-9+.~])?)?$",
        description="a package's name, or NAME=VERSION with the whole version",
    ),
]
_Module = Annotated[str, Field(pattern=r"^[A-Za-z0-9][A-Za-z0-9_-]*$", description="a kernel module's name")]
_Unit = Annotated[str, AfterValidator(_unit), Field(description=_UNIT)]
_SysctlKey = Annotated[str, Field(pattern=r"^[a-z]+([./][A-Za-z0-9_-]+)+$", description=_SYSCTL)]
_SysctlValue = Annotated[
    str,
    Field(pattern=r"^[!-~]([ -~\t]*[!-~])?$", description="a whole number, or a text on one line"),
    BeforeValidator(_sysctl_value, str | int),
]


class FileSecret(SecretReference):
    """The location of a file's secret content, which is taken byte for byte."""


class MachineFile(Declared):
    """A file on a machine, with the units that are restarted when it changes.

    `core.model.attachments.expansion` turns a `source` into `content`.
    """

    path: Annotated[str, AfterValidator(_path)] = Field(description=_PATH)
    """An absolute path without spaces, and with backslashes only as in a unit's name; missing folders are created.
    Example: `/etc/multipath.conf`."""
    content: Content | None = None
    """What the file contains, unless it is a secret. Example: `"blacklist nouveau\n"`."""
    source: DocumentPath | None = Field(None, description="the path of a text file, relative to the document")
    """Instead of `content`: a text file, relative to the document, which `apply` reads and
    [stores](../guides/manifests.md#what-is-stored). Example: `files/multipath.conf`."""
    secret: FileSecret | None = Field(None, description=ALLOWED)
    """Instead of `content`: where it is read from; no plan shows it."""
    mode: str = Field(
        default_factory=lambda fields: "0600" if fields.get("secret") else "0644",
        pattern=r"^0?[0-7]{3}$",
        description='permissions in octal, such as "0755"',
    )
    """Who may read, write and run the file, in octal. Default: `"0644"`, or `"0600"` for a `secret`."""
    owner: Annotated[str, Field(pattern=rf"^{_ACCOUNT}(:{_ACCOUNT})?$"), BeforeValidator(number_as_text, str | int)] = (
        Field("root", description=_OWNER)
    )
    """Whom the file belongs to: `USER` or `USER:GROUP`, by name or number. Example: `root:adm`."""
    restarts: tuple[_Unit, ...] = Field((), description="a list of units")
    """The running units that are restarted when the file changes or goes. Example: `[multipathd]`."""

    @model_validator(mode="after")
    def _one_source(self) -> Self:
        if (self.content, self.source, self.secret).count(None) != 2:
            raise invalid_value("a file with one of `content`, `source` and `secret`")
        return self

    @property
    def real_path(self) -> str:
        """The path without the folders that are links on every machine."""
        link = next((link for link in _LINKS if self.path.startswith(link)), None)
        return _LINKS[link] + self.path.removeprefix(link) if link else self.path

    @property
    def unit(self) -> str:
        """The unit that it defines or amends, else ""."""
        match = _UNIT_FILE.match(self.real_path)
        return re.sub(r"\.(d|wants|requires|upholds)$", "", match[1]) if match else ""

    @property
    def is_secret(self) -> bool:
        """Whether it comes from a secret, is not for every user of the machine, or looks as if it had a secret."""
        written = {self.path: self.content}
        return self.secret is not None or not int(self.mode, 8) & 0o004 or hide_secrets(written) != written


# These are type aliases, not a base class, whose fields would come before `kind` in written documents.
Packages = Annotated[tuple[_Package, ...], Field(description="a list of packages")]
Sysctls = Annotated[dict[_SysctlKey, _SysctlValue], Field(description="a mapping of kernel setting to value")]
Modules = Annotated[tuple[_Module, ...], Field(description="a list of kernel modules")]
Files = Annotated[
    tuple[MachineFile, ...], Field(description="a list of mappings with path, and content, source or secret")
]
Units = Annotated[tuple[_Unit, ...], Field(description="a list of units")]


class Instance(Declared):
    """The options of a component in a cloud; the provider's options are the defaults."""

    flavor: Line | None = Field(None, description="the name of a flavor")
    """The size of new machines: processors, memory and disk. Example: `m1.medium`."""
    image: Line | None = Field(None, description="the name or id of an image")
    """The operating system of new machines on OpenStack. Example: `debian-12`."""
    key_pair: Line | None = Field(None, description="the name of a key pair")
    """A key in OpenStack with which you can log in to the machines, too. Example: `laptop`."""
    availability_zone: Line | None = Field(None, description="the name of an availability zone")
    """The part of the cloud in which the machines are created. Example: `az1`."""
