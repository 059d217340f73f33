"""The commands and the console of a home that is logged in."""

from __future__ import annotations

import asyncio
import json
from base64 import b64encode
from pathlib import Path

import pytest

from core.engine.lock import acquire
from core.opening import open_for_console
from core.remote.parts.environments import Overview, ServerEnvironments
from core.simulator.client import Client
from core.store.store import Store
from tests.consent import accepting_line
from tests.server import serving
from tests.server.commands import answer, gondolier
from tests.server.conftest import DOCUMENT
from tests.server.serving import LAB, Api, Server, backend_of
from tests.simulator.home import Home
from tests.tui.driving import text_of, until
from tui.app import GondolierApp
from tui.widgets.notice_line import NoticeLine

DRAFT = "environment: {name}\nprovider: {{kind: simulated}}\ncomponents: []\n"


@pytest.fixture(scope="module")
def ada(server: Server) -> Home:
    return server.user("ada")


@pytest.fixture(autouse=True)
def directory(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)


def test_the_commands_that_show_something_answer_as_on_the_server(server: Server, ada: Home) -> None:
    for line in ("endpoints lab", "history lab", "history lab 1", "plan lab", "versions", "trash"):
        assert answer(ada, line) == answer(server.home, line), line
    (listed,), status = answer(ada, "environments"), answer(ada, "status lab")
    assert listed["server"] == status["server"] == server.url
    assert [node["ready"] for node in status["components"][0]["nodes"]] == [True] * 3
    assert "ready for start up" in gondolier(ada, "logs lab/web")
    assert answer(ada, "why lab/alpha/node/kube-1")["name"] == "kube-1"
    assert "did you mean `lab`?" in gondolier(ada, "status lba", 5)


def test_the_users_guardrails_stop_runs_on_the_server(server: Server, admin: Api) -> None:
    home = server.user("hedy")
    plan = admin("POST", f"{LAB}/plans", {"action": "scale-pod-up", "target": "web"})["id"]
    tasks = admin("GET", f"{LAB}/tasks")
    settings = Path(home.environ["GONDOLIER_CONFIG"])
    settings.write_text('[[guardrails]]\nclusters = ["lab/web"]\ndeny = true\n')
    for line in ("action lab/web scale-pod-up", f"deploy lab --plan {plan}", "destroy lab --yes", "abandon lab --yes"):
        assert "guardrails[1] of the settings refuses" in gondolier(home, line, 4), line
    settings.write_text('[[guardrails]]\nactions = ["deploy"]\ndeny = true\n')
    assert "guardrails[1] of the settings refuses" in gondolier(home, "deploy lab", 4)
    assert admin("GET", f"{LAB}/tasks") == tasks


def test_a_job_plans_a_file_and_another_deploys_that_plan(server: Server, ada: Home) -> None:
    review, release = (
        server.user("review", "change", ["lab"], ["plan"]),
        server.user("release", "change", ["lab"], ["deploy"]),
    )
    Path("lab.yaml").write_text(DOCUMENT.replace("nginx:1.29", "nginx:1.30"))
    assert "has no plan" in gondolier(release, "deploy lab --plan lab.yaml", 4)
    assert "nginx:1.30" in gondolier(review, "plan lab -f lab.yaml")
    assert "not allowed" in gondolier(review, "deploy lab --plan lab.yaml", 4)
    assert answer(release, "deploy lab --plan lab.yaml")["state"] == "succeeded"
    assert "is stale" in gondolier(release, "deploy lab --plan lab.yaml", 4)
    task, plan = answer(ada, "tasks lab")[0], answer(ada, "plans lab")[0]
    assert (task["owner"], plan["author"]) == ("api:release", "api:review")
    assert "started by api:release" in gondolier(ada, f"tasks lab {task['id']}")
    assert "has ended" in gondolier(ada, f"tasks lab {task['id']} --cancel", 4)


def test_tokens_are_created_listed_and_revoked(server: Server, ada: Home, tmp_path: Path) -> None:
    Path("token").write_text(
        gondolier(ada, "tokens create busy --action scale-workers-up -e lab/alpha").splitlines()[-1]
    )
    (home := Home(tmp_path / "alert")).path.mkdir()
    words = answer(server.home, "server token spare")["login"].removeprefix("gondolier ")
    assert answer(home, f"{words} --token-file token")["permissions"][0]["actions"] == ["scale-workers-up"]
    assert "api:busy" in [token["identity"]["name"] for token in answer(ada, "tokens")]
    assert answer(ada, "tokens create other --role view -e '*'")["secret"].startswith("gdl_")
    assert "revoked" in answer(ada, "tokens revoke busy")["message"] and "revoked" in gondolier(home, "login", 4)
    assert "logged out" in answer(home, "logout")["message"]


