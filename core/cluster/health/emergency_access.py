"""Emergency kubeconfigs: nothing can revoke one, so a condition names it until the authorities are rotated."""

from __future__ import annotations

import time

from core.api.status import EMERGENCY_ACCESS, ConditionStatus
from core.cluster.context import ClusterContext
from core.cluster.spec.certificates import ADMINISTRATORS
from core.cluster.spec.pki import Leaf, Pair

_KEY = "emergency-access"
"""Key in the store: for each holder, the time of the newest kubeconfig and the generation of its authority."""


def issue_emergency_access(context: ClusterContext, holder: str) -> Pair:
    """An administrator's certificate in the holder's name, which is recorded before it is returned."""
    pki, store = context.blueprint.pki, context.store
    # X.509 allows 64 bytes in a common name (RFC 5280, appendix A.1).
    name = f"gondolier:emergency:{holder}".encode()[:64].decode(errors="ignore")
    pair = pki.sign(Leaf("emergency", "ca", name, ADMINISTRATORS))
    with store.transaction():
        issued = _recorded(context) | {holder: (time.time(), pki.generations("ca")[0])}
        store.values.set(context.environment, context.name, _KEY, issued)
    return pair


def emergency_notices(context: ClusterContext) -> tuple[ConditionStatus, ...]:
    """The condition, if the cluster still accepts an emergency kubeconfig."""
    pki, recorded = context.blueprint.pki, _recorded(context)
    accepted = pki.generations("ca") if recorded and pki.has_authority("ca") else ()
    holders = [
        f"{holder} since {time.strftime('%Y-%m-%d', time.gmtime(issued))}"
        for holder, (issued, generation) in recorded.items()
        if generation in accepted
    ]
    command = f"`gondolier rotate {context.environment}/{context.name} authorities`"
    message = f"an emergency kubeconfig is held by {', '.join(holders)}; {command} ends that"
    return (ConditionStatus(EMERGENCY_ACCESS, "True", "KubeconfigIssued", message),) if holders else ()


def _recorded(context: ClusterContext) -> dict[str, tuple[float, int]]:
    return dict(context.store.values.get(context.environment, context.name, _KEY, {}))
