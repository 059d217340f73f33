"""Cloud objects with this program's mark that belong to no environment: found, and removed on request."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import asynccontextmanager
from typing import TYPE_CHECKING

from core.api.home.orphans import Orphan
from core.api.home.prompts import AskSecret
from core.engine.step import Report
from core.environment.access.logins import unlock_cloud
from core.model.schema.providers import OpenStack
from core.store.documents import parse_stored
from core.store.home import home_identity
from core.store.store import Store
from core.support.errors import Refusal, Trouble

if TYPE_CHECKING:
    from collections.abc import AsyncIterator

    from core.providers.openstack.client.calls import Calls
    from core.providers.openstack.objects.names import Marks

SHORT = 12
"""How many hexadecimal digits of an environment's id are in its mark."""


class Orphans:
    """Implements `OrphansApi`."""

    def __init__(self, store: Store, ask_secret: AskSecret | None = None) -> None:
        self._store = store
        self._ask_secret = ask_secret

    async def find(self, clouds: Sequence[OpenStack] = ()) -> list[Orphan]:
        clouds = clouds or clouds_of(self._store)
        if self._ask_secret is not None:
            for cloud in clouds:
                await unlock_cloud(cloud, self._ask_secret)
        return await orphans(self._store, clouds)

    async def remove(self, orphans: Sequence[Orphan], report: Report, *, volumes: bool = False) -> None:
        for orphan in orphans:
            refuse_known(self._store, orphan)
        try:
            for orphan in orphans:
                await remove_orphan(self._store, orphan, report, volumes=volumes)
        except Refusal as refusal:
            # Objects may be gone by now, so this is a failure.
            raise Trouble(refusal.what, where=refusal.where, fix=refusal.fix) from refusal


def clouds_of(store: Store) -> list[OpenStack]:
    """The clouds of this home's environments, each once."""
    clouds: dict[tuple[str, ...], OpenStack] = {}
    for record in store.environments.list():
        for provider in _providers(store, record.name, record.document):
            clouds.setdefault((provider.cloud, provider.region or "", provider.project or ""), provider)
    return list(clouds.values())


def _providers(store: Store, name: str, document: str | None) -> list[OpenStack]:
    texts = [text for text in (document, *(draft.document for draft in store.drafts.list(name))) if text]
    providers = []
    for text in texts:
        try:
            provider = parse_stored(text, name).provider
        except Trouble:
            # A document of another version must not hide the other clouds.
            continue
        if isinstance(provider, OpenStack):
            providers.append(provider)
    return providers


async def orphans(store: Store, clouds: Sequence[OpenStack]) -> list[Orphan]:
    """What these clouds have of environments that are not in this home's database.

    Raises:
        Refusal: there is no cloud to search.
    """
    if not clouds:
        fix = "name one of clouds.yaml with --cloud"
        raise Refusal("this home has no environment in a cloud", fix=fix)
    known_ids = {record.id.replace("-", "")[:SHORT] for record in store.environments.list()}
    home, leftovers = home_identity(store.home), []
    for provider in clouds:
        async with _entered(provider) as calls:
            for marks, (objects, kept) in (await _remains(calls)).items():
                if marks.identity not in known_ids:
                    # What was exported may live on in another home.
                    exports = store.operations.find(action="export", result="succeeded", environment=marks.environment)
                    is_ours = marks.home == home and not exports
                    leftovers.append(
                        Orphan(provider.cloud, marks.environment, marks.identity, is_ours, objects, provider, kept)
                    )
    return sorted(leftovers, key=lambda orphan: (orphan.cloud, not orphan.ours, orphan.environment, orphan.id))


def refuse_known(store: Store, orphan: Orphan) -> None:
    """Raises `Refusal` if the orphan has become an environment of this home since it was listed."""
    if orphan.id in {record.id.replace("-", "")[:SHORT] for record in store.environments.list()}:
        raise Refusal(f"{orphan.environment} belongs to an environment", fix="list the orphans again")


async def remove_orphan(store: Store, orphan: Orphan, report: Report, *, volumes: bool = False) -> None:
    """Remove an orphan, and verify that nothing is left.

    Raises:
        Refusal: it has become an environment of this home.
        Transient: something is still in use or being deleted.
    """
    from core.providers.openstack.provider import OpenStackCloud

    refuse_known(store, orphan)
    async with _entered(orphan.provider) as calls:
        left = [marks for marks in await _remains(calls) if marks.identity == orphan.id]
        if not left:
            report(f"cloud {orphan.cloud} has nothing left of {orphan.environment}: somebody else removed it")
        for marks in left:
            await OpenStackCloud(marks, orphan.provider, calls).remove_all(report, claims=volumes)


async def _remains(calls: Calls) -> dict[Marks, tuple[tuple[str, ...], tuple[str, ...]]]:
    """For each environment, the objects that its removal takes, and those that it keeps."""
    from core.providers.openstack.orphans import list_kept_objects, list_marked_objects

    objects, kept = await list_marked_objects(calls), await list_kept_objects(calls)
    return {marks: (tuple(objects.get(marks, ())), tuple(kept.get(marks, ()))) for marks in objects | kept}


@asynccontextmanager
async def _entered(provider: OpenStack) -> AsyncIterator[Calls]:
    from core.providers.openstack.client.calls import Calls
    from core.providers.openstack.client.login import CloudLogin

    calls = Calls(CloudLogin(provider.cloud, provider.region, provider.project))
    try:
        yield calls
    finally:
        await calls.close()
