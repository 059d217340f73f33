"""An image's entry point is replaced alike in pods and on Docker hosts."""

from __future__ import annotations

from core.model.hiding import without_secrets
from core.model.schema.container import Application
from core.model.schema.pod import KubernetesPod
from core.workloads.docker.configuration import Placement, container_configuration
from core.workloads.docker.labels import Owner
from core.workloads.docker.plan_summary import summarise_container
from core.workloads.pods.plan_summary import summarise_object
from core.workloads.pods.rendering import workload_manifest

SITE = Application(name="site", image="nginx:1.30", entrypoint=("/$(MODE)", "--password"), command=("hunter2", "-v"))


def test_in_a_pod() -> None:
    manifest = workload_manifest(KubernetesPod(name="web", applications=(SITE,)), {"site": {"MODE": "serve"}})
    assert manifest is not None
    [container] = manifest["spec"]["template"]["spec"]["containers"]
    assert (container["command"], container["args"]) == (["/$(MODE)", "--password"], ["hunter2", "-v"])
    assert "entry point --password\n  argument [hidden]\n  argument -v" in summarise_object(manifest)


def test_on_a_docker_host() -> None:
    body = container_configuration(Owner("lab", "box"), SITE, {"MODE": "serve"}, Placement("10.9.0.2", {}))
    assert (body["Entrypoint"], body["Cmd"]) == (["/serve", "--password"], ["hunter2", "-v"])
    assert "entry point --password\nargument [hidden]\nargument -v" in summarise_container(body)


def test_a_document_hides_the_secrets_in_it_and_after_it() -> None:
    for application in (SITE, SITE.model_copy(update={"entrypoint": ("serve", "--password=hunter2"), "command": ()})):
        assert "hunter2" not in repr(without_secrets(application))


def test_without_one_the_digests_of_hooks_stay_as_they_were_stored() -> None:
    assert "entrypoint" not in Application(name="site").model_dump(mode="json")
    assert "entrypoint" in SITE.model_dump(mode="json")
