"""Columns by JSONPath, beside kubectl's custom columns."""

from __future__ import annotations

import json
import subprocess
from collections.abc import Callable, Mapping
from contextlib import aclosing
from pathlib import Path
from typing import Any

from core.api.objects import ClusterRef, Kind
from core.api.tables import PathColumn, TableQuery
from core.kube.client.api import Cluster
from core.kube.listings.listing import Listing
from core.kube.tables.kinds import CONFIG_MAP, POD, SECRET
from tests.mirror.build import programs_of

REAL = ClusterRef.of_context("real")
PATHS = (
    ".status.qosClass",
    "status.phase",
    "{.spec.restartPolicy}",
    r".metadata.labels.app\.kubernetes\.io/name",
    ".metadata.labels.2fa-mode",
    ".spec.containers[*].image",
    ".spec.containers[1].name",
    ".spec.containers[-1:].name",
    '.spec.containers[?(@.name=="side.car")].image',
    '.spec.containers[?(@.image=="nginx:1.29")].name',
    ".spec.containers[0].ports[?(@.containerPort>100)].containerPort",
    "..containerPort",
    ".spec.enableServiceLinks",
    ".spec.terminationGracePeriodSeconds",
    ".spec.nothing.here",
    ".kind",
)


def listing_of(cluster: Cluster, kind: Kind, name: str, paths: Mapping[str, str]) -> Listing:
    async def opened(ref: ClusterRef) -> Cluster:
        return cluster

    columns = [PathColumn(kind.short[0], title, path) for title, path in paths.items()]
    query = TableQuery((REAL,), kind.resource, ("default",), fields=f"metadata.name={name}")
    return Listing(query, kind, opened, columns=columns)


async def cells_when(listing: Listing, holds: Callable[[dict[str, str]], bool] = bool) -> dict[str, str]:
    """The cells of the table's only row, as soon as they satisfy a condition."""
    async with aclosing(listing.changes()) as changes:
        async for _ in changes:
            columns = listing.shape.columns
            cells = {column.title: column.text(row, 0) for row in listing.rows.values() for column in columns}
            if all(source.synced for source in listing.sources) and holds(cells):
                return cells
    raise AssertionError


async def test_paths_select_what_kubectl_selects(cluster: Cluster, config: dict[str, Any], tmp_path: Path) -> None:
    containers = [
        {"name": "web", "image": "nginx:1.29", "ports": [{"containerPort": 80}, {"containerPort": 443}]},
        {"name": "sidecar", "image": "busybox"},
    ]
    metadata = {"name": "columns", "labels": {"app.kubernetes.io/name": "shop", "2fa-mode": "on"}}
    await cluster.create("/api/v1/namespaces/default/pods", {"metadata": metadata, "spec": {"containers": containers}})
    paths = {f"C{number}": path for number, path in enumerate(PATHS)}
    async with listing_of(cluster, POD, "columns", paths).running() as listing:
        cells = await cells_when(listing)
    (tmp_path / "kubeconfig").write_text(json.dumps(config))
    output = "custom-columns=" + ",".join(f"{title}:{path}" for title, path in paths.items())
    command = [f"{programs_of('kubernetes')}/kubectl", f"--kubeconfig={tmp_path}/kubeconfig", f"--cache-dir={tmp_path}"]
    printed = subprocess.check_output([*command, "get", "pod", "columns", "--no-headers", "-o", output], text=True)  # noqa: ASYNC221
    await cluster.delete("/api/v1/namespaces/default/pods/columns")
    assert {path: cells[title] for title, path in paths.items()} == dict(zip(PATHS, printed.split(), strict=True))


async def test_a_column_of_a_server_side_table_follows_its_object(cluster: Cluster) -> None:
    path = "/api/v1/namespaces/default/configmaps"
    await cluster.create(path, {"metadata": {"name": "columns"}, "data": {"mode": "slow"}})
    async with listing_of(cluster, CONFIG_MAP, "columns", {"MODE": ".data.mode", "BAD": ".a["}).running() as listing:
        cells = await cells_when(listing)
        assert list(cells) == ["NAMESPACE", "NAME", "DATA", "MODE", "BAD", "AGE"]
        assert (cells["DATA"], cells["MODE"], cells["BAD"]) == ("1", "slow", "<invalid path>")
        await cluster.patch(f"{path}/columns", {"data": {"mode": "fast\nand loose"}})
        await cells_when(listing, lambda cells: cells["MODE"] == "fast and loose")


async def test_no_column_shows_the_values_of_a_secret(cluster: Cluster) -> None:
    secret = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "columns"}, "stringData": {"key": "hunter22"}}
    annotations = {"kubectl.kubernetes.io/last-applied-configuration": json.dumps(secret), "owner": "ada"}
    metadata = {"name": "columns", "annotations": annotations}
    await cluster.create("/api/v1/namespaces/default/secrets", {**secret, "metadata": metadata})
    paths = {"KEY": ".data.key", "ALL": "..*", "OWNER": ".metadata.annotations.owner"}
    async with listing_of(cluster, SECRET, "columns", paths).running() as listing:
        cells = await cells_when(listing)
    assert (cells["KEY"], cells["OWNER"]) == ("[hidden: 12 characters]", "ada")
    assert "hunter22" not in cells["ALL"]
    assert "aHVudGVyMjI" not in cells["ALL"]
