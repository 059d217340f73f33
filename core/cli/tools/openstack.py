"""`gondolier orphans` and `gondolier image`: leftovers in clouds, and images for cloud machines."""

from __future__ import annotations

import shutil
import subprocess
import sys
from collections.abc import Sequence
from dataclasses import asdict
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

from core.api.home.distributions import BUILDER, DISTRIBUTIONS
from core.cli.arguments import (
    Choice,
    architecture_option,
)
from core.cli.output import columns, confirm, prompt, say
from core.cli.prompts import at_terminal
from core.cli.running import REFUSED, json_option, print_json, print_result, run, stop
from core.model.schema.versions import VERSIONS, is_supported
from core.support.spelling import counted

if TYPE_CHECKING:
    from core.api.home.orphans import Orphan


@click.command(name="orphans")
@click.option("--cloud", "clouds", multiple=True, help="A cloud of clouds.yaml; by default those of the environments.")
@click.option("--region", help="The region of these clouds, where it is not the one of clouds.yaml.")
@click.option("--project", help="The project in these clouds, where it is not the one of clouds.yaml.")
@click.option("--remove", is_flag=True, help="Remove what this home left; what others left, only where --id names it.")
@click.option("--id", "ids", multiple=True, help="Only the environment with this id.")
@click.option("--volumes", is_flag=True, help="With --remove and --id: also delete the volumes of claims.")
@click.option("-y", "--yes", is_flag=True, help="Do not ask.")
@json_option
def orphans_(
    clouds: Sequence[str],
    *,
    region: str | None,
    project: str | None,
    remove: bool,
    ids: Sequence[str],
    volumes: bool,
    yes: bool,
    as_json: bool,
) -> None:
    """List cloud objects that have Gondolier's ownership mark but belong to no environment of this home."""
    if (region or project) and not clouds:
        raise click.UsageError("--region and --project apply to a cloud that --cloud names")
    if volumes and not (remove and ids):
        raise click.UsageError("--volumes deletes data, so it needs --remove and the environment's --id")
    from core.model.schema.providers import OpenStack

    providers = [OpenStack(cloud=cloud, region=region, project=project) for cloud in clouds]
    orphans = [orphan for orphan in run(lambda backend: backend.orphans.find(providers)) if not ids or orphan.id in ids]
    if as_json:
        print_json([_as_json(orphan) for orphan in orphans])
    else:
        for line in _lines(orphans):
            say(line)
    to_remove = [orphan for orphan in orphans if (orphan.ours or orphan.id in ids) and (orphan.objects or volumes)]
    if not remove or not to_remove:
        return
    if not yes and not _confirmed(to_remove, volumes=volumes):
        stop(REFUSED, "refused: nothing was removed")
    run(lambda backend: backend.orphans.remove(to_remove, _report, volumes=volumes))


def _report(text: str, level: str = "info") -> None:
    say(text, err=True)


def _confirmed(orphans: Sequence[Orphan], *, volumes: bool) -> bool:
    """Whether the user wants them removed: on a terminal, each environment's name must be typed."""
    names = ", ".join(
        f"{orphan.environment} ({orphan.id}, {counted(len(orphan.objects), 'object')})" for orphan in orphans
    )
    claims = " and the volumes of their claims" if volumes else ""
    if not at_terminal():
        return confirm(f"Remove {names}{claims}?")
    say(f"This removes {names} for good, with the data on their machines{claims}.", err=True)
    environments = dict.fromkeys(orphan.environment for orphan in orphans)
    return all(prompt(f"Type {name} to remove it") == name for name in environments)


def _as_json(orphan: Orphan) -> dict[str, object]:
    return {key: value for key, value in asdict(orphan).items() if key != "provider"}


def _lines(orphans: Sequence[Orphan]) -> list[str]:
    if not orphans:
        return ["no orphans found"]
    header = ["cloud", "environment", "id", "made from", "objects"]
    rows = [
        [
            orphan.cloud,
            orphan.environment,
            orphan.id,
            "this home" if orphan.ours else "another home",
            str(len(orphan.objects) + len(orphan.kept)),
        ]
        for orphan in orphans
    ]
    details = [
        f"  {orphan.id}  {description}"
        for orphan in orphans
        for description in (*orphan.objects, *(f"kept: {kept}" for kept in orphan.kept))
    ]
    return [*columns([header, *rows]), *details]


class _Version(Choice):
    """A supported minor version, or a patch version of one."""

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> Any:
        return value if is_supported(value) else super().convert(value, param, ctx)


@click.command()
@click.argument("directory", type=click.Path(file_okay=False, path_type=Path))
@click.option(
    "--version",
    "minors",
    multiple=True,
    type=_Version(VERSIONS),
    help="Kubernetes minor versions, or patch versions of them; by default all minor ones.",
)
@architecture_option(amd64="x86_64", arm64="aarch64")
@click.option("--system", default="debian-12", type=Choice(list(DISTRIBUTIONS)), show_default=True)
@click.option("--build", is_flag=True, help=f"Build the image now; needs {BUILDER} of diskimage-builder.")
@json_option
def image(directory: Path, minors: Sequence[str], *, arch: str, system: str, build: bool, as_json: bool) -> None:
    """Write to DIRECTORY the files from which diskimage-builder builds a cloud image that includes Kubernetes."""
    if build and shutil.which(BUILDER) is None:
        stop(REFUSED, f"refused: {BUILDER} is not installed – pip install diskimage-builder, or leave out --build")
    image_build = run(lambda backend: backend.artifacts.image(directory, minors or VERSIONS, arch, system))
    say(
        f"{directory}: {counted(len(image_build.artifacts), 'artifact')} baked, {', '.join(image_build.artifacts)}",
        err=as_json,
    )
    file = directory / f"gondolier-{system}.qcow2"
    if build:
        _build(directory, as_json=as_json)
    message = (
        f"{file} is ready: openstack image create --file …" if build else f"build the image with: {image_build.command}"
    )
    fields = {"directory": str(directory), "artifacts": list(image_build.artifacts), "command": image_build.command}
    print_result(message, as_json=as_json, **fields, file=str(file) if build else None)


def _build(directory: Path, *, as_json: bool) -> None:
    completed = subprocess.run(["sh", str(directory / "build.sh")], stdout=sys.stderr if as_json else None, check=False)
    if completed.returncode:
        stop(completed.returncode, f"failed: {BUILDER} ended with {completed.returncode}")
