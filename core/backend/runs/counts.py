"""The counts of workers, gateways and replicas, and the scaling that sets one."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass

from core.actions.declared import SCALING_OF
from core.catalogue import with_known_replicas
from core.environment.runs import SCALINGS
from core.model.environment import Environment
from core.model.scaling import ScalingLimit
from core.support.errors import NotFound, Refusal
from core.support.spelling import name_advice


@dataclass(frozen=True, slots=True)
class Counted:
    """The "workers", "gateways" or "replicas" of "COMPONENT" or "CLUSTER/POOL"."""

    what: str
    target: str


def counts_of(document: Environment) -> dict[Counted, int]:
    """All counts that an action can change."""
    return dict(_counts(document))


def _counts(document: Environment) -> Iterator[tuple[Counted, int]]:
    for cluster in document.clusters():
        yield Counted("workers", cluster.name), cluster.workers.count
        yield Counted("gateways", cluster.name), cluster.gateways.count
        yield from ((Counted("workers", f"{cluster.name}/{pool.name}"), pool.count) for pool in cluster.pools)
    for pod in map(with_known_replicas, document.pods()):
        if isinstance(pod.replicas, int) and pod.replicas:
            yield Counted("replicas", pod.name), pod.replicas


def scaling_to(deployed: Environment, action: str, target: str, count: int) -> tuple[str, int]:
    """Translate one of `COUNT_ACTIONS` into a scaling action and the number of times to apply it.

    Raises:
        NotFound: the target has no such count. Refusal: the document does not allow it.
    """
    wanted, counts = Counted(action.removeprefix("set-"), target), counts_of(deployed)
    if wanted not in counts:
        fix = name_advice(target, (counted.target for counted in counts if counted.what == wanted.what), "possible")
        raise NotFound(f"{target} has no count of {wanted.what} to set", where=deployed.name, fix=fix)
    scaling, times = f"{SCALING_OF[action]}-{'up' if count > counts[wanted] else 'down'}", abs(count - counts[wanted])
    try:
        for _ in range(times):
            deployed = SCALINGS[scaling](deployed, target)
    except ScalingLimit as limit:
        raise Refusal(str(limit), where=deployed.name) from None
    return scaling, times


def refuse_role_change(deployed: Environment, action: str, target: str) -> None:
    """Raises `Refusal` if an action would take a role from the control planes, which an alert must not decide."""
    with suppress(ScalingLimit, KeyError):
        # An action that is no scaling changes no role, and one that is not possible is refused by its run.
        for before, after in zip(deployed.clusters(), SCALINGS[action](deployed, target).clusters(), strict=True):
            for role in {*before.extra_roles()} - {*after.extra_roles()}:
                what = f"an alert does not add the first {role}"
                raise Refusal(what, where=before.name, fix="run the action yourself")
