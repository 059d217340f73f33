"""Every route of the application, for every role and every single action."""

from __future__ import annotations

import asyncio
import itertools
import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Any

import pytest
import requests

from core.actions.roles import ACTION_ROLES
from core.api.access import ROLES
from core.engine.lock import acquire
from core.store.store import Store
from tests.releases import needs_helm
from tests.server.bodies import in_base64
from tests.server.canaries.birds import Aviary, canary
from tests.server.canaries.world import NAMES, SECRETS, World, world_in
from tests.server.routes import ROUTES, E, application_routes, socket_status
from tests.server.serving import Api, until

pytestmark = [needs_helm, pytest.mark.long, pytest.mark.timeout(1800)]

CALLERS: dict[str, dict[str, object]] = {
    **{f"role-{role}": {"role": role} for role in ROLES},
    **{f"only-{action}": {"role": role, "actions": [action]} for action, role in ACTION_ROLES.items()},
}
"""Each has this permission in `red`, none in `blue`, and owns `mine`."""

DEPLOYERS = {"role-change", "role-own", "only-deploy"}
FOR_DEPLOYERS = {
    *(f"GET {E}/{path}" for path in ("document", "drafts", "runs/{run}", "plans", "plans/{plan}", "preview", "losses")),
    *(f"POST {E}/plans", f"GET {E}/components/{{component}}/passwords", "MOUNT /clusters"),
}
"""Only these give the secrets of `red` to whoever may deploy it; its keys and those of others are for nobody."""

UNANSWERED = {
    *("GET /api/v1/tokens", "GET /api/v1/cloud-choices", "GET /api/v1/backups", "GET /api/v1/backups/{backup}"),
    *(f"GET {E}/tasks/{{task}}/file", f"GET {E}/consequences/{{action}}"),
}
"""The owner of a locked environment on simulated machines reads only errors here."""

_DOCUMENT_ROUTES = (f"POST {E}/problems", f"POST {E}/plans", f"PUT {E}/draft", f"GET {E}/preview", f"GET {E}/losses")
_LAST = "DELETE /api/v1/identity"
_ENDLESS = ("GET /api/v1/statuses", f"GET {E}/components/{{component}}/host-logs")

_BODIES: dict[str, object] = {f"PUT {E}/read-only": {"on": False}, f"POST {E}/clone": {"name": "mine"}}
_WORDS = {
    "cluster": ["alpha"],
    "component": ["alpha", "web", "box", "shop"],
    "machine": ["kube-1", "gateway-1"],
    "application": ["cache"],
    "unit": ["containerd"],
    "action": ["reboot"],
    "counted": ["workers"],
    "control": ["resume"],
    **{word: ["nobody"] for word in ("entry", "name", "author", "backup")},
    "layer": [f"sha256:{64 * '0'}"],
}
_IN_CLUSTERS = (
    *(SECRETS, f"{SECRETS}/by-hand", "apis/example.org/v1/doors", "apis/apps/v1/deployments"),
    *(f"api/v1/{resource}" for resource in ("configmaps", "pods", "events", "nodes", "serviceaccounts")),
)


