"""One chart has the operator's published objects and a database, which its webhooks must admit; on one machine."""

from __future__ import annotations

from pathlib import Path

import pytest
import yaml

from tests.kubernetes.cloudnative_pg.site import NAME, Site, database
from tests.mirror import cloudnative_pg
from tests.releases import write_files

pytestmark = pytest.mark.long

WEBHOOK = "the admission webhook mcluster.cnpg.io (Service cnpg-system/cnpg-webhook-service)"


def chart(folder: Path, image: str) -> Path:
    """The makers' own chart is in no Go module."""
    text = cloudnative_pg.manifest().read_text().replace("ghcr.io/cloudnative-pg/cloudnative-pg:", f"{image}:")
    objects = text.split("\n---\n")
    definitions = [each for each in objects if "\nkind: CustomResourceDefinition\n" in each]
    files = {
        "Chart.yaml": "{apiVersion: v2, name: books, version: 1.0.0}",
        "crds/all.yaml": "\n---\n".join(definitions),
        "templates/operator.yaml": "\n---\n".join(each for each in objects if each not in definitions),
        "templates/database.yaml": yaml.safe_dump(database("lone", 1)),
    }
    return write_files(folder, files)


def apply(site: Site, folder: Path, image: str) -> None:
    site.cluster["workers"] = {"count": 0}
    release = {"kind": "HelmRelease", "name": NAME, "cluster": "alpha", "namespace": NAME}
    site.apply(release | {"chart": str(chart(folder, image))})


def test_a_webhook_that_cannot_start_is_the_cause_of_the_failure(site: Site, tmp_path: Path) -> None:
    apply(site, tmp_path, "ghcr.io/cloudnative-pg/mistyped")
    verdict = site.run("deploy", NAME, code=1).rpartition("deploy failed")[2]
    assert f"{WEBHOOK} is not ready" in verdict
    assert "cloudnative-pg/mistyped" in verdict


def test_one_that_starts_is_waited_for(site: Site, tmp_path: Path) -> None:
    cloudnative_pg.push_image(site.lab.registry)
    apply(site, tmp_path, "ghcr.io/cloudnative-pg/cloudnative-pg")
    assert f"waiting for {WEBHOOK}" in site.run("deploy", NAME)
    site.wait_until_healthy("lone", 1)
    assert site.lab.plan(NAME) == []
