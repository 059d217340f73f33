"""Logins with tokens, the audit log, admission: the files that a document becomes, read by real API servers."""

from __future__ import annotations

import asyncio
import json
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
import yaml

from core.cluster.daemons.api_server import api_files, api_flags
from core.kube.client.api import Cluster
from core.kube.client.errors import Forbidden
from core.model.schema.api_server import Api
from core.support.errors import Trouble
from tests.apiserver.issuer import Issuer, issuing
from tests.apiserver.servers import running

WORD = "abracadabra"


def write(api: Api, directory: Path) -> list[str]:
    """The files of a control plane below `directory`, and the flags that name them there."""
    for file in api_files(api):
        # Renamed, as on machines: the API server must not read half a file.
        beside = directory / "new"
        beside.write_bytes(file.content)
        beside.rename(directory / Path(file.path).name)
    flags = {name: re.sub("^/.*/", f"{directory}/", value) for name, value in api_flags(api).items()}
    return ["--allow-privileged=true", *(f"--{name}={value}" for name, value in flags.items())]


@pytest.fixture(scope="module")
def issuer(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Issuer]:
    with issuing(tmp_path_factory.mktemp("issuer")) as started:
        yield started


@pytest.fixture(scope="module")
def folder(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return tmp_path_factory.mktemp("secured")


@pytest.fixture(scope="module")
def secured(folder: Path) -> Iterator[dict[str, Any]]:
    """A cluster whose API server has every setting but the issuer, which comes later."""
    page = Path(__file__).parents[2].joinpath("docs/guides/kubernetes-settings.md").read_text(encoding="utf-8")
    example = yaml.safe_load(page[page.index("      admission:\n") :].partition("```")[0])
    api = Api.model_validate({"pod_security": "baseline"} | example)
    with running(folder, flags=write(api, folder)) as config:
        yield config


def pod(name: str, namespace: str, **security: object) -> dict[str, Any]:
    container = {"name": "main", "image": "nginx:1.29", "securityContext": security}
    metadata = {"name": name, "namespace": namespace}
    return {"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": {"containers": [container]}}


async def test_a_user_logs_in_with_a_token_of_an_issuer_that_was_added_later(
    secured: dict[str, Any], folder: Path, issuer: Issuer
) -> None:
    def bearer(**claims: object) -> dict[str, Any]:
        return secured | {"users": [{"name": "me", "user": {"token": issuer.token(**claims)}}]}

    ada = bearer(sub="ada", groups=["staff"])
    with pytest.raises(Trouble, match="not accepted"):
        await who_am_i(ada)
    oidc = {"issuer": issuer.url, "client_id": "kubernetes", "ca": str(issuer.ca)}
    write(Api.model_validate({"oidc": oidc, "pod_security": "baseline"}), folder)
    async with asyncio.timeout(90):
        while (user := await answer(ada)) is None:
            await asyncio.sleep(0.5)
    assert user == {"username": "oidc:ada", "groups": ["oidc:staff", "system:authenticated"]}

    # Without prefixes, the issuer still cannot name the cluster's own users and groups.
    plain = {"username_prefix": "", "groups_prefix": ""}
    write(Api.model_validate({"oidc": oidc | plain, "pod_security": "baseline"}), folder)
    async with asyncio.timeout(90):
        while (await answer(ada) or user)["username"] != "ada":
            await asyncio.sleep(0.5)
    for claims in ({"sub": "system:admin"}, {"sub": "ada", "groups": ["gondolier:administrators"]}):
        assert await answer(bearer(**claims)) is None


async def who_am_i(config: dict[str, Any]) -> dict[str, Any]:
    """The name and groups by which the API server knows a user."""
    review = {"apiVersion": "authentication.k8s.io/v1", "kind": "SelfSubjectReview"}
    async with Cluster(config, "real") as cluster:
        info = (await cluster.create("/apis/authentication.k8s.io/v1/selfsubjectreviews", review))["status"]["userInfo"]
    return {"username": info["username"], "groups": sorted(info["groups"])}


async def answer(config: dict[str, Any]) -> dict[str, Any] | None:
    try:
        return await who_am_i(config)
    except Trouble:
        return None


async def test_the_audit_log_has_changes_but_no_confidential_content(secured: dict[str, Any], folder: Path) -> None:
    secret = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "hidden", "namespace": "default"}}
    settings = secret | {"kind": "ConfigMap"}
    space = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "team", "labels": {"owner": "ada"}}}
    async with Cluster(secured, "real") as cluster:
        await cluster.apply(secret | {"stringData": {"word": WORD}})
        await cluster.apply(settings | {"data": {"word": WORD}})
        await cluster.apply(space)
        await cluster.get("/api/v1/namespaces/default/secrets/hidden")
        await cluster.get("/api/v1/namespaces/team")
        await cluster.fetch("/readyz")
    text = (folder / "audit.log").read_text(encoding="utf-8")
    assert WORD not in text
    events = [json.loads(line) for line in text.splitlines()]
    by_admin = [event for event in events if event["user"].get("username") == "admin"]
    requests = [(event["verb"], event.get("objectRef", {}).get("name"), event["level"]) for event in by_admin]
    assert [entry for entry in requests if entry[1] in ("hidden", "team")] == [
        ("patch", "hidden", "Metadata"),
        ("patch", "hidden", "Metadata"),
        ("patch", "team", "Request"),
        ("get", "hidden", "Metadata"),
    ]
    change = next(event for event in by_admin if event.get("objectRef", {}).get("name") == "team")
    assert change["requestObject"]["metadata"]["labels"] == {"owner": "ada"}
    noise = {event.get("objectRef", {}).get("resource", event["requestURI"]) for event in events}
    assert not noise & {"leases", "events", "subjectaccessreviews", "/readyz", "/api"}


async def test_pods_above_the_default_level_are_refused_outside_kube_system(secured: dict[str, Any]) -> None:
    async with Cluster(secured, "real") as cluster:
        with pytest.raises(Forbidden, match='violates PodSecurity "baseline:latest": privileged'):
            await cluster.apply(pod("root", "default", privileged=True), dry_run=True)
        assert await cluster.apply(pod("root", "kube-system", privileged=True), dry_run=True)
        admitted = await cluster.apply(pod("web", "default"), dry_run=True)
    assert admitted["spec"]["containers"][0]["imagePullPolicy"] == "Always"