@dataclass
class Sweep:
    """The calls of one caller; `leaks` has the canaries that it got without being entitled, by the call."""

    world: World
    api: Api
    name: str
    leaks: dict[str, list[str]] = field(default_factory=dict)
    answered: set[str] = field(default_factory=set)
    seen: set[str] = field(default_factory=set)

    def every_route(self, routes: set[str], environment: str, numbers: dict[str, list[str]]) -> None:
        for route in sorted(routes):
            for path in _paths(route, _WORDS | numbers | {"environment": [environment]}):
                self.call(route, path, _BODIES.get(route, ROUTES[route][1]))

    def every_document(self, environment: str, victim: str) -> None:
        for title, document in self.world.hostile(environment, victim, self.name).items():
            for route in _DOCUMENT_ROUTES:
                path = route.split()[1].format(environment=environment)
                self.call(route, path, {"document": document} if route.endswith("plans") else document, title)
            self.call(f"DELETE {E}/draft", E.format(environment=environment) + "/draft")

    def plan_of_each_action(self, environment: str) -> None:
        for action in self.api("GET", "/identity")["permissions"][0]["actions"] or ["scale-workers-up"]:
            for target in ("alpha", "web", "box"):
                path, query = E.format(environment=environment), f"action={action}&target={target}"
                self.call(f"POST {E}/plans", f"{path}/plans", {"action": action, "target": target, "count": 2})
                self.call(f"GET {E}/losses", f"{path}/losses?{query}")

    def call(self, route: str, path: str, body: object = None, title: str = "") -> None:
        method = route.split(maxsplit=1)[0].replace("MOUNT", "GET")
        if method == "SOCKET":
            asyncio.run(socket_status(self.api, path))
            return
        body, query = None if method == "GET" else body, {"unit": "containerd", "cloud": "none"}
        with self.api.request(method, f"/{path}", json=body, params=query, stream=True) as answer:
            lines = answer.iter_lines()
            content = b"\n".join(itertools.takewhile(bool, lines) if route in _ENDLESS else lines)
        assert answer.status_code not in (401, 429, 500), (path, content)
        self.answered |= {route} if answer.ok else set()
        self._inspect(route, f"{method} {path} {title}".strip(), f"{answer.headers}{content.decode(errors='replace')}")
        if answer.status_code == 202:
            self._cancel_tasks()
        elif answer.ok and route.endswith("/clone"):
            self.call(f"GET {E}/document", "/api/v1/environments/mine/document", title="after a clone")
            self.api("DELETE", "/environments/mine/draft")

    def _inspect(self, route: str, call: str, text: str) -> None:
        found = self.world.aviary.found_in(text)
        self.seen |= found
        if self.name in DEPLOYERS and route in FOR_DEPLOYERS:
            found = {name for name in found if not name.startswith("red: ") or name.startswith("red: key ")}
        if found:
            self.leaks[call] = sorted(found)

    def _cancel_tasks(self) -> None:
        admin = self.world.server.admin
        for task in (task for task in admin("GET", "/environments/red/tasks") if task["state"] == "queued"):
            admin("DELETE", f"/environments/red/tasks/{task['id']}")


def _paths(route: str, words: dict[str, list[str]]) -> Iterator[str]:
    """A route with every value of its parameters; a new parameter fails until it has some."""
    template = route.split()[1]
    if template == "/clusters":
        yield from (f"/clusters/{words['environment'][0]}/alpha/{path}" for path in _IN_CLUSTERS)
        return
    words = words | ({"action": ["destroy"]} if "consequences" in template else {})
    names = re.findall(r"\{(\w+)\}", template)
    for values in itertools.product(*(words[name] for name in names)):
        yield template.format(**dict(zip(names, values, strict=True)))


@pytest.fixture(scope="module")
def world(tmp_path_factory: pytest.TempPathFactory) -> Iterator[World]:
    """An administrator has planned the hostile documents with real secrets; a lock keeps tasks out of `red`."""
    with world_in(tmp_path_factory.mktemp("canaries")) as made, Store(made.server.home.path) as store:
        for name in NAMES:
            for document in made.hostile(name, name, "root").values():
                made.server.admin.request("POST", f"/environments/{name}/plans", json={"document": document})
        lock = acquire(store, "red")
        yield made
        made.server.stop()
        lock.release()


@pytest.fixture(scope="module")
def numbers(world: World) -> dict[str, dict[str, list[str]]]:
    """By environment, the plans, tasks and runs that have had real secrets."""
    keys = {"plan": "id", "task": "id", "run": "number"}
    listed: dict[tuple[str, str], Any] = {
        (name, kind): world.server.admin("GET", f"/environments/{name}/{kind}s") for name in NAMES for kind in keys
    }
    found = {name: {kind: [str(row[keys[kind]]) for row in listed[name, kind]] for kind in keys} for name in NAMES}
    jobs = [run["name"] for run in world.server.admin("GET", "/environments/red/components/web/job-runs")]
    return {name: of_kinds | {"job_run": jobs} for name, of_kinds in found.items()}


