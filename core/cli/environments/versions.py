"""`gondolier versions`: known and installed versions, and newer version tables."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import asdict
from typing import TYPE_CHECKING

import click

from core.cli.command_group import HelpGroup
from core.cli.output import columns, say
from core.cli.running import json_option, print_json, print_result, run

if TYPE_CHECKING:
    from core.api.backend import BackendApi
    from core.api.home.versions import ClusterVersions


@click.group(cls=HelpGroup, invoke_without_command=True)
@json_option
@click.pass_context
def versions(context: click.Context, as_json: bool) -> None:
    """List the software versions that Gondolier knows, and those of all clusters; `update` adds newer ones."""
    if context.invoked_subcommand is not None:
        return
    known_versions = run(lambda backend: backend.versions.known())
    if as_json:
        print_json(asdict(known_versions))
        return
    rows = known_versions.kubernetes
    names = next(iter(rows.values()))
    for line in columns([["", *rows], *([name, *(row[name] for row in rows.values())] for name in names)]):
        say(line)
    if known_versions.clusters:
        say()
        header = ["cluster", "version", "kubernetes", "next deployment", "next minor"]
        for line in columns([header, *map(_row, known_versions.clusters)]):
            say(line)


@versions.command()
@click.argument("source", metavar="FILE|URL", type=click.Path(readable=False))
@click.option("--sha256", "digest", default="", help="The table's SHA-256, as its publisher states it.")
@json_option
def update(source: str, digest: str, as_json: bool) -> None:
    """Use the versions of a newer table, the file versions.yaml of a later release.

    Without --sha256, only shows what the table would bring.
    """

    async def work(backend: BackendApi) -> None:
        content, newer = await backend.versions.read(source)
        for version in newer:
            say(f"Kubernetes {version.minor}: {version.component} {version.before} → {version.after}", err=as_json)
        if newer:
            await backend.versions.accept(content, digest)
        message = "clusters get these versions with their next deployment" if newer else "nothing newer in this table"
        print_result(message, as_json=as_json, newer=[asdict(version) for version in newer])

    run(work)


def _row(cluster: ClusterVersions) -> list[str]:
    installed = cluster.installed.get("kubernetes", "–")
    brings = ", ".join(_changes(cluster.installed, cluster.next)) or "–"
    return [f"{cluster.environment}/{cluster.cluster}", cluster.version, installed, brings, *(cluster.minors or ["–"])]


def _changes(before: Mapping[str, str], after: Mapping[str, str]) -> Iterator[str]:
    return (f"{name} {before[name]} → {after[name]}" for name in before if before[name] != after.get(name))
