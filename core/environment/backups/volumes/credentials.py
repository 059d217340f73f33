"""Restores the generated credentials that belong with a backup's volumes."""

from __future__ import annotations

from itertools import product

from core.environment.applications.variables import value_sources
from core.environment.backups.volumes.restore_request import VolumeRestore
from core.environment.context import EnvironmentContext
from core.model.ports.connections import application_hosts, scope_id
from core.model.schema.env_values import GeneratedValue
from core.workloads.tenant import SOLE_TENANT


def restore_credentials(context: EnvironmentContext, restore: VolumeRestore) -> None:
    """Give applications the credentials for the restored data; a redeployed environment has new ones."""
    vault, saved = value_sources(context).vault, {context.keys / name: key for name, key in restore.backup.keys.items()}
    restored = {(volume.component, volume.name.removeprefix(f"{SOLE_TENANT.namespace}/")) for volume in restore.members}
    for holder in application_hosts(context.environment).values():
        place = scope_id(holder)
        for application in holder.applications:
            claims = [claim for claim in application.writable_claims if (place, claim) in restored]
            variables = [name for name, value in application.env.items() if isinstance(value, GeneratedValue)]
            for claim, variable in product(claims, variables):
                vault.restore_for_claim(place, claim, variable, user=(holder.name, application.name), saved=saved)
