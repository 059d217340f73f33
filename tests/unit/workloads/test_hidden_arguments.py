"""A plan shows no password among an application's arguments, in a cluster and on a Docker host."""

from __future__ import annotations

import pytest

from core.model.schema.container import Application
from core.model.schema.pod import KubernetesPod
from core.workloads.docker import labels
from core.workloads.docker.configuration import Placement, container_configuration
from core.workloads.docker.plan_summary import summarise_container
from core.workloads.pods.plan_summary import summarise_object
from core.workloads.pods.rendering import Manifest, workload_manifest

VALUES = {"DB_PASSWORD": "SAMPLE-variable", "DB_USER": "shop"}


def _application(*words: str) -> Application:
    probe = {"kind": "command", "command": words}
    return Application.model_validate({"name": "app", "image": "app", "command": words, "probe": probe})


def _workload(application: Application) -> Manifest | None:
    return workload_manifest(KubernetesPod(name="pod", applications=(application,)), {"app": VALUES})


@pytest.mark.parametrize(
    "words", [("--password", "SAMPLE one"), ("--token=SAMPLE",), ("-p$(DB_PASSWORD)",), ("-a", "$(DB_PASSWORD)")]
)
def test_a_password_is_hidden_and_other_arguments_are_shown(words: tuple[str, ...]) -> None:
    application = _application(*words, "--user", "shop")
    body = container_configuration(labels.Owner("lab", "box"), application, VALUES, Placement("10.0.0.2", {}))
    for text in (summarise_object(_workload(application)), summarise_container(body)):
        assert "SAMPLE" not in text
        assert "argument shop" in text


def test_a_changed_password_is_marked() -> None:
    before, after = (_workload(_application("--password", password)) for password in ("one", "two"))
    assert "argument [hidden, changed]" in summarise_object(after, before)
    assert summarise_object(before, before) == summarise_object(before)
