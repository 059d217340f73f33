"""Reads a Compose file through `docker compose config`, and the files that it mounts. No engine is asked."""

from __future__ import annotations

import json
import os
import re
import shutil
import stat
from collections.abc import Iterator, Sequence
from contextlib import suppress
from functools import cache
from itertools import islice
from pathlib import Path
from typing import Literal

from core.model.compose.conversion import ALL, unescaped
from core.model.compose.mounts import MAX_FILES
from core.model.compose.project import LocalFile, Note, Project, Source
from core.model.schema.container_settings import MAX_FILE_BYTES
from core.store.home import expand_path
from core.support.errors import Refusal
from core.support.programs import run
from core.support.redact import redact

_PROGRAMS = (("docker", "compose"), ("docker-compose",))
_UNSET = re.compile(r'The \\?"(\w+)\\?" variable is not set')
"""Source: compose-spec/compose-go, template/template.go."""

_ECHO = re.compile(r"(?s)(in variable name|unterminated quoted value) .*")
"""Compose repeats what it cannot read of `.env` or an `env_file`, passwords too (compose-go, dotenv/parser.go)."""

_OTHER_ENCODING = re.compile(r"\\x00|UTF-8 octet|control characters are not allowed")
_MAX_FOLDERS = 1000

_USUAL_NAMES = ("compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml")
_OVERRIDES = tuple(f"{name}.override.{suffix}" for name in ("compose", "docker-compose") for suffix in ("yml", "yaml"))
"""In the order of preference (compose-go, cli/options.go, `DefaultFileNames` and `DefaultOverrideFileNames`)."""

_CHOICE = re.compile(r"""(?m)^[ \t]*(?:export )?COMPOSE_FILE[ \t]*=[ \t]*["']?([^\s"']*)""")


async def read_project(files: Sequence[str]) -> tuple[Project, list[Note]]:
    """The project of these files, each over those before it, and what Compose has left out of it.

    A single file gets the overrides that Compose would find by itself.

    Raises:
        Refusal: Compose is missing, or does not accept them.
    """
    named = [absolute(file) for file in files]
    paths = named if named[1:] else _with_overrides(named[0])
    for path in (path for path in paths if not path.is_file()):
        raise Refusal("there is no such file", where=str(path), fix="name a Compose file, such as compose.yaml")
    command = (*await _program(), *(f"--file={path}" for path in paths), "config")
    parsed = await run(*command, "--format=json", check=False)
    if parsed.status:
        is_encoding = _OTHER_ENCODING.search(parsed.stderr)
        fix = "save that file as UTF-8" if is_encoding else "`docker compose config` must accept it"
        raise Refusal(_complaint(parsed.stderr), where=files[-1] if paths == named else str(paths[-1]), fix=fix)
    profiles = (await run(*command, "--profiles")).stdout.split()
    project = project_of(parsed.stdout, paths[0].parent)
    return project, [*unset_variables(parsed.stderr), *_unused(project, profiles), *_overrides(named, paths)]


def _with_overrides(file: Path) -> list[Path]:
    """The files that a plain `docker compose up` reads in this file's folder, if it is the first of them."""
    chosen = [absolute(str(file.parent / name)) for name in _chosen_files(file.parent).split(os.pathsep) if name]
    if file in chosen[:1]:
        return chosen
    overrides = [path for name in _OVERRIDES if (path := file.with_name(name)).is_file()]
    return [file, *overrides[:1]] if file.name in _USUAL_NAMES and not chosen else [file]


def _chosen_files(folder: Path) -> str:
    """COMPOSE_FILE, also from `.env`; Compose itself reports one that it cannot read."""
    file = look(str(folder / ".env")).files.get("")
    assigned = _CHOICE.findall(file.text or "") if file else []
    return os.environ.get("COMPOSE_FILE", assigned[-1] if assigned else "")


def absolute(path: str) -> Path:
    """A path without `..`; like Compose, it does not follow links."""
    return Path(os.path.normpath(expand_path(path).absolute()))


