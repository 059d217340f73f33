"""Rolls back and uninstalls releases with the program `helm`, which knows their hooks and how to merge changes."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from contextlib import aclosing

from core.kube.helm.program import FORCE_CONFLICTS, can_force_conflicts, cluster_flags, find_helm, helm_variables
from core.kube.helm.revisions import find_revisions, read_revision
from core.operations.performing.operation import Operation
from core.support.errors import Trouble
from core.support.programs import lines

_DRIVERS = {"ConfigMap": "configmap"}


async def roll_back(operation: Operation) -> str:
    """Roll back a release to a revision, by default the previous one."""
    revision = operation.number("revision") or 0
    force = [FORCE_CONFLICTS] if await _needs_force(operation, revision) else []
    await _helm(operation, "rollback", operation.target.name, str(revision), *force)
    return f"{operation.target} is rolled back to {f'revision {revision}' if revision else 'the previous revision'}"


async def _needs_force(operation: Operation, revision: int) -> bool:
    """Whether Helm would fail at fields that were changed by hand, instead of overwriting them as Helm 3 does.

    Helm 4 applies a revision on the server if it was first applied there, and refuses the flag for any other
    (helm/helm, pkg/action/rollback.go and pkg/kube/client.go).
    """
    if not await can_force_conflicts():
        return False
    place = (operation.cluster, operation.target.namespace, operation.target.name)
    number = revision or (await find_revisions(*place))[0].number - 1
    return (await read_revision(*place, number)).apply_method == "ssa"


async def uninstall(operation: Operation) -> str:
    """Delete a release with all its objects."""
    keep = ["--keep-history"] if operation.arguments.get("keep-history") else []
    await _helm(operation, "uninstall", operation.target.name, *keep)
    return f"{operation.target} is uninstalled"


async def _helm(operation: Operation, *words: str) -> None:
    """Run `helm` for the release's cluster and namespace, and report what it prints.

    Raises:
        Refusal: it is not installed.
        Trouble: it failed.
    """
    program, target = find_helm(), operation.target
    stored = getattr(getattr(target.row, "stored", None), "kind", "Secret")
    async with cluster_flags(operation.cluster, target.namespace) as flags:
        await _run(operation, (program, *words, *flags), helm_variables(_DRIVERS.get(stored, "secret")))


async def _run(operation: Operation, command: Sequence[str], variables: Mapping[str, str]) -> None:
    errors = []
    try:
        async with aclosing(lines(*command, environment=variables)) as output:
            async for line in output:
                text = " ".join(line.split())
                if text.startswith("Error: "):
                    errors.append(text.removeprefix("Error: "))
                elif text:
                    operation.report(text)
    except Trouble as trouble:
        raise Trouble(f"helm: {'; '.join(errors)}" if errors else trouble.what, where=str(operation.target)) from None
