"""Docker copies an image's files into an empty volume, and a pod does not: a job does it for the claims that need it.

A job has its application's mounts, which hide those files, so it belongs to an application of its own.
"""

from __future__ import annotations

import re
import shlex
from collections.abc import Collection, Mapping, Sequence

from core.model.compose.dockerfile import copies
from core.model.compose.names import label
from core.model.compose.order import IDLE
from core.model.compose.project import Project, Service
from core.model.host_data import is_within

_SHIPPED = re.compile(
    r"(?!.*/(data|storage)/).*/(apps?|src|web|sites|themes|templates|modules|extensions|plugins|static\w*|assets|public"
    r"|dist|node_modules|vendor|conf|conf\.d|nginx|apache2)"
)
"""Paths at which images tend to have code or settings. Those for data are empty, or filled by the program."""

_PROXIES = ("nginx", "caddy", "httpd")
_MOUNTED = "/gondolier-claims"
_FILL = (
    'fill() { [ -d "$1" ] || return 0; '
    '[ -e "$2/.filling" ] || [ -z "$(ls -A "$2" | grep -vx lost+found)" ] || return 0; '
    'touch "$2/.filling" && cp -a "$1/." "$2" && rm "$2/.filling"; }'
)
"""Copies only into an empty claim; the mark makes it repeat a copy that was cut off."""


def fillers(services: Sequence[Service], project: Project, reserved: Collection[str]) -> list[Service]:
    """The applications that fill claims; all that mount such a claim come `after` its filler."""
    added: list[Service] = []
    taken, filled = {*reserved, *(service.name for service in services)}, set[str]()
    # Of those that share a claim, the user's own image is likeliest to have the files, and a proxy only serves them.
    for service in sorted(services, key=lambda service: (not service.build, service.program in _PROXIES)):
        claims = {claim: path for claim, path in _shipped(service, project).items() if claim not in filled}
        if claims:
            added.append(filler := _filler(service, claims, label(f"{service.name}-files", taken)))
            taken.add(filler.name)
            filled.update(claims)
            _start_after(services, filler.name, claims)
    return added


def _shipped(service: Service, project: Project) -> dict[str, str]:
    """The paths at which its image may have files, by the claims that hide them."""
    places = [copy.place for copy in copies(service.build, project) if copy.is_final] if service.build else []
    return {
        volume["claim"]: path
        for path, volume in service.fields["volumes"].items()
        if path in service.copying_paths and volume["kind"] == "claim"
        if _SHIPPED.fullmatch(path)
        or path == f"/opt/{service.program}"
        or any(is_within(place, path) for place in places)
    }


def _filler(service: Service, claims: Mapping[str, str], name: str) -> Service:
    own = service.fields
    calls = (f"fill {shlex.quote(path)} {_MOUNTED}/{claim}" for claim, path in claims.items())
    job = {"name": "fill", "entrypoint": ["/bin/sh", "-c", f"{_FILL}; {' && '.join(calls)}"], "before_version": True}
    volumes = {
        f"{_MOUNTED}/{claim}": {"kind": "claim", "claim": claim, "size": own["volumes"][path]["size"]}
        for claim, path in claims.items()
    }
    fields = {"image": own.get("image"), "build": own.get("build"), "entrypoint": ["/bin/sh", *IDLE], "user": "root"}
    paths = ", ".join(claims.values())
    service.note("changed", f"{name} copies the image's files in {paths} into empty claims, with its `sh` and `cp`")
    return Service(
        name,
        {},
        name,
        fields=fields | {"volumes": volumes, "jobs": [job]},
        build=service.build,
        facts=service.facts,
        runs_once=True,
    )


def _start_after(services: Sequence[Service], filler: str, claims: Collection[str]) -> None:
    for service in services:
        if any(volume.get("claim") in claims for volume in service.fields["volumes"].values()):
            service.fields["after"].append(filler)
