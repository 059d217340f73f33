"""The home's copy of a cluster's ACME accounts and certificates, which outlives its machines."""

from __future__ import annotations

import asyncio
from pathlib import Path

from core.agent.certificates.records import Records, decode, encode, in_secret, merged, secret_patch
from core.agent.certificates.settings import RECORDS
from core.cluster.context import ClusterContext
from core.engine.step import Report
from core.kube.client.errors import Conflict
from core.store.keys import read_private, write_private
from core.support.errors import Refusal, Transient, Trouble, Unknown

_TIMEOUT = 15.0


def home_records(context: ClusterContext) -> Records:
    """The home's copy of the ACME records. Raises `Refusal` if the file is damaged."""
    try:
        return decode(read_private(_file(context)))
    except (ValueError, TypeError, AttributeError):
        fix = "move it away; the next deployment copies the cluster's"
        raise Refusal("the copy of the ACME certificates is damaged", where=str(_file(context)), fix=fix) from None


async def cluster_records(context: ClusterContext) -> Records:
    return merged(in_secret(await (await context.api()).get(RECORDS)))


async def copy_to_home(context: ClusterContext, report: Report) -> None:
    """Merge the cluster's records into the home's; a failure is a warning, as a snapshot needs no API."""
    try:
        async with asyncio.timeout(_TIMEOUT):
            records = merged(home_records(context), await cluster_records(context))
        if records != home_records(context):
            write_private(_file(context), encode(records))
    except (Trouble, OSError, Unknown) as trouble:
        report(f"the ACME certificates were not copied to the home: {str(trouble) or 'no answer'}", "warning")


async def copy_to_cluster(context: ClusterContext) -> None:
    """Merge the home's records into the cluster's."""
    api = await context.api()
    secret = await api.get(RECORDS)
    if secret and (records := merged(home_records(context), in_secret(secret))) != in_secret(secret):
        version = {"resourceVersion": secret["metadata"]["resourceVersion"]}
        try:
            await api.patch(RECORDS, secret_patch(records) | {"metadata": version})
        except Conflict as conflict:
            raise Transient("an ACME agent has just changed its Secret", where=context.name) from conflict


def _file(context: ClusterContext) -> Path:
    return context.blueprint.pki.directory / "acme.json"
