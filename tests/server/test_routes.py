"""Every route of the application, without a login and with each role."""

from __future__ import annotations

import asyncio
import re
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from core.api.access import ROLES
from core.engine.lock import acquire
from core.server import limits
from core.server.limits import ANONYMOUS_BURST, ANONYMOUS_RATE
from core.store.store import Store
from core.support.versions import HEADER, own_version
from tests.server.conftest import DOCUMENT
from tests.server.routes import ADMINISTRATOR, ANYBODY, PUBLIC, ROUTES, E, application_routes, socket_status
from tests.server.serving import LAB, Api, Server

_WORDS = {"environment": "lab", "action": "reboot", "counted": "workers", "control": "pause"}


@pytest.fixture(scope="module")
def lab(empty: Server) -> Iterator[dict[str, str]]:
    """The names for paths. Lab has only a draft, is read-only and is locked, so that no call changes anything."""
    empty.configure('[[server.grants]]\nenvironments = ["lab"]\nclouds = ["nowhere"]\n')
    empty.admin("PUT", "/environments/old/draft", {"text": DOCUMENT.replace("lab", "old")})
    empty.admin("POST", "/environments/old/abandonment")
    empty.admin("PUT", f"{LAB}/draft", {"text": DOCUMENT})
    empty.admin("PUT", f"{LAB}/read-only", {"on": True})
    with Store(empty.home.path) as store:
        lock = acquire(store, "lab")
        task = empty.admin("POST", f"{LAB}/maintenance")
        empty.admin("DELETE", f"{LAB}/tasks/{task['id']}")
        yield _WORDS | {"task": str(task["id"])}
        empty.stop()
        lock.release()


def status(api: Api, route: str, words: dict[str, str]) -> int:
    """The status of the answer; a stream is left at once."""
    method, template = route.split()
    names = words | ({"action": "destroy"} if "consequences" in template else {})
    path = re.sub(r"\{(\w+)\}", lambda name: names.get(name[1], "999"), template)
    path = {"/clusters": "/clusters/lab/alpha/version", "/docs/files": "/docs/files/swagger-ui.css"}.get(path, path)
    if method == "SOCKET":
        return asyncio.run(socket_status(api, path))
    query = {"cloud": "nowhere", "unit": "kubelet"}
    with api.request(
        method.replace("MOUNT", "GET"), f"/{path}", json=ROUTES[route][1], params=query, stream=True
    ) as answer:
        is_role = (
            answer.status_code != 403
            or "not allowed" in answer.text
            or "administrator" in answer.text
            or "granted" in answer.text
        )
        return answer.status_code if is_role else 409


def test_the_table_has_every_route(tmp_path: Path) -> None:
    assert application_routes(tmp_path) == ROUTES.keys()


def paced_status(api: Api, route: str, words: dict[str, str]) -> int:
    """There are more routes than requests that a stranger may send at once."""
    if [*ROUTES].index(route) >= ANONYMOUS_BURST - 1:
        time.sleep(1 / ANONYMOUS_RATE)
    return status(api, route, words)


def test_only_health_description_and_login_answer_without_a_token(empty: Server, lab: dict[str, str]) -> None:
    statuses = {route: paced_status(Api(empty, ""), route, lab) for route in ROUTES}
    assert {route for route, code in statuses.items() if code != 401} == {
        route for route, (need, _) in ROUTES.items() if need == PUBLIC
    }
    assert {code for route, code in statuses.items() if ROUTES[route][0] == PUBLIC} == {200, 422}
    wrong = Api(empty, "gdl_wrong")
    time.sleep(2 / ANONYMOUS_RATE)
    assert (status(wrong, f"GET {E}", lab), asyncio.run(socket_status(wrong, "/clusters/lab/alpha/api"))) == (401, 401)


@pytest.mark.parametrize("role", [*ROLES, ADMINISTRATOR])
def test_each_role_against_each_route(empty: Server, lab: dict[str, str], role: str) -> None:
    api, order = empty.caller(f"as-{role}", role.removeprefix(ADMINISTRATOR)), (PUBLIC, ANYBODY, *ROLES, ADMINISTRATOR)
    routes = [route for route in ROUTES if "{entry}" not in route and route != "DELETE /api/v1/identity"]
    statuses = {route: status(api, route, lab) for route in routes if ROUTES[route][0] != PUBLIC}
    forbidden = {route for route in statuses if order.index(ROUTES[route][0]) > order.index(role)}
    assert {route for route, code in statuses.items() if code == 403} == forbidden
    assert {route: code for route, code in statuses.items() if code in (401, 405, 500)} == {}
    for task in (task for task in empty.admin("GET", f"{LAB}/tasks") if task["state"] == "queued"):
        empty.admin("DELETE", f"{LAB}/tasks/{task['id']}")