def test_an_owner_drops_the_draft_of_somebody_who_has_left(server: Server, ada: Home, admin: Api) -> None:
    server.caller("che", "change")("PUT", f"{LAB}/draft", {"text": f"{DOCUMENT}protected: true\n"})
    assert "`gondolier drafts lab api:che --drop`" in gondolier(ada, "tokens revoke che")
    assert admin("GET", LAB)["status"] == "pending"
    assert "needs the role own" in gondolier(server.user("colleague", "change"), "drafts lab api:che --drop", 4)

    owner = server.user("keeper", "own")
    assert answer(owner, "drafts lab api:che --drop")["author"] == "api:che"
    assert admin("GET", LAB)["status"] == "ready"
    assert admin("GET", "/journal?action=drop-draft&result=succeeded")[0]["user"] == "api:keeper"
    gondolier(owner, "drafts lab api:che --drop", 5)


def test_a_new_environment_goes_to_the_server_unless_it_is_local(server: Server, admin: Api) -> None:
    home = server.user("brian", "own")
    Path("twin.yaml").write_text(DRAFT.format(name="twin"))
    gondolier(home, "apply twin.yaml")
    gondolier(home, "apply --local twin.yaml")
    assert [draft["author"] for draft in admin("GET", "/environments/twin/drafts")] == ["api:brian"]
    assert gondolier(home, "environments").count("twin") == 2 and answer(home, "status twin")["server"] == ""
    gondolier(home, "abandon twin")
    assert answer(home, "status twin")["server"] == server.url
    gondolier(home, "abandon twin")
    assert len(answer(home, "trash")) == 2
    gondolier(home, "trash empty --yes")
    assert admin("GET", "/trash") == []


async def test_a_colleagues_document_gets_no_file_of_this_computer(server: Server, admin: Api, tmp_path: Path) -> None:
    def naming(*names: str) -> str:
        variables = ", ".join(f"{name}: {{kind: secret, file: {tmp_path / name}}}" for name in names)
        return DOCUMENT.replace("lab", "bait").replace("ports:", f"env: {{{variables}}}, ports:")

    for name in ("PRIVATE", "CHOSEN"):
        (tmp_path / name).write_text("a secret")
    admin(
        "PUT", "/environments/bait/draft", {"text": naming("PRIVATE"), "secrets": {f"file:{tmp_path}/PRIVATE": "eA=="}}
    )
    async with backend_of(server.user("carla", "change")) as backend:
        await backend.documents.save(naming("PRIVATE", "CHOSEN"))
    senders = {Path(secret["name"]).name: secret["sender"] for secret in admin("GET", "/environments/bait/secrets")}
    assert senders == {"PRIVATE": "api:root", "CHOSEN": "api:carla"}
    home = server.user("dora", "own")
    sent = await asyncio.to_thread(answer, home, f"send bait file:{tmp_path}/PRIVATE")
    assert "api:dora" in [secret["sender"] for secret in sent]
    admin("POST", "/environments/bait/abandonment")


async def test_guards_asked_together_share_one_request(server: Server, monkeypatch: pytest.MonkeyPatch) -> None:
    overview, requests = ServerEnvironments.overview, []

    async def counting(held: ServerEnvironments) -> Overview:
        requests.append(held)
        return await overview(held)

    monkeypatch.setattr(ServerEnvironments, "overview", counting)
    async with backend_of(server.user("gina", "view")) as backend:
        guards = backend.guards
        *_, identity = await asyncio.gather(guards.read_only(), guards.guardrails(), guards.identity())
    assert identity is not None and identity.name == "api:gina"
    assert len(requests) == 1


async def test_a_viewers_console_shows_what_a_colleague_does_and_offers_no_change(
    server: Server, admin: Api, monkeypatch: pytest.MonkeyPatch
) -> None:
    home = server.user("erin", "view")
    for name in ("GONDOLIER_HOME", "GONDOLIER_CONFIG"):
        monkeypatch.setenv(name, home.environ[name])
    monkeypatch.setenv("KUBECONFIG", "/dev/null")
    app = GondolierApp(open_for_console, environ={})
    async with app.run_test(size=(160, 45)) as pilot:
        # The tree widens for its tags after it has got its lines.
        await until(pilot, lambda: all(word in text_of(app.main.environments) for word in ("1/1", "server")))
        task = await asyncio.to_thread(admin, "PUT", f"{LAB}/components/web/counts/replicas", {"count": 3})
        await until(pilot, lambda: "3/3" in text_of(app.main.environments))
        await asyncio.to_thread(admin.ended, task)
        await pilot.press("D")
        await until(pilot, lambda: "Deploy: it needs the role change in lab" in app.main.query_one(NoticeLine).text)


