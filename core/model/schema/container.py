"""An application: one container with its ports, volumes, environment and limits."""

from __future__ import annotations

import posixpath
from typing import Annotated, Any, Literal

from pydantic import Field, PlainValidator

from core.model.base import Boolean, Declared, Integer, NonEmpty, invalid_value
from core.model.schema.container_port import ApplicationPort, PortNumber
from core.model.schema.container_settings import DEFAULT_MODE, Capabilities, ClaimOwner, ContainerFile, FileValue, User
from core.model.schema.env_values import EnvValue
from core.model.schema.image_reference import LOADABLE, Build, ImageReference, Loadable, Platform
from core.model.schema.secret import SecretReference
from core.model.schema.strings import CRON, Content, Cron, DnsLabel, DnsName, EnvName, MachinePath, MountPath

__all__ = ["Application", "ApplicationPort", "PortNumber"]

Cpu = Annotated[
    str,
    Field(pattern=r"^([1-9][0-9]{0,5}m|[1-9][0-9]{0,3})$", description='processors in quotes, such as "500m" or "2"'),
]
Memory = Annotated[
    str,
    Field(pattern=r"^[1-9][0-9]{0,11}(Ki|Mi|Gi|Ti|k|M|G|T)?$", description="an amount of memory, such as 256Mi"),
]


def claim_title(name: str) -> str:
    """What tells a claim from the other volumes of its cluster or Docker host."""
    return f"claim {name}"


def host_path_title(path: str) -> str:
    return f"host path {posixpath.normpath(path)}"


class TemporaryVolume(Declared):
    """An empty directory that lives as long as the pod."""

    kind: Literal["temporary"] = Field("temporary", description="temporary")


class HostPathVolume(Declared):
    """A directory on the machine that runs the container; it has one writer, unless it is `shared`."""

    kind: Literal["host-path"] = Field("host-path", description="host-path")
    path: MachinePath = Field(description="an absolute path on the machine, without `..`")
    read_only: Boolean = Field(False, description="true or false", exclude_if=lambda read_only: not read_only)
    shared: Boolean = Field(False, description="true or false", exclude_if=lambda shared: not shared)

    @property
    def title(self) -> str:
        return host_path_title(self.path)


class ClaimVolume(Declared):
    """A persistent volume claim of the cluster, or a volume with this name on a Docker host.

    With a `size` the claim is created if it does not exist, and remains when its pod is deleted; without one it must
    exist. Set `owner` for images that do not run as root, because a new volume of a cluster belongs to root.
    It has one writer, unless it is `shared`.
    """

    kind: Literal["claim"] = Field("claim", description="claim")
    claim: DnsLabel = Field(description="the name of a persistent volume claim")
    read_only: Boolean = Field(False, description="true or false")
    size: Memory | None = Field(None, description="an amount of storage, such as 8Gi")
    owner: ClaimOwner | None = Field(
        None, description="a user id, such as 1000; in a pod also a name that the image has"
    )
    storage_class: DnsName | None = Field(
        None, description="the name of a storage class; by default that of the cluster"
    )
    keep_copy: Boolean = Field(True, description="true or false", exclude_if=lambda value: value)
    shared: Boolean = Field(False, description="true or false", exclude_if=lambda shared: not shared)

    @property
    def title(self) -> str:
        return claim_title(self.claim)


DockerVolume = Annotated[
    TemporaryVolume | HostPathVolume | ClaimVolume,
    Field(
        discriminator="kind",
        description="`{kind: temporary}`, `{kind: host-path, path: PATH}` or `{kind: claim, claim: NAME}`",
    ),
]


class Amounts(Declared):
    """Amounts of CPU and memory."""

    cpu: Cpu | None = None
    """Processor time; 1000m is one processor. Type it without quotes here. Example: `250m`."""
    memory: Memory | None = None
    """Memory; 1024Mi is 1Gi."""


class Resources(Declared):
    """The resource requests and limits of a container."""

    requests: Amounts = Field(Amounts(), description="a mapping with cpu, memory")
    """What is reserved for the container."""
    limits: Amounts = Field(Amounts(), description="a mapping with cpu, memory")
    """The most it may use: beyond that, it is slowed down (cpu) or killed (memory)."""