def test_a_role_elsewhere_reaches_nothing_of_an_environment(empty: Server, lab: dict[str, str]) -> None:
    stranger = empty.caller("stranger", "own", ["lab-*"])
    statuses = {route: status(stranger, route, lab) for route in ROUTES if E in route or route == "MOUNT /clusters"}
    assert set(statuses.values()) == {403, 404}
    assert stranger("GET", "/environments/lba", status=404)["fix"] == stranger("GET", LAB, status=404)["fix"]
    for path in ("/environments", "/journal", "/journal?environment=lab", "/versions", "/trash"):
        assert stranger("GET", path) == []
    assert 'environment="lab"' not in stranger.request("GET", "//metrics").text


def test_the_trash_is_its_owners(empty: Server, lab: dict[str, str]) -> None:
    changer, owner = empty.caller("c", "change"), empty.caller("o", "own", ["older"])
    empty.admin("PUT", "/environments/older/draft", {"text": DOCUMENT.replace("lab", "older")})
    empty.admin("POST", "/environments/older/abandonment")
    (entry,) = owner("GET", "/trash")
    changer("POST", f"/trash/{entry['id']}/restore", status=404)
    changer("DELETE", f"/trash/{entry['id']}", status=404)
    assert "deleted for good" in owner("DELETE", f"/trash/{entry['id']}")["message"]


def test_a_token_for_one_action_can_do_nothing_else(empty: Server, lab: dict[str, str]) -> None:
    api = empty.caller("one", "own", ["lab/alpha"], ["reboot"])
    statuses = {route: status(api, route, lab | {"component": "alpha"}) for route in ROUTES if E in route}
    action = f"POST {E}/components/{{component}}/actions/{{action}}"
    assert {route for route, code in statuses.items() if code not in (403, 404)} == {action, f"{action}/alerts"}
    assert status(api, action, lab | {"component": "web"}) == status(api, "MOUNT /clusters", lab) == 403
    assert status(api, action, lab | {"component": "alpha", "action": "update-system"}) == 403


def test_a_refused_change_is_in_the_journal(empty: Server, lab: dict[str, str]) -> None:
    empty.caller("curious", "view")("POST", f"{LAB}/destruction", status=403)
    (entry,) = empty.admin("GET", "/journal?text=curious&result=failed")
    assert (entry["user"], entry["action"], entry["environment"]) == ("api:curious", "destroy", "lab")


def test_the_page_needs_nothing_from_the_internet(empty: Server) -> None:
    page = Api(empty, "").request("GET", "//docs").text
    files = re.findall(r'(?:src|href)="([^"]+)"', page)
    assert "http" not in page and len(files) == 3
    assert [Api(empty, "").request("GET", f"/{file}").status_code for file in files] == [200] * 3


def test_every_operation_is_described(empty: Server) -> None:
    description: dict[str, Any] = Api(empty, "")("GET", "//openapi.json")
    operations = [operation for path in description["paths"].values() for operation in path.values()]
    assert len({operation["operationId"] for operation in operations}) == len(operations) > 60
    assert all(operation.get("description") for operation in operations)


def test_bodies_have_limits(empty: Server, lab: dict[str, str]) -> None:
    large, viewer = {"text": "#" * limits.BODY_BYTES}, empty.caller("large", "view")
    assert viewer("PUT", f"{LAB}/draft", large, status=413)["kind"] == "too-large"
    assert empty.admin("PUT", f"{LAB}/draft", large, status=422)["kind"] == "invalid-document"
    assert Api(empty, "")("POST", "/login", {"id_token": "x" * limits.LOGIN_BYTES}, status=413)
    chunks = (b" " * 100_000 for _ in range(11))
    assert viewer.request("PUT", f"{LAB}/draft", data=chunks).status_code == 413


def test_a_misspelt_field_is_refused_without_its_value(empty: Server, lab: dict[str, str]) -> None:
    failure = empty.admin("POST", f"{LAB}/deployments", {"accept_loses": ["hunter2"]}, status=422)
    assert "accept_loses" in failure["message"] and "hunter2" not in str(failure)


def test_requests_without_a_token_are_slowed_down_and_others_are_not(empty: Server) -> None:
    """It comes last, because it uses up what this address may ask."""
    statuses = (
        Api(empty, "gdl_guess").request("GET", "/identity").status_code for _ in range(10 * limits.ANONYMOUS_BURST)
    )
    assert 429 in statuses
    assert empty.admin("GET", "/identity")["administrator"]


def test_the_server_names_its_version_and_refuses_another_minor_version(empty: Server, lab: dict[str, str]) -> None:
    for path, status in (("/identity", 200), ("/none", 404)):
        answer = empty.admin.request("GET", path, {HEADER: own_version()})
        assert (answer.status_code, answer.headers[HEADER]) == (status, own_version())
    for version, behind in (("0.2.9", "this computer"), ("99.0.0", "the server")):
        assert f"upgrade {behind}" in str(empty.admin("GET", "/identity", status=409, Gondolier_Version=version))