def test_a_command_whose_token_ends_names_its_task_and_is_not_refused(server: Server, admin: Api) -> None:
    with Store(server.home.path) as store:
        lock, command = acquire(store, "lab"), server.user("ivy", "operate").start("maintain", "lab")
        task = serving.until(lambda: [task for task in admin("GET", f"{LAB}/tasks") if task["owner"] == "api:ivy"])[0]
        admin("DELETE", "/tokens/ivy")
        output, _ = command.communicate()
        admin("DELETE", f"{LAB}/tasks/{task['id']}")
        lock.release()
    assert command.returncode == 1 and f"`gondolier tasks lab {task['id']}` follows it" in output


def test_the_homes_own_environments_work_while_the_server_is_down(server: Server) -> None:
    home = server.user("frank", "own")
    Path("own.yaml").write_text(DRAFT.format(name="own"))
    gondolier(home, "apply --local own.yaml")
    server.stop()
    try:
        assert [status["environment"] for status in json.loads(gondolier(home, "environments --json", 1))] == ["own"]
        refused = f"{server.url}: the server does not answer: Connection refused"
        assert refused in gondolier(home, "environments", 1) and refused in gondolier(home, "status lab", 1)
        gondolier(home, "apply own.yaml")
        gondolier(home, "abandon own")
    finally:
        server.start()


@pytest.mark.long
@pytest.mark.timeout(600)
def test_backups_restores_and_the_trash(server: Server, ada: Home, admin: Api) -> None:
    canary = "//clusters/lab/alpha/api/v1/namespaces/default/configmaps"
    admin("POST", canary, {"metadata": {"name": "canary"}})
    gondolier(ada, "backup lab saved")
    gondolier(ada, "maintain lab")
    for source in ("saved", f"server:lab/{admin('GET', f'{LAB}/snapshots')[-1]}"):
        admin("DELETE", f"{canary}/canary")
        assert accepting_line(answer, ada, f"restore {source} --yes")["state"] == "succeeded"
        admin("GET", f"{canary}/canary")
    Path("onto.yaml").write_text(f"{DOCUMENT}# after the loss\n")
    assert accepting_line(answer, ada, "restore saved --document onto.yaml --yes")["state"] == "succeeded"
    assert (
        "# after the loss" in gondolier(ada, f"history lab {len(answer(ada, 'history lab'))}")
        and answer(ada, "drafts lab") == []
    )
    assert "only an administrator" in gondolier(server.user("owner", "own"), "restore saved --yes", 4)
    assert "cannot be moved" in gondolier(ada, "move lab home", 4)
    gondolier(ada, "abandon lab")
    entry = next(entry for entry in answer(ada, "trash") if entry["environment"] == "lab")
    gondolier(ada, f"trash restore {entry['id']}")
    assert answer(ada, "plan lab") == [] and admin("GET", f"{canary}/canary")
    gondolier(ada, "destroy lab --yes")
    gondolier(ada, "status lab", 5)


def test_what_the_server_lacks_is_said_to_be_missing_there(tmp_path: Path) -> None:
    server = Server(tmp_path)
    server.home.environ["PATH"] = str(tmp_path)
    cluster = DOCUMENT.partition("  - kind: KubernetesPod")[0]
    release = f"{cluster}  - {{kind: HelmRelease, name: shop, cluster: alpha, chart: ./shop}}\n"
    chart = {"./shop": {"files": {"Chart.yaml": b64encode(b"apiVersion: v2\nname: shop\nversion: 1.0.0\n").decode()}}}
    try:
        server.start()
        own_entry = {"text": DOCUMENT.replace('image: "nginx:1.29"', "catalogue: ours")}
        assert (
            "the server's: an administrator copies"
            in server.admin("PUT", f"{LAB}/draft", own_entry, status=422)["message"]
        )
        refused = server.admin(
            "POST", f"{LAB}/plans", {"document": {"text": release, "attachments": chart}}, status=409
        )
        assert "`helm`, which is not on the server" in refused["message"]
    finally:
        server.close()
        asyncio.run(Client(server.home.path).stop())
