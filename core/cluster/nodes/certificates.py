"""Steps that issue a cluster's certificates: its authorities, and the certificates of each machine."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from core.cluster.context import ETCD_STARTED, ClusterContext, single_change
from core.cluster.spec.certificates import (
    cluster_leaves,
    create_authorities,
    missing_authorities,
    node_leaves,
    stale_leaves,
)
from core.cluster.spec.layout import Node
from core.cluster.spec.pki import Leaf, Pki
from core.engine.step import Change, Report, Step
from core.model.phases import Phase
from core.support.errors import Refusal, Unknown


def pki_step(context: ClusterContext) -> Step:
    """Create the cluster's authorities and the certificates shared by all nodes."""
    pki = context.blueprint.pki

    async def probe() -> Sequence[Change]:
        missing = missing_authorities(pki)
        if missing and context.store.values.get(context.environment, context.name, ETCD_STARTED):
            raise _keys_lost(context, missing)
        return [
            *(Change("create", f"authority {name}", secret=True) for name in missing),
            *_changes(pki, cluster_leaves()),
        ]

    async def apply(changes: Sequence[Change], report: Report) -> None:
        create_authorities(pki)
        for leaf in stale_leaves(pki, cluster_leaves()):
            pki.issue(leaf)
        report("issued authorities and client certificates")

    return context.step(Phase.AUTHORITIES, "issue the cluster's certificates", probe, apply)


def _changes(pki: Pki, leaves: Iterable[Leaf]) -> list[Change]:
    """The certificates to issue; for those that replace an old one, with the reason."""
    return [
        Change("update", f"certificate {leaf.file}", after=f"renewed: {pki.reason_to_issue(leaf)}")
        if (pki.directory / f"{leaf.file}.crt").exists()
        else Change("create", f"certificate {leaf.file}", secret=True)
        for leaf in stale_leaves(pki, leaves)
    ]


def _keys_lost(context: ClusterContext, missing: Sequence[str]) -> Refusal:
    """A running cluster would not accept new keys, and its Secrets could never be decrypted again."""
    return Refusal(
        f"keys of the running cluster are missing on this computer: {', '.join(missing)}",
        where=str(context.blueprint.pki.directory),
        fix="restore them from a backup, or use the home that has them",
    )


def certificates_step(context: ClusterContext, node: Node) -> Step:
    """Issue the node's own certificates as soon as its address is known."""
    blueprint = context.blueprint

    async def probe() -> Sequence[Change]:
        try:
            leaves = node_leaves(blueprint, node)
        except Unknown as unknown:
            return single_change("create", f"certificates of {node.name}", f"when {unknown} is known")
        return _changes(blueprint.pki, leaves)

    async def apply(changes: Sequence[Change], report: Report) -> None:
        for leaf in stale_leaves(blueprint.pki, node_leaves(blueprint, node)):
            blueprint.pki.issue(leaf)
        report(f"issued certificates of {node.name}")

    return context.step(Phase.CERTIFICATES, f"issue the certificates of {node.name}", probe, apply, node=node)
