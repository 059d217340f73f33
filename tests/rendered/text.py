"""Lays out what reaches a suite's machines as sections; one that is the same on several machines is written once."""

from __future__ import annotations

import base64
import hashlib
import re
from collections import defaultdict
from collections.abc import Iterable, Iterator
from functools import partial
from itertools import product
from pathlib import Path
from typing import Any

import yaml

from core.agent.main import PATH
from core.machines.state import DesiredState, File, combine
from core.providers.openstack.compute.userdata import FirstBoot, cloud_config
from tests.mirror import store
from tests.rendered.desired import Desired, collect
from tests.rendered.suites import CONTAINERS, Suite
from tests.vms.config_drive import NAME, USER

Section = tuple[str, str]
"""A title and its text."""

ROOT = Path(__file__).parents[2]

_SCRIPTS = ("core/machines/scripts/*.sh", "core/providers/mark.sh")
"""A deployment runs these over SSH; it does not install them, so their comments do not count."""

_IMAGE = ("core/providers/openstack/image/elements/*/*.yaml", "core/providers/openstack/image/elements/*/*.d/*")

_ENCODED_PLACEHOLDER = re.compile(r"\bP[A-Za-z0-9+/]{11,}={0,2}")
"""`<` and a letter are `P…` in base64."""

_DUMPER = getattr(yaml, "CSafeDumper", yaml.SafeDumper)


def render(suite: Suite) -> str:
    """The suite's text; a further document or kind of host adds only the sections that it changes."""
    sections = [_digests("scripts", _SCRIPTS), *(_virtual_machine() if suite.virtual else ())]
    for (number, document), (host, container) in product(enumerate(suite.documents, 1), CONTAINERS.items()):
        sections.append((f"DOCUMENT {number}, on {host}", ""))
        sections += _sections(collect(document, partial(suite.quirks, container)))
    text = "\n".join(f"=== {title}\n{body}".rstrip("\n") + "\n" for title, body in dict.fromkeys(sections))
    return _ENCODED_PLACEHOLDER.sub(_decoded, text)


def _sections(desired: Desired) -> Iterator[Section]:
    if desired.versions:
        yield "versions", _yaml(desired.versions)
        yield "versions that the tests build", _yaml(_built(desired.versions))
        yield "certificates", "\n".join(map(repr, desired.certificates))
    machines = defaultdict(list)
    for machine, states in desired.states.items():
        for section in _machine_sections(combine(states)):
            machines[section].append(machine)
    yield from sorted((f"{title} on {', '.join(names)}", body) for (title, body), names in machines.items())
    yield from sorted((f"{item['kind']} {item['metadata']['name']}", _yaml(item)) for item in desired.objects)
    yield from ((title, _yaml(settings)) for title, settings in desired.settings.items())


def _built(versions: dict[str, str]) -> dict[str, str]:
    """Some builds stand in for the table's version, and are bumped apart from it."""
    return {name: version for name, version in store.versions().items() if name in versions or name == "cni"}


def _machine_sections(state: DesiredState) -> Iterator[Section]:
    lists = {
        "packages": state.packages,
        "kernel modules": state.modules,
        "sysctls": [f"{key} = {value}" for key, value in state.sysctls.items()],
        "directories": [f"{folder.path} {folder.mode:o} {folder.owner}" for folder in state.directories],
        "programs": [f"{program.path}: {program.artifact} {program.version}" for program in state.binaries],
        "absent paths": state.absent,
    }
    yield from ((title, "\n".join(sorted(lines))) for title, lines in lists.items() if lines)
    for unit in state.units:
        fields = {"enabled": unit.enabled, "running": unit.running, "reads": sorted(set(unit.reads))}
        yield f"unit {unit.name}", _yaml(fields | {"reload": unit.reload})
    yield from ((_file_title(file, state), _content(file)) for file in state.files)


def _file_title(file: File, state: DesiredState) -> str:
    readers = [unit for unit in state.units if file.path in unit.reads]
    effects = [f"{'reloads' if unit.reload else 'restarts'} {unit.name}" for unit in readers]
    return f"file {file.path} ({', '.join([f'{file.mode:o} {file.owner}', *sorted(effects)])})"


def _content(file: File) -> str:
    """The units that run the agent have the digests of its parts."""
    return "the agent" if file.path == PATH else file.content.decode()


def _virtual_machine() -> Iterator[Section]:
    yield _digests("elements of the image", _IMAGE)
    yield "user data", cloud_config(FirstBoot(NAME, USER, "<host key>", "<public host key>", ["<login key>"], {}))


def _digests(title: str, patterns: Iterable[str]) -> Section:
    files = [file for pattern in patterns for file in _existing(pattern)]
    return title, "\n".join(f"{file.relative_to(ROOT)} {_digest(_without_comments(file))}" for file in files)


def _existing(pattern: str) -> list[Path]:
    files = sorted(ROOT.glob(pattern))
    assert files, f"no file matches {pattern}"
    return files


def _without_comments(file: Path) -> bytes:
    return re.sub(rb"(?m)^[ \t]*(#(?!!).*)?\n", b"", file.read_bytes())


def _digest(content: bytes) -> str:
    return hashlib.sha256(content).hexdigest()[:16]


def _decoded(match: re.Match[str]) -> str:
    text = base64.b64decode(match[0]) if len(match[0]) % 4 == 0 else b""
    return f"base64 of {text.decode()}" if re.fullmatch(rb"<[ -~]+>", text) else match[0]


def _yaml(value: Any) -> str:
    return str(yaml.dump(value, Dumper=_DUMPER, width=200))
