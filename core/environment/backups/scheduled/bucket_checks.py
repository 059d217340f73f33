"""Refuses a deployment that would give machines a bucket which they cannot use."""

from __future__ import annotations

import asyncio

from core.environment.backups.scheduled.folder import (
    Series,
    all_series,
    bucket_of,
    deployed_document,
    other_region,
    series_of,
)
from core.environment.backups.scheduled.keeping import passwords_in_bucket
from core.environment.backups.scheduled.reading import passwords_at
from core.environment.backups.scheduled.repositories import backups_of
from core.environment.context import EnvironmentContext
from core.store.buckets.path import new_file
from core.store.surroundings import surroundings
from core.support.errors import Refusal, Trouble


async def refuse_unusable_bucket(context: EnvironmentContext, *, may_write: bool) -> None:
    """Try the bucket if the field is new or changed, or a component is new: a store that is away stops no other run.

    With `may_write`, an empty file is written and deleted there.

    Raises:
        Refusal: the store cannot be used, or has repositories that this home cannot open.
    """
    if context.acts_on is not None or not _is_news(context):
        return
    try:
        await asyncio.to_thread(_try_bucket, context, may_write)
    except Trouble as trouble:
        where = backups_of(context.declared).bucket
        raise Refusal(f"`backups` cannot be used: {trouble.what}", where=where, fix=trouble.fix) from trouble


def _components(context: EnvironmentContext) -> list[str]:
    return [component.name for component in (*context.declared.clusters(), *context.declared.hosts())]


def _is_news(context: EnvironmentContext) -> bool:
    if context.declared.backups is None:
        return False
    before = deployed_document(context.store, context.name)
    is_same = before is not None and before.backups == context.declared.backups
    return not (is_same and passwords_at(context.keys).keys() >= {*_components(context)})


def _try_bucket(context: EnvironmentContext, may_write: bool) -> None:
    folder = bucket_of(backups := backups_of(context.declared))
    # Without a region, restic asks the store for it; but Amazon's address has the region in it.
    if (backups.region or not backups.endpoint) and (region := other_region(backups)):
        raise Refusal(f"the bucket is in the region {region}", fix=f"set `backups.region: {region}`")
    earlier = series_of(folder, context.name)
    if not earlier and (others := ", ".join(sorted({series.environment for series in all_series(folder)}))):
        # After a disaster, `restore` and `import` could not tell from the folder which one is meant.
        raise Refusal(f"it has the backups of {others}", fix=f"give {context.name} a folder of its own")
    # Who may not read secrets must not learn whether a passphrase is the right one.
    if not surroundings().is_blind:
        _refuse_closed_repositories(context, Series(folder, context.name, "", ()), earlier)
    if may_write:
        with new_file(trial := folder / f".{context.name}.trial"):
            pass
        trial.unlink()


def _refuse_closed_repositories(context: EnvironmentContext, layout: Series, earlier: list[Series]) -> None:
    own, record = passwords_at(context.keys), context.store.environments.get(context.name)
    has_written = record is not None and any(series.identity == record.id for series in earlier)
    unknown = [name for name in _components(context) if not (has_written and name in own)]
    existing = [name for name in unknown if (layout.repository(name) / "config").exists()]
    theirs = passwords_in_bucket(context.declared) if existing else {}
    if closed := [name for name in existing if name not in theirs or own.get(name, theirs[name]) != theirs[name]]:
        what = f"it has backups of {', '.join(closed)} from another environment named {context.name}"
        raise Refusal(what, fix="name another folder, or the passphrase of those backups")
