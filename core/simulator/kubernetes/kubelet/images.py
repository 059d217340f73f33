"""The simulated behaviour of images: a table of well-known ones, and rules for the others."""

from __future__ import annotations

import hashlib
import math
import re
import shlex
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Literal

from pydantic import TypeAdapter, ValidationError

from core.model.databases import program_of
from core.model.images.facts import ImageFacts
from core.model.images.well_known import well_known_facts
from core.model.schema.image_reference import ImageReference
from core.simulator.kubernetes.unstructured import Object

Style = Literal["web", "redis", "database", "json", "klog", "dns", "plain", "quiet"]
"""The format of an image's log."""

FOREVER = math.inf


@dataclass(frozen=True, slots=True)
class Behaviour:
    """An image's program: its log format, its ports, and whether it keeps running or ends at once.

    Some images contain no `shell`, nor any other program.
    """

    style: Style = "plain"
    ports: tuple[int, ...] = ()
    serves: bool = True
    shell: bool = True


_IMAGES: dict[str, Behaviour] = {
    "nginx": Behaviour("web", (80,)),
    "httpd": Behaviour("web", (80,)),
    "apache": Behaviour("web", (80,)),
    "caddy": Behaviour("json", (80, 443, 2019)),
    "traefik": Behaviour("json", (80, 8080, 8000, 8443)),
    "haproxy": Behaviour("web", (80,)),
    "tomcat": Behaviour("web", (8080,)),
    "wordpress": Behaviour("web", (80,)),
    "drupal": Behaviour("web", (80,)),
    "ghost": Behaviour("json", (2368,)),
    "redis": Behaviour("redis", (6379,)),
    "valkey": Behaviour("redis", (6379,)),
    "memcached": Behaviour("quiet", (11211,)),
    "mysql": Behaviour("database", (3306,)),
    "mariadb": Behaviour("database", (3306,)),
    "postgres": Behaviour("database", (5432,)),
    "mongo": Behaviour("json", (27017,)),
    "influxdb": Behaviour("json", (8086,)),
    "elasticsearch": Behaviour("json", (9200,)),
    "grafana": Behaviour("json", (3000,)),
    "prometheus": Behaviour("json", (9090,)),
    "rabbitmq": Behaviour("plain", (5672, 15672)),
    "registry": Behaviour("json", (5000,)),
    "coredns": Behaviour("dns", (53, 8080, 8181, 9153), shell=False),
    "kube-controllers": Behaviour("klog", (9094,)),
    "pause": Behaviour("quiet", shell=False),
    "busybox": Behaviour("quiet", serves=False),
    "alpine": Behaviour("quiet", serves=False),
    "debian": Behaviour("quiet", serves=False),
    "ubuntu": Behaviour("quiet", serves=False),
    "hello-world": Behaviour("plain", serves=False, shell=False),
}
"""By the last part of the image's name. Other images keep running, and listen on the declared ports."""

_DEFAULT = Behaviour()
_JSON = Behaviour("json")
_MISSING_IMAGE_MARKERS = ("no-such", "does-not-exist")
_reference: TypeAdapter[str] = TypeAdapter(ImageReference)


def behaviour(image: str) -> Behaviour:
    """The behaviour of an image. Unknown images with names such as "api", "service" or "worker" log JSON."""
    name = program_of(image)
    if well_known := _IMAGES.get(name):
        return well_known
    return _JSON if any(part in ("api", "service", "worker", "backend") for part in name.split("-")) else _DEFAULT


def settings_of(image: str) -> Object:
    """What the image's configuration declares: that of a well-known image, or else nothing."""
    facts = well_known_facts(image) or ImageFacts()
    volumes, ports = ({key: dict[str, str]() for key in keys} for keys in (facts.volumes, facts.ports))
    return {"Volumes": volumes, "User": facts.user, "ExposedPorts": ports}


def has_shell(image: str) -> bool:
    """Whether the image contains a shell and other programs."""
    return behaviour(image).shell and "distroless" not in image


def starts_shell(container: Object) -> bool:
    """Whether a container's main process is a shell that waits for input."""
    words = [*(container.get("command") or ()), *(container.get("args") or ())]
    return (
        words in ([], ["sh"], ["bash"]) and not behaviour(container["image"]).serves and has_shell(container["image"])
    )


def is_invalid(image: str) -> bool:
    """Whether this is not a valid image reference."""
    try:
        _reference.validate_python(image)
    except ValidationError:
        return True
    return False


