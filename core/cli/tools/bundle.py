"""`gondolier bundle`."""

from __future__ import annotations

from pathlib import Path

import click

from core.api.home.artifacts import BundleOptions
from core.cli.arguments import (
    architecture_option,
    environment_argument,
)
from core.cli.output import print_progress
from core.cli.running import json_option, print_result, run


def _image_names(_context: click.Context, _option: click.Parameter, names: tuple[str, ...]) -> tuple[str, ...]:
    if not names:
        return ()
    from pydantic import TypeAdapter, ValidationError

    from core.model.schema.image_reference import ImageReference

    try:
        return TypeAdapter(tuple[ImageReference, ...]).validate_python(names)
    except ValidationError as error:
        raise click.BadParameter(
            f"{error.errors()[0]['input']!r} is not an image reference, such as nginx:1.29"
        ) from None


@click.command()
@environment_argument
@click.argument("file", type=click.Path(dir_okay=False, path_type=Path))
@architecture_option()
@click.option(
    "--image", "extra_images", multiple=True, callback=_image_names, help="An additional image for all nodes."
)
@click.option("--without-packages", is_flag=True, help="The machines get packages from their own apt sources.")
@json_option
def bundle(
    environment: str, file: Path, *, arch: str, extra_images: tuple[str, ...], without_packages: bool, as_json: bool
) -> None:
    """Write everything that a deployment of ENVIRONMENT downloads to a new FILE, for a closed network.

    To deploy from it, add `bundle: FILE` to the document.
    """
    options = BundleOptions(arch, extra_images, not without_packages)
    message = run(lambda backend: backend.artifacts.bundle(environment, file, options, print_progress))
    print_result(message, as_json=as_json, environment=environment, file=str(file))
