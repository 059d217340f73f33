"""How `gondolier why` reads the place of an object."""

from __future__ import annotations

import pytest

from core.api.objects import ClusterRef
from core.cli.clusters.why import _cluster
from core.support.errors import NotFound

EKS = ClusterRef.of_context("arn:aws:eks:eu-west-1:1:cluster/prod")
KNOWN = [ClusterRef("lab", "alpha"), ClusterRef.of_context("arn:aws:eks:eu-west-1:1:cluster"), EKS]


def test_the_longest_name_of_a_cluster_counts() -> None:
    assert _cluster(f"{EKS}/shop/pod/web-1", KNOWN) == (EKS, ["shop", "pod", "web-1"])
    assert _cluster("lab/alpha/node/kube-1", KNOWN) == (KNOWN[0], ["node", "kube-1"])


def test_an_unknown_cluster_is_told_with_the_known_ones() -> None:
    with pytest.raises(NotFound, match="the clusters are: lab/alpha"):
        _cluster("lab/beta/shop/pod/web-1", KNOWN)
