"""Checks of a valid document against the catalogue, the settings and misleading addresses."""

from __future__ import annotations

from core import catalogue
from core.catalogue import library
from core.model.base import dotted_path
from core.model.catalogue.expansion import expand
from core.model.checks.addresses import misleading_addresses
from core.model.checks.encryption import undecided_encryption
from core.model.checks.exempt_machines import unknown_exemptions
from core.model.checks.futile_values import futile_values
from core.model.checks.host_paths import host_path_contradictions
from core.model.checks.ingress_hosts import annotation_contradictions
from core.model.checks.machine_settings import worded_sysctls
from core.model.checks.writers import several_writers
from core.model.contradiction import Contradiction
from core.model.environment import Environment
from core.model.schema.declaration import Declaration
from core.store.settings import read_settings
from core.support.errors import Refusal


def find_mistakes(declaration: Declaration) -> list[Contradiction]:
    """The mistakes of a new document; raises `Refusal` if the settings cannot be read."""
    mistakes = catalogue.find_mistakes(declaration) or _of_volumes(expand(declaration, library().entries))
    return [
        *misleading_addresses(declaration),
        *futile_values(declaration),
        *annotation_contradictions(declaration),
        *worded_sysctls(declaration),
        *unknown_exemptions(declaration),
        *undecided_encryption(declaration),
        *mistakes,
    ]


def refuse_host_paths(environment: Environment) -> None:
    """Check the settings again before a deployment: they may have changed.

    Raises:
        Refusal: with every path that is not allowed.
    """
    if mistakes := _host_paths(environment):
        details = "; ".join(f"{dotted_path(mistake.path)}: {mistake.found}" for mistake in mistakes)
        raise Refusal(f"host paths that are not allowed: {details}", where=environment.name, fix=mistakes[0].allowed)


def _of_volumes(expanded: Declaration) -> list[Contradiction]:
    return [*_host_paths(expanded), *several_writers(expanded)]


def _host_paths(declaration: Declaration) -> list[Contradiction]:
    return list(host_path_contradictions(declaration, read_settings().host_paths))
