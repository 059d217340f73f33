"""Own images come back from the bucket of scheduled backups, without the home that has sent them."""

from __future__ import annotations

from pathlib import Path

import pytest

from core.environment.backups.scheduled.folder import series_of
from core.environment.backups.scheduled.layers import prune_layers
from core.store.buckets.path import location
from tests.buckets.scheduled import PASSPHRASE, computer_at, needs_restic
from tests.consent import accepting_line
from tests.images import write_version
from tests.object_store import BUCKET, ObjectStore, backups_field, needs_store

pytestmark = [needs_store, needs_restic, pytest.mark.timeout(600)]

FOLDER = f"s3://{BUCKET}/own"


def layers(store: ObjectStore) -> list[str]:
    return [key for key in store.keys("own/lab.layers") if key.endswith(".layer")]


def test_each_layer_is_saved_once_and_restored(
    store: ObjectStore, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    volumes = {"/data": {"kind": "claim", "claim": "data", "size": "1Gi"}}
    application = {"name": "shop", "load": "shop.tar", "volumes": volumes}
    document = {
        "environment": "lab",
        "provider": {"kind": "simulated"},
        "backups": backups_field(store, FOLDER, tmp_path / "secrets", PASSPHRASE),
        "components": [{"kind": "DockerStandaloneHost", "name": "box", "applications": [application]}],
    }
    with computer_at(tmp_path / "first") as first:
        for version in ("one", "two"):
            write_version(first.home.path / "shop.tar", version)
            first.deploy(document)
        name = first.back_up()
        assert first.home.json("backups", name, "--verify")[0]["verified"] and len(layers(store)) == 3

    for variable, value in store.variables.items():
        monkeypatch.setenv(variable, value)
    (series,) = series_of(location(FOLDER), "lab")
    prune_layers(series, series.small_parts[-1:])
    assert len(layers(store)) == 2
    with computer_at(tmp_path / "second") as second:
        second.give(store)
        assert "2 of 2 layers" in accepting_line(second.run, f"restore {name} --yes")
