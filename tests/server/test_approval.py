"""A second person approves what a protected environment would lose."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

import pytest

from core.engine.lock import acquire
from core.store.store import Store
from tests.apiserver.issuer import Issuer, issuing
from tests.server.serving import LAB, Api, Server, serving

EMPTY = "environment: lab\nprotected: true\nprovider: {kind: simulated}\ncomponents:\n"
DOCUMENT = (
    f"{EMPTY}  - {{kind: DockerStandaloneHost, name: box, applications: [{{name: site, image: 'nginx:1.29'}}]}}\n"
)
DEPLOYMENTS = f"{LAB}/deployments"
UNPROTECTED = {"text": DOCUMENT.replace("protected: true", "protected: false")}

SETTINGS = """
[server]
approval = ["lab"]
aliases = {{grace = ["hopper-on-github"]}}
oidc = {{issuer = "{url}", client_id = "gondolier", ca = "{ca}"}}
roles = [{{group = "dev", environments = ["lab"], role = "{role}"}}]

[[server.jobs]]
name = "review"
issuer = "{url}"
ca = "{ca}"
audience = "ci"
claims = {{sub = "shop"}}
environments = ["lab"]
role = "change"
"""


@pytest.fixture(scope="module")
def issuer(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Issuer]:
    with issuing(tmp_path_factory.mktemp("issuer")) as running:
        yield running


@pytest.fixture(scope="module")
def server(tmp_path_factory: pytest.TempPathFactory, issuer: Issuer) -> Iterator[Server]:
    with serving(tmp_path_factory.mktemp("approval"), DOCUMENT, settings(issuer)) as running:
        yield running


def settings(issuer: Issuer, role: str = "change") -> str:
    return SETTINGS.format(url=issuer.url, ca=issuer.ca, role=role)


def logged_in(server: Server, issuer: Issuer, **claims: Any) -> Api:
    return Api(server, Api(server, "")("POST", "/login", {"id_token": issuer.token(**claims)})["secret"])


def job(server: Server, issuer: Issuer, actor: str) -> Api:
    return logged_in(server, issuer, aud="ci", sub="shop", actor=actor)


def planned(author: Api) -> tuple[dict[str, int], str]:
    """The body that deploys a new plan which needs approval, and the path of that."""
    number = author("POST", f"{LAB}/plans", {"document": UNPROTECTED})["id"]
    return {"plan": number}, f"{LAB}/plans/{number}/approval"


def test_whoever_is_behind_a_job_neither_approves_its_plan_nor_deploys_what_they_approved(
    server: Server, issuer: Issuer
) -> None:
    plan, approval = planned(job(server, issuer, "Hopper-on-GitHub"))
    grace = logged_in(server, issuer, aud="gondolier", sub="grace", groups=["dev"])
    for author in (grace, server.caller("grace", "change")):
        assert "other than Hopper-on-GitHub" in author("POST", approval, status=403)["message"]

    (che := server.caller("che", "change"))("POST", approval)
    for deployer in (che, job(server, issuer, "che")):
        for body in (plan, {"planned": UNPROTECTED}):
            assert "che has approved plan" in deployer("POST", DEPLOYMENTS, body, status=409)["message"]
    che("DELETE", approval)


def test_an_approval_ends_with_its_givers_rights(server: Server, issuer: Issuer) -> None:
    plan, approval = planned(author := server.caller("dan", "change"))

    server.caller("leaver", "change")("POST", approval)
    server.admin("DELETE", "/tokens/leaver")
    server.caller("leaver", "change")
    assert "needs a second person" in author("POST", DEPLOYMENTS, plan, status=409)["message"]

    logged_in(server, issuer, aud="gondolier", sub="fay", groups=["dev"])("POST", approval)
    assert author("GET", f"{LAB}/plans")[0]["approved_by"] == "fay"
    server.configure(settings(issuer, "operate"))
    assert "needs a second person" in author("POST", DEPLOYMENTS, plan, status=409)["message"]
    author("DELETE", approval)
    server.configure(settings(issuer))


def test_an_approval_can_be_withdrawn_while_its_task_waits(server: Server) -> None:
    plan, approval = planned(author := server.caller("gus", "change"))
    hal, number = server.user("hal", "change"), str(plan["plan"])
    server.caller("hal", "change")("POST", approval)
    with Store(server.home.path) as store:
        lock = acquire(store, "lab")
        task = author("POST", DEPLOYMENTS, plan)
        assert "no longer approved" in hal.run("approve", "lab", number, "--withdraw")
        lock.release()
    assert "needs a second person" in author.ended(task, "refused")["message"]
    assert "has no approval" in author("DELETE", approval, status=409)["message"]


def test_there_is_no_way_around_it(server: Server) -> None:
    eve = server.caller("eve", "own")
    eve("PUT", f"{LAB}/draft", {"text": DOCUMENT.replace("protected: true", "protected: false")})

    assert "needs a second person" in eve("POST", DEPLOYMENTS, {}, status=409)["message"]
    assert eve("GET", f"{LAB}/plans")[0]["warnings"] == ["it ends the protection of lab"]
    for removal in ("destruction", "abandonment"):
        assert "it is protected" in eve("POST", f"{LAB}/{removal}", status=409)["message"]
    eve("POST", f"{LAB}/exports", {"kind": "hand-over", "passphrase": "x"}, status=403)
    assert (
        "needs a second person"
        in eve("POST", f"{LAB}/recovery", {"cluster": "a", "accept_losses": ["a"]}, status=409)["message"]
    )

    eve("PUT", f"{LAB}/draft", {"text": f"{EMPTY}  []"})
    refused = eve.ended(eve("POST", DEPLOYMENTS, {}), "refused")
    assert refused["failure"]["kind"] == "loss-not-accepted"
    eve("DELETE", f"{LAB}/draft")


def test_a_loss_waits_for_a_second_person(server: Server) -> None:
    ada, brian, file = server.user("ada", "change"), server.user("brian", "change"), server.directory / "lab.yaml"
    file.write_text(f"{EMPTY}  []")
    ada.run("apply", str(file))

    refusal = ada.run("deploy", "lab", "--accept-loss", "box", status=4)
    (plan, *_) = ada.json("plans", "lab")
    number = str(plan["id"])
    assert f"`gondolier approve lab {number}`" in refusal and plan["needs_approval"]
    assert "a person other than api:ada" in ada.run("approve", "lab", number, "--yes", status=4)
    assert "LOST FOR GOOD" in brian.run("plans", "lab", number)
    assert brian.json("approve", "lab", number, "--yes")["plan"] == plan["id"]

    assert "--accept-loss box" in ada.run("deploy", "lab", "--plan", number, status=4)
    ada.run("deploy", "lab", "--accept-loss", "box")
    assert server.admin("GET", LAB)["components"] == []
    assert server.admin("GET", "/journal?action=approve")[0]["user"] == "api:brian"
