"""What a new minor version of Kubernetes removes, and which of those APIs are still in use."""

from __future__ import annotations

from collections.abc import Mapping

from core.cluster.context import ClusterContext
from core.kube.objects.deprecated_apis import DeprecatedApi, describe_users, requested_apis
from core.model.schema.versions import minor_of, version_order


def removal_notes(context: ClusterContext, installed: Mapping[str, str]) -> list[str]:
    """A note, with its source, for everything that the upgrade's minor versions remove."""
    before, after = map(version_order, _minors(context, installed))
    return [
        f"Kubernetes {minor} removes {removal.what} – {removal.source}"
        for minor, removals in context.artifacts.table.removals.items()
        if before < version_order(minor) <= after
        for removal in removals
    ]


def _minors(context: ClusterContext, installed: Mapping[str, str]) -> tuple[str, str]:
    """Kubernetes' minor version before and after; the same if none was running yet."""
    after = context.blueprint.versions["kubernetes"]
    return minor_of(installed.get("kubernetes", after)), minor_of(after)


async def removed_apis_in_use(context: ClusterContext, installed: Mapping[str, str]) -> list[str]:
    """A sentence for each API that clients still use and the new version does not serve."""
    before, after = _minors(context, installed)
    if before == after:
        return []
    cluster = await context.api()
    requested = {api for text in await cluster.fetch_from_all("/metrics") for api in requested_apis(text.decode())}
    return [await _describe(context, api) for api in sorted(requested) if api.is_removed_in(after)]


async def _describe(context: ClusterContext, api: DeprecatedApi) -> str:
    users = await describe_users(await context.api(), api)
    text = f"{api.api_version} {api.resource} is still used, and Kubernetes {api.removed} does not serve it any more"
    return f"{text}: {users}" if users else text
