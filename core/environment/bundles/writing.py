"""Downloads what an environment needs, and writes it to a bundle."""

from __future__ import annotations

import asyncio
from collections.abc import Iterator
from pathlib import Path

from core.agent.common.quantities import size_text
from core.api.home.artifacts import BundleOptions
from core.cluster.spec.trusted_authorities import authority_host, read_authorities
from core.engine.step import Report
from core.environment.applications.charts import charts_of, render_charts
from core.environment.artifacts import open_artifacts
from core.environment.bundles.downloads import Downloads, required_downloads
from core.environment.context import EnvironmentContext
from core.machines.artifacts.checks import file_digest
from core.machines.bundle.archive import Index, image_member, program_member, write_bundle
from core.machines.bundle.images import ImageSource, copy_image
from core.machines.bundle.packages import download_packages, local_system
from core.model.schema.image_names import full_name, in_mirror
from core.model.schema.registry import MirrorLogin, Registry
from core.model.schema.secret import Credentials
from core.store.keys import open_private_file
from core.store.secrets import read_secret
from core.store.settings import read_settings
from core.support.errors import Refusal
from core.support.scratch import scratch_directory
from core.support.spelling import counted


async def make_bundle(context: EnvironmentContext, file: Path, options: BundleOptions, report: Report) -> str:
    """Write the bundle, completely or not at all, and describe it. No machine or cloud is asked.

    Raises:
        Refusal: the environment has no real machines, or something cannot be verified.
        Trouble: something cannot be downloaded.
    """
    context.load_components()
    if context.cloud.simulated or not (context.clusters or context.hosts):
        raise Refusal("it has no real machines, so it needs no bundle", where=context.name)
    index = Index(options.arch, local_system() if options.packages else "", tuple(map(full_name, options.further)))
    charts = await _charts(context, report)
    downloads = required_downloads(context, index.further)
    # Beside the bundle, where there must be space anyway.
    with scratch_directory(file.absolute().parent) as folder:
        files = charts | await _images(downloads, options.arch, folder, report)
        files |= await _programs(context, downloads, options.arch, report)
        if options.packages:
            report(f"downloading packages of {index.system}: {', '.join(sorted(downloads.packages))}")
            files |= await download_packages(sorted(downloads.packages), options.arch, folder / "apt")
        with open_private_file(file) as stream:
            await asyncio.to_thread(write_bundle, stream, index, files)
    digest = await asyncio.to_thread(file_digest, file)
    debs = sum(name.endswith(".deb") for name in files)
    packages = f"{counted(debs, 'package')} of {index.system}" if index.system else "no packages"
    programs, images = counted(len(downloads.artifacts), "program"), counted(len(downloads.images), "image")
    counts = f"{programs}, {images} and {packages} for {options.arch}"
    counts = f"{counted(len(charts), 'chart')}, {counts}" if charts else counts
    return f"{file}: {counts}, {size_text(file.stat().st_size)}\nSHA-256 {digest}"


async def _charts(context: EnvironmentContext, report: Report) -> dict[str, Path]:
    """The charts that are downloaded; all are rendered, for their images."""
    charts, files = charts_of(context, bundled=False), {}
    for release in (release for release in context.environment.releases() if not release.is_local):
        report(f"downloading the chart {release.source}")
        files[charts.member(release)] = await charts.archive(release)
    for cluster in context.clusters:
        await render_charts(context, charts, cluster)
    return files


async def _programs(context: EnvironmentContext, downloads: Downloads, arch: str, report: Report) -> dict[str, Path]:
    """From mirrors and publishers, even if the document already names the bundle."""
    if downloads.artifacts:
        report(f"downloading {', '.join(' '.join(artifact) for artifact in sorted(downloads.artifacts))}")
    artifacts = open_artifacts(read_settings(), context.artifacts.table)
    try:
        files = await asyncio.gather(*(artifacts.fetch(*artifact, arch) for artifact in sorted(downloads.artifacts)))
    finally:
        await artifacts.close()
    return {program_member(file.relative_to(artifacts.cache).as_posix()): file for file in files}


async def _images(downloads: Downloads, arch: str, folder: Path, report: Report) -> dict[str, Path]:
    files = {}
    for number, ((engine, image), registry) in enumerate(downloads.images.items()):
        report(f"downloading {image}")
        file = files[image_member(engine, image)] = folder / f"{number}.tar"
        await copy_image(image, list(image_sources(image, registry)), engine, arch, file)
    return files


def image_sources(image: str, registry: Registry) -> Iterator[ImageSource]:
    """The places at which machines would look for an image: the mirror, then its own registry."""
    if registry.mirror:
        name = in_mirror(image, registry.mirror)
        plain = registry.mirror.startswith("http://")
        yield ImageSource(name, plain, _authorities(name, registry), _login(registry.mirror_login))
    yield ImageSource(image, False, _authorities(image, registry), _login(registry.login_for(image)))


def _authorities(image: str, registry: Registry) -> bytes:
    return read_authorities(registry.ca) if registry.ca and authority_host(registry) == image.partition("/")[0] else b""


def _login(login: MirrorLogin | Credentials | None) -> str:
    return f"{login.username}:{read_secret(login.password)}" if login else ""
