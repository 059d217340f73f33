"""`gondolier orphans` and `gondolier image`: leftovers in clouds, and images for cloud machines."""

from __future__ import annotations

import asyncio
import shutil
import subprocess
from collections.abc import Sequence
from dataclasses import asdict
from pathlib import Path
from typing import TYPE_CHECKING

import click

from core.api.home.distributions import BUILDER, DISTRIBUTIONS
from core.cli.output import columns, confirm, prompt, say
from core.cli.prompts import at_terminal
from core.cli.running import REFUSED, json_option, print_json, run, stop
from core.model.schema.versions import VERSIONS

if TYPE_CHECKING:
    from core.api.home.orphans import Orphan


@click.command(name="orphans")
@click.option("--cloud", "clouds", multiple=True, help="A cloud of clouds.yaml; by default those of the environments.")
@click.option("--region", help="The region of these clouds, where it is not the one of clouds.yaml.")
@click.option("--project", help="The project in these clouds, where it is not the one of clouds.yaml.")
@click.option("--remove", is_flag=True, help="Remove what this home left; what others left, only where --id names it.")
@click.option("--id", "ids", multiple=True, help="Only the environment with this id.")
@click.option("--yes", is_flag=True, help="Do not ask.")
@json_option
def orphans_(
    clouds: Sequence[str],
    *,
    region: str | None,
    project: str | None,
    remove: bool,
    ids: Sequence[str],
    yes: bool,
    as_json: bool,
) -> None:
    """List what carries Gondolier's mark in a cloud and belongs to no environment of this home."""
    if (region or project) and not clouds:
        raise click.UsageError("--region and --project are of a cloud that --cloud names")
    from core.model.schema.providers import OpenStack

    providers = [OpenStack(cloud=cloud, region=region, project=project) for cloud in clouds]
    found = [one for one in run(lambda backend: backend.orphans.find(providers)) if not ids or one.id in ids]
    if as_json:
        print_json([_shown(one) for one in found])
    else:
        for line in _lines(found):
            say(line)
    going = [one for one in found if one.ours or one.id in ids]
    if not remove or not going:
        return
    if not yes and not _confirmed(going):
        stop(REFUSED, "refused: nothing was removed")
    run(lambda backend: backend.orphans.remove(going, lambda text, level="info": say(text, err=True)))


def _confirmed(going: Sequence[Orphan]) -> bool:
    """Whether the user wants them removed: on a terminal, each environment's name must be typed."""
    names = ", ".join(f"{one.environment} ({one.id}, {len(one.objects)} objects)" for one in going)
    if not at_terminal():
        return confirm(f"Remove {names}?")
    say(f"This removes {names} for good, with the data on their machines.", err=True)
    environments = dict.fromkeys(one.environment for one in going)
    return all(prompt(f"Type {name} to remove it") == name for name in environments)


def _shown(one: Orphan) -> dict[str, object]:
    return {key: value for key, value in asdict(one).items() if key != "provider"}


def _lines(found: Sequence[Orphan]) -> list[str]:
    if not found:
        return ["no orphans found"]
    head = ["cloud", "environment", "id", "made from", "objects"]
    rows = [
        [one.cloud, one.environment, one.id, "this home" if one.ours else "another home", str(len(one.objects))]
        for one in found
    ]
    details = [f"  {one.id}  {words}" for one in found for words in one.objects]
    return [*columns([head, *rows]), *details]


@click.command()
@click.argument("directory", type=click.Path(file_okay=False, path_type=Path))
@click.option("--version", "minors", multiple=True, type=click.Choice(VERSIONS), help="Kubernetes minors; all of them.")
@click.option("--arch", default="x86_64", type=click.Choice(["x86_64", "aarch64"]), show_default=True)
@click.option("--system", default="debian-12", type=click.Choice(list(DISTRIBUTIONS)), show_default=True)
@click.option("--build", is_flag=True, help=f"Build the image now; needs {BUILDER} of diskimage-builder.")
def image(directory: Path, minors: Sequence[str], *, arch: str, system: str, build: bool) -> None:
    """Write to DIRECTORY the files from which diskimage-builder builds a cloud image that includes Kubernetes."""
    if build and shutil.which(BUILDER) is None:
        stop(REFUSED, f"refused: {BUILDER} is not installed – pip install diskimage-builder, or leave out --build")
    baked = run(lambda backend: backend.artifacts.image(directory, minors or VERSIONS, arch, system))
    say(f"{directory}: {len(baked.artifacts)} artifacts baked, {', '.join(baked.artifacts)}")
    if not build:
        say(f"build the image with: {baked.command}")
        return
    done = asyncio.run(_built(directory))
    if done:
        stop(done, f"failed: {BUILDER} ended with {done}")
    say(f"{directory / f'gondolier-{system}.qcow2'} is ready: openstack image create --file …")


async def _built(directory: Path) -> int:
    done = await asyncio.to_thread(subprocess.run, ["sh", str(directory / "build.sh")], check=False)
    return done.returncode
