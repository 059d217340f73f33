"""What a conversion starts from, and a service on its way to an application."""

from __future__ import annotations

import posixpath
import re
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from typing import Any, Literal

from core.model.images.facts import ImageFacts
from core.model.images.well_known import well_known_facts

Data = dict[str, Any]

Weight = Literal["changed", "to do", "less strict", "left out"]
"""`left out` is what the application may not work without; `less strict` is a protection that it loses."""

ENGINES = re.compile(r"(docker|podman)\.sock$|^/var/lib/docker\b")
"""The paths through which a container reaches its engine."""

SHELL = re.compile(r"(.*/)?(a|ba|da)?sh")
INTERPRETERS = re.compile(r"bundle|composer|java|node|np[mx]|php|pnpm|poetry|python[\d.]*|rails|rake|ruby|uv|yarn")

DATABASES = {
    **dict.fromkeys(("postgres", "postgresql", "postgis", "pgvector", "timescaledb", "timescaledb-ha"), (5432,)),
    **dict.fromkeys(("mariadb", "mysql", "mysql-server", "percona", "percona-server"), (3306,)),
    **dict.fromkeys(("redis", "valkey", "keydb", "dragonfly", "redis-stack", "redis-stack-server"), (6379,)),
    **dict.fromkeys(("mongo", "mongodb"), (27017,)),
    **dict.fromkeys(("elasticsearch", "opensearch"), (9200,)),
    **dict.fromkeys(("azure-sql-edge", "mssql-server"), (1433,)),
    "memcached": (11211,),
    "rabbitmq": (5672,),
    "clickhouse-server": (8123, 9000),
    "zookeeper": (2181,),
}
"""Servers that only their siblings need, with the ports that they have by default."""

_OTHER_STORES = ("cassandra", "couchdb", "crate", "etcd", "influxdb", "neo4j", "prometheus")


@dataclass(frozen=True, slots=True)
class Note:
    """A difference between the Compose file and the document; it never has a secret."""

    subject: str
    weight: Weight
    text: str


@dataclass(frozen=True, slots=True)
class LocalFile:
    """A file of the user's computer; `text` is None unless it is UTF-8."""

    text: str | None
    size: int
    mode: int = 0o644
    user: int = 0
    group: int = 0

    @property
    def is_private(self) -> bool:
        """Whether others may not read it."""
        return not self.mode & 0o004


@dataclass(frozen=True, slots=True)
class Source:
    """What is at a path. A folder has its `files` by their relative paths, and a file is its own, at "".

    What is `too_large` for an application's files has none.
    """

    kind: Literal["missing", "file", "folder", "other"]
    files: Mapping[str, LocalFile] = field(default_factory=dict)
    too_large: bool = False


@dataclass(frozen=True, slots=True)
class Project:
    """The output of `docker compose config`, the `folder` of its first file, and a way to `look` at paths.

    `images` has what the registries have told of the images that it names.
    """

    data: Data
    folder: str
    look: Callable[[str], Source]
    images: Mapping[str, ImageFacts] = field(default_factory=dict)

    def facts(self, image: str) -> ImageFacts | None:
        """What the registry has told of an image, or else what is well known."""
        return self.images.get(image) or well_known_facts(image)


@dataclass(frozen=True, slots=True)
class Target:
    """Where the applications will run, and where the document and its secrets will be.

    `web` is the service and port that get the `domain`. `host_paths` are those that the settings allow.
    `platform` is that of the machines, if it is known.
    """

    environment: str
    folder: str
    secrets: str
    docker: bool = False
    domain: str = ""
    web: tuple[str, int] | None = None
    host_paths: tuple[str, ...] = ()
    platform: str = ""

    def relative(self, path: str) -> str:
        """A path as the document has it: from its own folder, unless they only share the root."""
        if posixpath.commonpath((path, self.folder)) == "/":
            return path
        relative = posixpath.relpath(path, self.folder)
        return f"./{relative}" if relative.startswith("~") else relative


@dataclass(slots=True)
class Service:
    """A service with the `fields` of its application so far. What is not taken out of `unread` is left out."""

    key: str
    spec: Mapping[str, Any]
    name: str = ""
    replicas: int = 1
    fields: Data = field(default_factory=dict)
    notes: list[Note] = field(default_factory=list)
    texts: list[str] = field(default_factory=list)
    """The contents of its mounted files."""
    built_texts: list[str] = field(default_factory=list)
    """The contents of files that its build copies."""
    copying_paths: set[str] = field(default_factory=set)
    """The paths of the volumes into which Docker copies what the image has there."""
    build: Data | None = None
    base: str = ""
    """The image that it runs, or builds on."""
    facts: ImageFacts = field(default_factory=ImageFacts)
    runs_once: bool | None = False
    """None if nothing tells."""
    file_bytes: int = 0
    unread: set[str] = field(init=False)

    def __post_init__(self) -> None:
        self.unread = set(self.spec)

    def take(self, key: str, default: Any = None) -> Any:
        """The value of a key, for which the caller now answers."""
        self.unread.discard(key)
        return default if self.spec.get(key) is None else self.spec[key]

    def note(self, weight: Weight, text: str) -> None:
        self.notes.append(Note(self.key, weight, text))

    @property
    def env(self) -> Data:
        variables: Data = self.fields.setdefault("env", {})
        return variables

    @property
    def program(self) -> str:
        """The image's name without registry, owner and tag; "" for one that is built."""
        return "" if self.build else image_program(self.spec)

    @property
    def is_database(self) -> bool:
        """Whether it is the server of a database's image, and no script that uses its clients."""
        program = image_program({"image": self.base})
        is_script = any(map(SHELL.fullmatch, [*self.fields["entrypoint"], *self.fields.get("command", ())][:1]))
        is_client = self.runs_once or (
            is_script and not re.search(r"entrypoint|server|mysqld |mongod ", str(self.words))
        )
        return (program in DATABASES or program in _OTHER_STORES) and not is_client

    @property
    def words(self) -> list[str]:
        """The words of its entry point, command and probe."""
        probe = self.fields.get("probe", {}).get("command", ())
        return [*self.fields.get("entrypoint", ()), *self.fields.get("command", ()), *probe]


def image_program(spec: Mapping[str, Any]) -> str:
    """The last part of the name of a service's image, such as "postgres"."""
    return str(spec.get("image", "")).partition("@")[0].rpartition("/")[2].partition(":")[0]
