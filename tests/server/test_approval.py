"""A second person approves what a protected environment would lose."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from tests.server.serving import LAB, Server, serving

EMPTY = "environment: lab\nprotected: true\nprovider: {kind: simulated}\ncomponents:\n"
DOCUMENT = (
    f"{EMPTY}  - {{kind: DockerStandaloneHost, name: box, applications: [{{name: site, image: 'nginx:1.29'}}]}}\n"
)
DEPLOYMENTS = f"{LAB}/deployments"


@pytest.fixture(scope="module")
def server(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Server]:
    with serving(tmp_path_factory.mktemp("approval"), DOCUMENT, '[server]\napproval = ["lab"]\n') as running:
        yield running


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
    refused = eve.ended(eve("POST", DEPLOYMENTS, {"accept_any_loss": True}), "refused")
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
    assert [entry["user"] for entry in server.admin("GET", "/journal?action=approve")] == ["api:brian"]
