"""Pods on deleted nodes: no kubelet is left to confirm their termination.

Rules: kubernetes/pkg/controller/podgc.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from core.simulator.kubernetes.controllers.changes import Change, Delete
from core.simulator.kubernetes.pods import PodRow


def reconcile(pods: Sequence[PodRow]) -> Iterator[Change]:
    """`pods` are the pods bound to a node that does not exist."""
    for pod in pods:
        yield Delete("pods", pod.key, pod.uid, now=True)