class _Timing(Declared):
    delay: Integer = Field(0, ge=0, le=3600, description="seconds before the first attempt, from 0 to 3600")
    """How long the application may start before it is checked. Example: `10`."""
    period: Integer = Field(10, ge=1, le=3600, description="seconds between attempts, from 1 to 3600")
    """How often it is checked. Example: `30`."""
    timeout: Integer = Field(1, ge=1, le=600, description="seconds to wait for a response, from 1 to 600")
    """How long one check may take. Example: `5`."""
    failures: Integer = Field(3, ge=1, le=100, description="consecutive failures that count, from 1 to 100")
    """How many checks in a row must fail before it counts as down. Example: `5`."""


class HttpProbe(_Timing):
    """The container is ready when it responds to a GET request with a status from 200 to 399."""

    kind: Literal["http"] = Field("http", description="http")
    port: PortNumber
    """The container's port that gets the request. Example: `8080`."""
    path: str = Field("/", pattern=r"^/\S*$", max_length=1024, description="a path that begins with `/`")
    """What is requested; a status from 200 to 399 passes. Example: `/healthz`."""


class TcpProbe(_Timing):
    """The container is ready when the port accepts connections."""

    kind: Literal["tcp"] = Field("tcp", description="tcp")
    port: PortNumber
    """The container's port that must accept a connection. Example: `5432`."""


class CommandProbe(_Timing):
    """The container is ready when the command exits with status 0."""

    kind: Literal["command"] = Field("command", description="command")
    command: NonEmpty[Content] = Field(description="a list of texts with at least one")
    """What is run in the container; exit status 0 passes. Example: `[pg_isready, -q]`."""


Probe = Annotated[
    HttpProbe | TcpProbe | CommandProbe,
    Field(
        discriminator="kind",
        description=(
            "`{kind: http, port: PORT, path: PATH}`, `{kind: tcp, port: PORT}` or `{kind: command, command: [TEXT]}`"
        ),
    ),
]


_PARAMETER = "a text, a whole number, true or false, or for a secret `{file: PATH}` or `{env: VARIABLE}`"


def _parameter(value: Any) -> str | int | bool | SecretReference:
    if isinstance(value, str | int | bool | SecretReference):
        return value
    if isinstance(value, dict):
        return SecretReference.model_validate(value)
    raise invalid_value(_PARAMETER)


ParameterValue = Annotated[
    str | int | bool | SecretReference, PlainValidator(_parameter), Field(description=_PARAMETER)
]


COMMANDS = "run"
"""The job name under which the commands of `gondolier run` are recorded."""

JOB_TIMEOUT, MAX_JOB_TIMEOUT = 3600, 7 * 86400


class Job(Declared):
    """A command that runs to its end in a container of its own; without a trigger, it runs only by hand."""

    name: DnsLabel
    """The name of the job; not `run`. Example: `migrate`."""
    entrypoint: tuple[Content, ...] = Field((), description="a list of texts")
    """The program to run instead of the application's entry point; this or `command` is required. Example: `[sh,
    -c]`."""
    command: tuple[Content, ...] = Field((), description="a list of texts")
    """Arguments for the entry point, instead of the application's. Example: `[python, manage.py, migrate]`."""
    before_version: Boolean = Field(False, description="true or false")
    """Whether it runs before each new version, and stops that version by failing."""
    schedule: Cron | None = Field(None, description=CRON)
    """When it runs by itself: cron's five fields, in UTC; not with `before_version`. Example: `0 3 * * *`."""
    timeout: Integer = Field(JOB_TIMEOUT, ge=1, le=MAX_JOB_TIMEOUT, description=f"seconds, from 1 to {MAX_JOB_TIMEOUT}")
    """Seconds after which it is stopped, and counts as failed. Example: `600`."""


MAX_GRACE_PERIOD = 600
DEFAULT_WATCH = 15
"""Seconds for which a version that replaces another must stay ready."""


