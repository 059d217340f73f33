"""A cluster's blueprint without keys and machines."""

from __future__ import annotations

from pathlib import Path

from core.cluster.spec.blueprint import Blueprint, Quirks
from core.cluster.spec.layout import Layout
from core.cluster.spec.pki import Pki
from core.machines.artifacts import version_table
from core.model.schema.cluster import KubernetesCluster
from tests.unit.cluster.conftest import control_plane, gateway, worker


def blueprint(quirks: Quirks | None = None, **fields: object) -> Blueprint:
    """Cluster alpha on three identical machines; `fields` are added to its spec."""
    cluster = KubernetesCluster.model_validate({"name": "alpha", "version": "1.36"} | fields)
    nodes = (control_plane(), worker(2), gateway())
    return Blueprint(
        cluster=cluster,
        layout=Layout(nodes),
        versions=version_table().versions(cluster.version),
        pki=Pki(Path("/nowhere")),
        quirks={node.name: quirks or Quirks() for node in nodes},
        addresses={node.name: node.address or "" for node in nodes},
    )
