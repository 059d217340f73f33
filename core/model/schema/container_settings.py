"""The types of an application's files, user and capabilities."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Annotated, Self

from pydantic import AfterValidator, BeforeValidator, Discriminator, Field, Tag, model_validator

from core.model.base import Declared, Integer, invalid_value, suggestion
from core.model.schema.machine_settings import FileSecret, number_as_text
from core.model.schema.secret import ALLOWED
from core.model.schema.strings import Content, DocumentPath

DEFAULT_MODE = 0o644
SHARED_MEMORY = "/dev/shm"

MAX_FILE_BYTES = 2**20
"""For an application's files together: what a Secret holds (kubernetes, `MaxSecretSize`)."""

_MAX_ID = 2**31 - 1
"""Source: k8s.io/apimachinery, pkg/util/validation, `IsValidUserID`."""

_NAME = r"[A-Za-z_][A-Za-z0-9_-]{0,31}"
_ACCOUNT = r"[A-Za-z0-9_][A-Za-z0-9_.-]{0,31}"

_CAPABILITIES = """ALL AUDIT_CONTROL AUDIT_READ AUDIT_WRITE BLOCK_SUSPEND BPF CHECKPOINT_RESTORE CHOWN DAC_OVERRIDE
    DAC_READ_SEARCH FOWNER FSETID IPC_LOCK IPC_OWNER KILL LEASE LINUX_IMMUTABLE MAC_ADMIN MAC_OVERRIDE MKNOD NET_ADMIN
    NET_BIND_SERVICE NET_BROADCAST NET_RAW PERFMON SETFCAP SETGID SETPCAP SETUID SYSLOG SYS_ADMIN SYS_BOOT SYS_CHROOT
    SYS_MODULE SYS_NICE SYS_PACCT SYS_PTRACE SYS_RAWIO SYS_RESOURCE SYS_TIME SYS_TTY_CONFIG WAKE_ALARM""".split()  # noqa: SIM905
"""Those of capabilities(7). Kubernetes checks no names, so a mistyped one would silently do nothing."""


def file_owners(files: Mapping[str, object]) -> dict[str, tuple[int, int]]:
    """The user and group of those of an application's files that are not root's, by path."""
    return {path: file.ids for path, file in files.items() if isinstance(file, ContainerFile) and any(file.ids)}


def account_ids(user: str) -> list[int | None]:
    """The ids of the user and, if there is one, the group; None for a name that only the image can resolve."""
    return [int(part) if part.isdecimal() else 0 if part == "root" else None for part in user.split(":")]


def _ids_in_range(user: str) -> str:
    if any(number and number > _MAX_ID for number in account_ids(user)):
        raise invalid_value(f"ids from 0 to {_MAX_ID}")
    return user


User = Annotated[
    str,
    Field(pattern=rf"^{_ACCOUNT}(:{_ACCOUNT})?$", description="USER or USER:GROUP, such as 1000:1000"),
    AfterValidator(_ids_in_range),
    BeforeValidator(number_as_text, str | int),
]

Owner = Annotated[
    str,
    Field(pattern=r"^[0-9]{1,10}(:[0-9]{1,10})?$", description="USER or USER:GROUP as numbers, such as 999"),
    AfterValidator(_ids_in_range),
    BeforeValidator(number_as_text, str | int),
]


ClaimOwner = Annotated[
    Annotated[Integer, Field(ge=0, le=2**31), Tag("<id>")]
    | Annotated[str, Field(pattern=rf"^{_NAME}$"), Tag("<name>")],
    Discriminator(lambda value: "<name>" if isinstance(value, str) and not value.isdecimal() else "<id>"),
]


class ContainerFile(Declared):
    """A file in a container. `core.model.attachments.expansion` turns `source` into `content`."""

    content: Content | None = None
    source: DocumentPath | None = Field(None, description="the path of a text file, relative to the document")
    secret: FileSecret | None = Field(None, description=ALLOWED)
    mode: str = Field("0644", pattern=r"^0?[0-7]{3}$", description='permissions in octal, such as "0755"')
    owner: Owner | None = Field(None, exclude_if=lambda owner: owner is None)

    @model_validator(mode="after")
    def _one_source(self) -> Self:
        if (self.content, self.source, self.secret).count(None) != 2:
            raise invalid_value("a file with one of `content`, `source` and `secret`")
        return self

    @property
    def ids(self) -> tuple[int, int]:
        """Its user and group; root's unless `owner` names them."""
        user, _, group = (self.owner or "0").partition(":")
        return int(user), int(group or 0)


FileValue = Annotated[
    Annotated[Content, Tag("<text>")] | Annotated[ContainerFile, Tag("<mapping>")],
    Discriminator(lambda value: "<mapping>" if isinstance(value, dict | ContainerFile) else "<text>"),
    Field(description="a text, `{source: PATH}`, `{secret: {file: PATH}}` or `{secret: {env: VARIABLE}}`"),
]


def _capability(text: str) -> str:
    name = text.upper().removeprefix("CAP_")
    if name not in _CAPABILITIES:
        raise invalid_value(f"ALL, or a capability of Linux such as NET_ADMIN{suggestion(name, _CAPABILITIES)}")
    return name


_Capability = Annotated[str, AfterValidator(_capability), Field(description="a capability, such as NET_ADMIN")]


class Capabilities(Declared):
    """The differences from the capabilities that every container has."""

    add: tuple[_Capability, ...] = Field((), description="a list of capabilities, such as [NET_ADMIN]")
    """What the program may do beyond the usual. Example: `[NET_ADMIN]`."""
    drop: tuple[_Capability, ...] = Field((), description="a list of capabilities, such as [ALL]")
    """What it may not do. Example: `[ALL]`."""

    @model_validator(mode="after")
    def _unambiguous(self) -> Self:
        # containerd would drop it, and Docker would add it.
        if both := sorted(set(self.add) & set(self.drop)):
            raise invalid_value(f"{both[0]} in only one of `add` and `drop`")
        return self