def _is_none(value: object) -> bool:
    return value is None


class Application(Declared):
    """A container; its name must be unique in its pod or on its host."""

    name: DnsLabel
    """The name of the application and its container. Example: `site`."""
    image: ImageReference = Field("", description="an image reference, such as nginx:1.29")
    """The container image, unless `build` makes it; if the registry lacks or refuses it, a run fails after 20
    seconds."""
    build: Build | None = Field(
        None,
        description="a folder, or a mapping with context, dockerfile, target, args, platform",
        exclude_if=lambda build: build is None,
    )
    """Instead of `image`: a folder, relative to the document, from which [your own image](../guides/own-images.md) is
    built; or these fields. Example: `./site`."""
    load: Loadable | None = Field(None, description=LOADABLE, exclude_if=lambda load: load is None)
    """Instead of `image`: the name of an image in your Docker, Podman or Buildah, or an archive that ends in `.tar`,
    `.tar.gz` or `.tgz`. Example: `site:dev`."""
    platform: Platform | None = Field(None, description="linux/amd64 or linux/arm64", exclude_if=_is_none)
    """With `load`: which image to take of one for several architectures. Default: `linux/amd64`."""
    catalogue: DnsLabel | None = Field(None, description="the id of an entry of the catalogue")
    """An entry of the [catalogue](../guides/catalogue.md) that provides the other fields; fields that are set here
    override it. Example: `redis`."""
    parameters: dict[DnsLabel, ParameterValue] = Field(
        default_factory=dict, description="a mapping of the entry's parameters to their values"
    )
    """The settings of that entry; secret ones are generated if omitted. Example: `scope: cloud`."""
    # Left out if empty, so that the digests stored by earlier releases stay valid.
    entrypoint: tuple[Content, ...] = Field((), description="a list of texts", exclude_if=lambda words: not words)
    """The program to run instead of the image's entry point, without the image's arguments; `[]` keeps the entry point.
    Example: `[sh, -c]`."""
    command: tuple[Content, ...] = Field((), description="a list of texts")
    """Arguments for the entry point, instead of the image's. Example: `[serve, --verbose]`."""
    env: dict[EnvName, EnvValue] = Field(
        default_factory=dict, description="a mapping of variable to text, secret or connection"
    )
    """The container's environment variables: texts, or [values](#values-of-variables) such as secrets, which do not
    belong into texts. Example: `{MODE: live, PASSWORD: {kind: generated}}`."""
    ports: tuple[ApplicationPort, ...] = Field((), description="a list of `{port: PORT, scope: SCOPE}`")
    """The ports that the application listens on, and who may reach them."""
    volumes: dict[MountPath, DockerVolume] = Field(
        default_factory=dict, description="a mapping of path in the container to volume"
    )
    """The [volume](#volumes) at each path in the container; a claim keeps its data. Example: `/data: {kind: claim,
    claim: data, size: 1Gi}`."""
    files: dict[MountPath, FileValue] = Field(
        default_factory=dict, description="a mapping of path in the container to a file's text, source or secret"
    )
    """The [file](#files) at each path in the container: a text, a file beside the document, or a secret. Example:
    `/etc/nginx/nginx.conf: {source: nginx.conf}`."""
    after: tuple[DnsLabel, ...] = Field((), description="a list of applications", exclude_if=lambda names: not names)
    """Applications of the same cluster or Docker host that a deployment makes ready first. Example: `[db]`."""
    privileged: Boolean = Field(False, description="true or false")
    """Whether the container has the permissions of root on its machine."""
    user: User | None = Field(None, exclude_if=_is_none)
    """`USER` or `USER:GROUP` in place of the image's; in a pod only numbers and `root`. Give its claims the same
    `owner`. Default: the image's. Example: `1000:1000`."""
    capabilities: Capabilities = Field(
        Capabilities(), description="a mapping with add, drop", exclude_if=lambda value: value == Capabilities()
    )
    """The single permissions of root that the program gets (`add`) or loses (`drop`), such as `NET_ADMIN`, or `ALL`."""
    working_directory: MachinePath | None = Field(None, exclude_if=_is_none)
    """The directory in which the program starts. Default: the image's. Example: `/srv/app`."""
    shared_memory: Memory | None = Field(None, exclude_if=_is_none)
    """The size of /dev/shm. Default: 64Mi. Example: `256Mi`."""
    grace_period: Integer | None = Field(
        None, ge=1, le=MAX_GRACE_PERIOD, description=f"seconds, from 1 to {MAX_GRACE_PERIOD}", exclude_if=_is_none
    )
    """Seconds between SIGTERM and SIGKILL; the applications of a pod share the longest. Default: 30 in a pod, 10 on a
    Docker host. Example: `60`."""
    resources: Resources = Field(Resources(), description="a mapping with requests, limits")
    """What the container `requests`, and its `limits`, each with `cpu` (`"500m"`, `"2"`) and `memory` (`256Mi`)."""
    probe: Probe | None = None
    """The [check](#probes) that the application is ready: a request, a connection or a command."""
    liveness: Probe | None = None
    """The same kind of check that it still works; if not, it is restarted."""
    watch: Integer | None = Field(None, ge=0, le=3600, description="seconds, from 0 to 3600", exclude_if=_is_none)
    """Seconds for which a [new version](../guides/versions.md) must stay ready before the previous one goes; in a pod,
    the longest counts. Default: 15. Example: `15`."""
    jobs: tuple[Job, ...] = Field(
        (), description="a list of jobs, each with name, command", exclude_if=lambda jobs: not jobs
    )
    """[Commands](../guides/jobs.md) that run in the application's image, with its variables, files and volumes: before
    each new version, on a schedule, or by hand."""

    @property
    def file_texts(self) -> dict[str, str]:
        """The texts of the files that are no secrets, by path, in order; sources must have been read."""
        texts = {path: file if isinstance(file, str) else file.content for path, file in sorted(self.files.items())}
        return {path: text for path, text in texts.items() if text is not None}

    @property
    def secret_files(self) -> dict[str, SecretReference]:
        """The locations of the files that are secrets, by path, in order."""
        return {path: file.secret for path, file in self.described_files.items() if file.secret}

    @property
    def file_modes(self) -> dict[str, int]:
        """The permissions of the files that do not have the default ones."""
        modes = {path: int(file.mode, 8) for path, file in self.described_files.items()}
        return {path: mode for path, mode in modes.items() if mode != DEFAULT_MODE}

    @property
    def described_files(self) -> dict[str, ContainerFile]:
        """The files that are more than a text."""
        return {path: file for path, file in sorted(self.files.items()) if isinstance(file, ContainerFile)}

    @property
    def claims(self) -> set[str]:
        """The names of the application's claims."""
        return {volume.claim for volume in self.volumes.values() if isinstance(volume, ClaimVolume)}

    @property
    def created_claims(self) -> set[str]:
        """The names of the claims that a deployment creates, which are those with a size."""
        return {volume.claim for volume in self.volumes.values() if isinstance(volume, ClaimVolume) and volume.size}

    @property
    def writable_claims(self) -> set[str]:
        """The names of the claims to which the application may write."""
        return {
            volume.claim for volume in self.volumes.values() if isinstance(volume, ClaimVolume) and not volume.read_only
        }

    @property
    def writable_volumes(self) -> dict[str, ClaimVolume | HostPathVolume]:
        """The claims and host paths to which the application may write, by their paths in the container."""
        volumes = self.volumes.items()
        return {path: each for path, each in volumes if not (isinstance(each, TemporaryVolume) or each.read_only)}

    @property
    def exclusive_volumes(self) -> set[str]:
        """The titles of the volumes to which nothing else may write while the application runs."""
        return {volume.title for volume in self.writable_volumes.values() if not volume.shared}

    @property
    def exclusive_claims(self) -> set[str]:
        """The names of the claims among those."""
        volumes = self.writable_volumes.values()
        return {volume.claim for volume in volumes if isinstance(volume, ClaimVolume) and not volume.shared}
