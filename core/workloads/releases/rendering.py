"""What a chart makes of a release's values, without changing anything."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass, replace
from functools import partial
from itertools import filterfalse
from pathlib import Path

import msgspec
import yaml

from core.kube.client.api import Cluster, Object
from core.kube.helm.manifests import read_manifests
from core.kube.helm.program import cluster_flags
from core.kube.helm.storage import ChartMetadata, Release
from core.kube.objects.discovery import discover
from core.store.surroundings import surroundings
from core.support.decodable import decodable
from core.support.errors import Trouble
from core.support.redact.known import KnownSecrets
from core.workloads.object_reference import ObjectRef
from core.workloads.releases.helm import run_helm
from core.workloads.releases.hooks import is_hook
from core.workloads.releases.installed import by_name
from core.workloads.releases.schemas import refers_outside
from core.workloads.releases.values import Table


@dataclass(frozen=True, slots=True)
class Rendered:
    """The objects of a release, and its hooks; `failure` says why Helm would not install them now."""

    objects: dict[ObjectRef, Object]
    hooks: dict[ObjectRef, Object]
    failure: Trouble | None = None

    @property
    def manifests(self) -> list[Object]:
        """All that may be created."""
        return [*self.objects.values(), *self.hooks.values()]


@dataclass(frozen=True, slots=True)
class Request:
    """A release with its chart's archive and its values, among which are `secrets`."""

    name: ObjectRef
    chart: Path
    values: Table
    secrets: KnownSecrets

    async def run(self, command: str, *flags: str, timeout: float = 120.0, keep_open: Sequence[int] = ()) -> str:
        """The output of a command of Helm that takes a release and a chart."""
        # On a server, no grant covers what a schema refers to. Helm before 3.16 lacks the flag, and fails.
        is_unsafe = not surroundings().is_own and await asyncio.to_thread(refers_outside, self.chart)
        words = (command, self.name.name, str(self.chart), *flags, *(["--skip-schema-validation"] if is_unsafe else []))
        return await run_helm(
            *words, where=str(self.name), values=self.values, secrets=self.secrets, timeout=timeout, keep_open=keep_open
        )

    async def chart_title(self) -> str:
        """The chart's name and version, as `helm list` shows them."""
        about = yaml.load(await run_helm("show", "chart", str(self.chart), where=str(self.name)), yaml.BaseLoader)
        return ChartMetadata(about["name"], about["version"]).title


async def render(request: Request, capabilities: Sequence[str], *, upgrade: bool = False) -> Rendered:
    """Render without a cluster, which need not have the kinds of the chart's objects yet; `lookup` finds nothing."""
    flags = ("--namespace", request.name.namespace, "--skip-tests", "--is-upgrade" if upgrade else "--include-crds")
    return await _split(await request.run("template", *flags, *capabilities), request.name.namespace)


async def read_hooks(release: Release) -> dict[ObjectRef, Object]:
    """The hooks of a revision."""
    return (await _split("\n---\n".join(hook.manifest for hook in release.hooks or ()), release.namespace)).hooks


async def render_in_cluster(request: Request, cluster: Cluster, *, upgrade: bool, is_ready: bool) -> Rendered:
    """Render a release as closely to the real run as the cluster now allows.

    `is_ready` is whether Helm would upgrade the release. An earlier step may still define a kind, or remove an object
    that is in the way.
    """

    async def without_cluster() -> Rendered:
        return await render(request, await capability_flags(cluster), upgrade=upgrade)

    ways: list[Callable[[], Awaitable[Rendered]]] = [
        partial(_render_with_lookup, request, cluster, upgrade=upgrade),
        without_cluster,
    ]
    if is_ready:
        ways.insert(0, partial(_render_upgrade, request, cluster))
    failures: list[Trouble] = []
    for way in ways:
        try:
            return replace(await way(), failure=next(iter(failures), None))
        except Trouble as trouble:
            failures.append(trouble)
    raise failures[0]


async def _render_with_lookup(request: Request, cluster: Cluster, *, upgrade: bool) -> Rendered:
    """Render for a release that Helm would refuse to upgrade now; `.Release.Revision` is 1.

    Helm 3 takes the capabilities from the flags even here (helm/helm, cmd/helm/template.go, `ClientOnly`).
    """
    async with cluster_flags(cluster, request.name.namespace) as flags:
        return await render(request, ("--dry-run=server", *flags, *await capability_flags(cluster)), upgrade=upgrade)


async def _render_upgrade(request: Request, cluster: Cluster) -> Rendered:
    """Render like an upgrade, whose templates may look up the credentials that they have generated before."""
    async with cluster_flags(cluster, request.name.namespace) as flags:
        output = await request.run("upgrade", "--reset-values", "--dry-run=server", "--output=json", *flags)
    release = msgspec.json.decode(output, type=decodable(Release))
    hooks = (hook.manifest for hook in release.hooks or () if hook.events != ("test",))
    return await _split("\n---\n".join([release.manifest, *hooks]), request.name.namespace)


def version_flags(version: str) -> tuple[str, ...]:
    """The capabilities of a cluster that does not exist yet."""
    return "--kube-version", version


async def capability_flags(cluster: Cluster) -> tuple[str, ...]:
    """The capabilities of a cluster, for templates that ask for its version and its kinds."""
    about, kinds = await asyncio.gather(cluster.get("/version"), discover(cluster))
    names = sorted({name for kind in kinds for name in (kind.version, f"{kind.version}/{kind.kind}")})
    return *(version_flags(about["gitVersion"]) if about else ()), "--api-versions", ",".join(names)


async def _split(text: str, namespace: str) -> Rendered:
    manifests = await asyncio.to_thread(read_manifests, text, namespace)
    return Rendered(by_name(filterfalse(is_hook, manifests)), by_name(filter(is_hook, manifests)))
