"""Where a roll-back leads, and the document that it writes, after the deployments that a home has recorded."""

from __future__ import annotations

import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from core.environment.applications.earlier_versions import rolled_back
from core.model.document import dump, parse
from core.model.environment import Environment
from core.store.store import Store
from core.support.errors import Refusal
from core.workloads.versions.records import Target, VersionRecord

OLD, NEW = (f"sha256:{digit * 64}" for digit in "12")


@pytest.fixture
def store(tmp_path: Path) -> Iterator[Store]:
    with Store(tmp_path) as opened:
        opened.environments.create("lab")
        yield opened


def document(*applications: dict[str, Any], **fields: Any) -> str:
    host = {"kind": "DockerStandaloneHost", "name": "box", "applications": applications}
    return json.dumps({"environment": "lab", "provider": {"kind": "simulated"}, "components": [host]} | fields)


def deploy(store: Store, text: str, *installed: str, action: str = "deploy") -> None:
    """Record a run in which these applications got a version; without any, it has failed."""
    run = store.deployments.begin("lab", action, text, "ada")
    for name in installed:
        record = VersionRecord(store, "lab", ("box", name))
        record.accept(record.new_version(f"run {run.number}", {name: f"image of run {run.number}"}))
    store.deployments.end(run.id, "succeeded" if installed else "failed")


def back(store: Store, place: str = "box") -> tuple[Environment, list[str]]:
    deployed = parse(store.environments.require("lab").document or "")
    changed, targets = rolled_back(store, deployed, place, "rollback")
    return changed, sorted(application for _, application in targets)


def images(environment: Environment) -> list[str]:
    return [application.image for _, _, application in environment.applications()]


def app(name: str, tag: int, **fields: Any) -> dict[str, Any]:
    return {"name": name, "image": f"{name}:{tag}"} | fields


def test_the_applications_that_changed_last_go_back(store: Store) -> None:
    deploy(store, document(app("aa", 1), app("bb", 1), app("cc", 1)), "aa", "bb", "cc")
    deploy(store, document(app("aa", 2), app("bb", 1), app("cc", 1)), "aa")
    deploy(store, document(app("aa", 2), app("bb", 2), app("cc", 2)), "bb", "cc")
    assert images(back(store)[0]) == ["aa:2", "bb:1", "cc:1"]
    assert images(back(store, "box/aa")[0]) == ["aa:1", "bb:2", "cc:2"]


def test_each_roll_back_goes_one_further_and_a_killed_one_is_repeated(store: Store) -> None:
    for tag in (1, 2, 3):
        deploy(store, document(app("aa", tag)), "aa")
    record, text = VersionRecord(store, "lab", ("box", "aa")), dump(back(store)[0])
    record.request_roll_back(Target(record.versions[1], takes_data=False), text)
    deploy(store, text, action="rollback")
    assert images(back(store)[0]) == ["aa:2"]
    deploy(store, text, "aa", action="rollback")
    assert images(back(store)[0]) == ["aa:1"]


def test_after_a_failure_it_leads_to_the_running_version_but_not_after_a_restore(store: Store) -> None:
    for tag in (1, 2, 3):
        deploy(store, document(app("aa", tag)), "aa")
    deploy(store, document(app("aa", 4)))
    assert images(back(store)[0]) == ["aa:3"]
    store.deployments.end(store.deployments.begin("lab", "restore", document(app("aa", 2)), "ada").id, "succeeded")
    assert images(back(store)[0]) == ["aa:1"]


def test_a_port_that_was_closed_stays_closed(store: Store) -> None:
    deploy(store, document(app("aa", 1, ports=[{"port": 80, "scope": "public"}])), "aa")
    deploy(store, document(app("aa", 2, ports=[{"port": 80, "scope": "internal"}])), "aa")
    (application,) = back(store)[0].hosts()[0].applications
    assert (application.image, str(application.ports[0].scope)) == ("aa:1", "internal")


def test_applications_that_share_a_file_go_back_together_or_not_at_all(store: Store) -> None:
    def sharing(digest: str, *names: str) -> str:
        files = {"/etc/shop.ini": {"source": "shop.ini"}}
        return document(*(app(name, 1, files=files) for name in names), attachments={"shop.ini": digest})

    deploy(store, sharing(OLD, "web", "worker"), "web", "worker")
    deploy(store, sharing(NEW, "web", "worker"), "web", "worker")
    changed, names = back(store, "box/web")
    assert (changed.attachments, names) == ({"shop.ini": OLD}, ["web", "worker"])
    deploy(store, sharing(NEW, "web", "worker", "mail"), "mail")
    with pytest.raises(Refusal, match="had other content then"):
        back(store, "box/web")