def pull_problem(image: str) -> str:
    """Why an image cannot be pulled, in containerd's words; empty if it can.

    Images with "no-such" or "does-not-exist" in their names cannot be pulled.
    """
    failed = f'failed to pull and unpack image "{image}": failed to resolve reference "{image}"'
    host, slash, _ = image.partition("/")
    if slash and (host.endswith(".invalid") or any(marker in host for marker in _MISSING_IMAGE_MARKERS)):
        return f'{failed}: failed to do request: Head "https://{host}/v2/": dial tcp: lookup {host}: no such host'
    if any(marker in image for marker in _MISSING_IMAGE_MARKERS):
        return f"{failed}: {image}: not found"
    return ""


def size_of(image: str) -> int:
    """The size of an image in bytes, derived from its name: between 5 and 200 million."""
    return 5_000_000 + _number(image) % 195_000_000


def image_id(image: str) -> str:
    """The digest by which the runtime knows an image."""
    return f"sha256:{hashlib.sha256(image.encode()).hexdigest()}"


def _number(text: str) -> int:
    return int.from_bytes(hashlib.blake2b(text.encode(), digest_size=6).digest(), "big")


def listens_on(container: Object) -> tuple[int, ...] | None:
    """The ports that a container listens on; None if they are unknown, which means any port."""
    if _only_waits(container):
        return ()
    declared = tuple(port["containerPort"] for port in container.get("ports") or ())
    image_ports = behaviour(container["image"]).ports
    return (*image_ports, *declared) or None


def _only_waits(container: Object) -> bool:
    """Whether the command is a script that starts no server."""
    words = [*(container.get("command") or ()), *(container.get("args") or ())]
    programs = [parts[0].rpartition("/")[2] for parts in map(_words, _STATEMENTS.split(_script(words))) if parts]
    return bool(programs) and all(program in (*_SHORT_COMMANDS, "exit", "false") for program in programs)


def _script(words: Sequence[str]) -> str:
    return words[-1] if len(words) > 1 and words[-2] in ("-c", "-ec", "-lc") else shlex.join(words)


def lifetime(container: Object, *, once: bool, init: bool) -> tuple[float, int]:
    """How many seconds a container's process runs, and its exit status.

    `once` means that the pod is not always restarted, so its work is assumed to end.
    """
    words = [*(container.get("command") or ()), *(container.get("args") or ())]
    if words and (implied := _parse_lifetime(words)) is not None:
        return implied
    if init or (once and not container.get("ports") and not container.get("tty")):
        return 1.0, 0
    if not behaviour(container["image"]).serves and not words and not container.get("tty"):
        return 0.2, 0
    return FOREVER, 0


def _parse_lifetime(words: Sequence[str]) -> tuple[float, int] | None:
    """The run time and exit status that a command implies; None if it implies nothing."""
    script, seconds = _script(words), 0.0
    for statement in _STATEMENTS.split(script):
        parts = _words(statement)
        if parts[:1] in (["while"], ["tail"], ["until"], ["exec"]):
            return FOREVER, 0
        if parts[:1] == ["sleep"] and len(parts) > 1:
            seconds += _seconds(parts[1])
        if (status := _status(parts)) is not None:
            return seconds, status
    plain = _words(script)[:1] and _words(script)[0].rpartition("/")[2] in _SHORT_COMMANDS
    return (seconds, 0) if seconds or plain else None


_STATEMENTS = re.compile(r"[;&|\n]+")
"""Separators of shell statements; the parts of a pipe run in parallel, and the last one sets the exit status."""

_SHORT_COMMANDS = ("echo", "true", "date", "ls", "printf", "env", "hostname", "cat", "sleep")
_STATUSES: Mapping[str, int] = {"true": 0, "false": 1}


def _status(parts: Sequence[str]) -> int | None:
    if parts[:1] == ["exit"]:
        return int(parts[1]) if len(parts) > 1 and parts[1].isdigit() else 0
    return _STATUSES.get(parts[0].rpartition("/")[2]) if parts else None


def _words(statement: str) -> list[str]:
    try:
        return shlex.split(statement)
    except ValueError:
        return statement.split()


def _seconds(text: str) -> float:
    units = {"s": 1.0, "m": 60.0, "h": 3600.0, "d": 86400.0}
    factor = units.get(text[-1:], 0.0)
    number = text[:-1] if factor else text
    return float(number) * (factor or 1.0) if number.replace(".", "", 1).isdigit() else FOREVER