@pytest.fixture(scope="module")
def routes(tmp_path_factory: pytest.TempPathFactory) -> set[str]:
    return application_routes(tmp_path_factory.mktemp("routes"))


@pytest.fixture
def session() -> Iterator[requests.Session]:
    """A handshake for each of some hundred calls would take most of the time."""
    with requests.Session() as opened:
        yield opened


def test_a_canary_is_found_in_every_form() -> None:
    word = canary("red", "a place")
    texts = [word.upper(), word.encode().hex()]
    texts += [base64_of(f"{'x' * offset}{form}!") for offset in range(3) for form in (word, word.lower())]
    aviary = Aviary({"it": word, "another": canary("blue", "a place")})
    assert [aviary.found_in(f"…{text}…") for text in texts] == [{"it"}] * len(texts)


def base64_of(text: str) -> str:
    return in_base64({"": text})[""]


@pytest.mark.parametrize("name", CALLERS)
def test_no_answer_has_a_canary_beyond_the_role(
    world: World, routes: set[str], numbers: dict[str, dict[str, list[str]]], session: requests.Session, name: str
) -> None:
    permissions = [CALLERS[name] | {"environments": ["red"]}, {"role": "own", "environments": ["mine"]}]
    token = world.server.admin("POST", "/tokens", {"name": name, "seconds": 86400, "permissions": permissions})
    sweep = Sweep(world, Api(world.server, token["secret"], session), name)
    for environment in NAMES:
        sweep.every_route(routes - {_LAST}, environment, numbers[environment])
        sweep.every_document(environment, environment)
        sweep.plan_of_each_action(environment)
    if name == "role-view":
        sweep.every_document("mine", "red")
    sweep.every_route({_LAST}, "red", {})

    sent = [text for path, text in world.outside.received if path.startswith(f"/elsewhere/{name}/")]
    assert not sweep.leaks, "\n".join(f"{call}: {', '.join(found)}" for call, found in sweep.leaks.items())
    assert world.aviary.found_in("".join(sent)) == ({"red: env:POD"} if name in DEPLOYERS else set())
    if name == "role-own":
        assert_is_thorough(sweep, routes)


def assert_is_thorough(owner: Sweep, routes: set[str]) -> None:
    """The calls reach real answers, and the hostile documents work for whoever is entitled."""
    unanswered = {route for route in routes - owner.answered if route.startswith("GET")}
    of_red = {name for name in owner.world.aviary.names if name.startswith("red: ") and " key " not in name}
    missed = sorted((unanswered ^ UNANSWERED) | (of_red - owner.seen))
    assert not missed, "\n".join(missed)


def test_no_canary_is_in_streams_journal_webhook_or_log(world: World) -> None:
    admin = world.server.admin
    until(lambda: "\ngondolier_webhook_waiting 0.0" in admin.request("GET", "//metrics").text)
    texts = {
        "streams": "".join(world.followed),
        "journal": admin.request("GET", "/journal?most=10000").text,
        "webhook": "".join(text for path, text in world.outside.received if path == "/webhook"),
        "log": world.server.log.read_text(),
    }
    # Not of the streams: a run may have ended before its follower was there.
    assert all("execution error" in texts[place] for place in ("journal", "webhook"))
    assert {place: world.aviary.found_in(text) for place, text in texts.items()} == {place: set() for place in texts}


def test_no_canary_is_in_the_stored_plans_of_callers_who_may_not_deploy(world: World) -> None:
    admin, planner = world.server.admin, world.server.caller("planner", "change", ["red"], ["plan"])
    documents = world.hostile("red", "red", "planner").values()
    answers = [planner.request("POST", "/environments/red/plans", json={"document": one}) for one in documents]
    stored = [admin("GET", f"/environments/red/plans/{answer.json()['id']}") for answer in answers if answer.ok]
    assert len(stored) >= 4 and world.aviary.found_in(repr(stored)) == set()