def project_of(printed: str, folder: Path) -> Project:
    """The project that Compose has printed as JSON."""
    return Project(unescaped(json.loads(printed)), str(folder), cache(look))


async def _program() -> tuple[str, ...]:
    """The first `docker-compose`, in Python, prints no JSON."""
    for program in (program for program in _PROGRAMS if shutil.which(program[0])):
        version = await run(*program, "version", "--short", check=False)
        if not version.status and not re.match(r"v?1\.", version.stdout):
            return program
    fix = "install Docker Compose 2 or later, such as Debian 13's docker-compose; it needs no engine"
    raise Refusal("Compose files are read by `docker compose`, which this computer lacks", fix=fix)


def _complaint(output: str) -> str:
    lines = [line.strip() for line in output.splitlines() if "level=warning" not in line]
    unset = "".join(f"; {note.text}" for note in unset_variables(output))
    return redact(_ECHO.sub(r"\1", " ".join(filter(None, lines))))[:600] + unset


def unset_variables(output: str) -> Iterator[Note]:
    """A note for the variables that Compose has missed, if there are any."""
    if names := dict.fromkeys(_UNSET.findall(output)):
        yield Note(ALL, "to do", f"not set, and so empty: {', '.join(names)} – `.env` beside the file can have them")


def _unused(project: Project, profiles: Sequence[str]) -> Iterator[Note]:
    services = (project.data.get("services") or {}).values()
    if unused := sorted(set(profiles) - {name for spec in services for name in spec.get("profiles", ())}):
        yield Note(ALL, "changed", f"without the profiles {', '.join(unused)}; COMPOSE_PROFILES chooses some")


def _overrides(named: Sequence[Path], paths: Sequence[Path]) -> Iterator[Note]:
    if added := ", ".join(path.name for path in paths[len(named) :]):
        yield Note(ALL, "changed", f"with {added}, as under Compose; COMPOSE_FILE={named[0].name} leaves that out")
    elif unread := [name for name in _OVERRIDES if (path := named[0].with_name(name)).is_file() and path not in paths]:
        yield Note(ALL, "changed", f"without {unread[0]}, as under Compose with these files")


def look(path: str) -> Source:
    """What is at a path; a folder that cannot be read, such as the data that a container has left, is too large."""
    try:
        mode = Path(path).stat().st_mode
        if stat.S_ISDIR(mode):
            return _folder(Path(path))
        return _source("file", {"": Path(path)}) if stat.S_ISREG(mode) else Source("other")
    except (FileNotFoundError, NotADirectoryError):
        return Source("missing")
    except OSError:
        return Source("other")


def _folder(folder: Path) -> Source:
    with suppress(OSError):
        return _source(
            "folder", {path.relative_to(folder).as_posix(): path for path in islice(_files(folder), MAX_FILES + 1)}
        )
    return Source("folder", too_large=True)


def _source(kind: Literal["file", "folder"], paths: dict[str, Path]) -> Source:
    if len(paths) > MAX_FILES or sum(path.stat().st_size for path in paths.values()) > MAX_FILE_BYTES:
        return Source(kind, too_large=True)
    return Source(kind, {name: _file(path) for name, path in paths.items()})


def _files(folder: Path) -> Iterator[Path]:
    """Raises `OSError` for anything but files and folders: in a container, a link leads elsewhere than here."""
    folders = [folder]
    for path in (path for place in folders for path in place.iterdir()):
        mode = path.lstat().st_mode
        if stat.S_ISREG(mode):
            yield path
        elif stat.S_ISDIR(mode) and len(folders) < _MAX_FOLDERS:
            folders.append(path)
        else:
            raise OSError(f"{folder} has more than a few plain files")


def _file(path: Path) -> LocalFile:
    content, status = path.read_bytes(), path.stat()
    rights = status.st_mode & 0o777, status.st_uid, status.st_gid
    try:
        return LocalFile(None if b"\0" in content else content.decode(), len(content), *rights)
    except UnicodeDecodeError:
        return LocalFile(None, len(content), *rights)
