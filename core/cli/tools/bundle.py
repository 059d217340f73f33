"""`gondolier bundle`."""

from __future__ import annotations

from pathlib import Path
from typing import TYPE_CHECKING

import click

from core.cli.output import say
from core.cli.running import run
from core.store.home import require_new_file

if TYPE_CHECKING:
    from core.backend import Backend


def _image_names(_context: click.Context, _option: click.Parameter, names: tuple[str, ...]) -> tuple[str, ...]:
    from pydantic import TypeAdapter, ValidationError

    from core.model.schema.image_reference import ImageReference

    try:
        return TypeAdapter(tuple[ImageReference, ...]).validate_python(names)
    except ValidationError as error:
        raise click.BadParameter(f"{error.errors()[0]['input']!r} is no image reference, such as nginx:1.29") from None


@click.command()
@click.argument("environment")
@click.argument("file", type=click.Path(dir_okay=False, path_type=Path))
@click.option(
    "--arch", type=click.Choice(["amd64", "arm64"]), default="amd64", show_default=True, help="Of the machines."
)
@click.option("--image", "further", multiple=True, callback=_image_names, help="A further image for all nodes.")
@click.option("--without-packages", is_flag=True, help="The machines get packages from their own apt sources.")
def bundle(environment: str, file: Path, arch: str, further: tuple[str, ...], without_packages: bool) -> None:
    """Write everything that a deployment of ENVIRONMENT downloads to a new FILE, for a closed network.

    To deploy from it, add `bundle: FILE` to the document.
    """

    async def work(backend: Backend) -> str:
        from core.api.home.artifacts import BundleOptions
        from core.environment.bundles.writing import make_bundle

        declared = backend.records.document_to_deploy(environment)[0]
        require_new_file(file)
        async with backend.records.context(declared) as context:
            order = BundleOptions(arch, further, not without_packages)
            return await make_bundle(context, file, order, lambda text, level="info": say(text, err=True))

    say(run(work))
