"""Every route with the role that it needs and a body for it, and the routes that the application has."""

from __future__ import annotations

import ssl
from contextlib import closing
from pathlib import Path

import aiohttp
import pytest
from fastapi.routing import iter_route_contexts
from starlette.routing import Mount, WebSocketRoute

from core.backend.worker import Worker
from core.server.app import create_app
from core.server.parts import Parts
from core.server.service import Service
from tests.server.serving import Api

E = "/api/v1/environments/{environment}"
PUBLIC, ANYBODY, ADMINISTRATOR = "public", "anybody", "administrator"

_LISTS = ("identity", "overview", "environments", "statuses", "journal", "versions", "trash")
_DRAFT = {"text": "environment: 7"}
_FILE = {"upload": "0" * 64, "passphrase": "x"}

ROUTES: dict[str, tuple[str, object]] = {
    **dict.fromkeys(("GET /healthz", "GET /openapi.json", "GET /docs", "MOUNT /docs/files"), (PUBLIC, None)),
    "GET /api/v1/login": (PUBLIC, None),
    "POST /api/v1/login": (PUBLIC, {}),
    "POST /api/v1/login/relay": (PUBLIC, {"grant_type": "client_credentials"}),
    **{
        f"GET {path}": (ANYBODY, None)
        for path in ("/metrics", "/docs/oauth2-redirect", *(f"/api/v1/{name}" for name in _LISTS))
    },
    "DELETE /api/v1/identity": (ANYBODY, None),
    "POST /api/v1/statuses/refresh": (ANYBODY, None),
    "GET /api/v1/tokens": (ADMINISTRATOR, None),
    "POST /api/v1/tokens": (ADMINISTRATOR, {"name": "x", "seconds": 1}),
    "DELETE /api/v1/tokens/{name}": (ADMINISTRATOR, None),
    "POST /api/v1/uploads": (ADMINISTRATOR, None),
    **dict.fromkeys(
        ("GET /api/v1/backups", "GET /api/v1/backups/{backup}", "POST /api/v1/backups/{backup}/verification"),
        (ADMINISTRATOR, None),
    ),
    f"POST {E}/import": (ADMINISTRATOR, _FILE),
    **{
        f"GET {E}{path}": ("view", None)
        for path in (
            *("", "/status", "/records", "/endpoints", "/document", "/drafts", "/secrets", "/plans", "/plans/{plan}"),
            *("/actions", "/tasks", "/runs", "/runs/{run}", "/live-run", "/clusters/{cluster}/etcd"),
            *(f"/components/{{component}}/{name}" for name in ("report", "versions", "logs", "host-logs", "usage")),
            "/components/{component}/description",
            "/components/{component}/profile",
            *("/components/{component}/job-runs", "/components/{component}/job-runs/{job_run}/log"),
            *(f"/machines/{{machine}}/{name}" for name in ("units", "units/{unit}/logs", "gateway")),
            *("/tasks/{task}", "/tasks/{task}/report", "/last-backup"),
        )
    },
    "MOUNT /clusters": ("view", None),
    f"POST {E}/components/{{component}}/actions/{{action}}": ("operate", None),
    f"POST {E}/components/{{component}}/actions/{{action}}/alerts": ("operate", {"status": "resolved"}),
    f"PUT {E}/components/{{component}}/counts/{{counted}}": ("operate", {"count": 1}),
    f"POST {E}/clusters/{{cluster}}/container-stops": ("operate", {"namespace": "a", "name": "b", "uid": "c"}),
    f"POST {E}/live-run/{{control}}": ("operate", None),
    f"POST {E}/maintenance": ("operate", None),
    f"DELETE {E}/tasks/{{task}}": ("operate", None),
    **{f"{way} {E}/components/{{component}}/job": ("operate", None) for way in ("GET", "SOCKET")},
    **{f"{way} {E}/components/{{component}}/command": ("change", None) for way in ("GET", "SOCKET")},
    "GET /api/v1/cloud-choices": ("change", None),
    f"GET {E}/components/{{component}}/passwords": ("change", None),
    f"PUT {E}/draft": ("change", _DRAFT),
    f"POST {E}/problems": ("change", _DRAFT),
    f"POST {E}/plans": ("change", {"document": _DRAFT}),
    f"POST {E}/deployments": ("change", {}),
    f"POST {E}/layers": ("change", {"layers": []}),
    f"PUT {E}/layers/{{layer}}": ("change", None),
    f"PATCH {E}/secrets": ("change", {"secrets": {}}),
    **dict.fromkeys((f"POST {E}/rename", f"POST {E}/clone"), ("change", {"name": "lab"})),
    **dict.fromkeys((f"GET {E}/preview", f"GET {E}/losses", f"DELETE {E}/draft"), ("change", None)),
    **dict.fromkeys((f"POST {E}/plans/{{plan}}/approval", f"POST {E}/drift-check"), ("change", None)),
    f"DELETE {E}/plans/{{plan}}/approval": ("change", None),
    f"DELETE {E}/drafts/{{author}}": ("own", None),
    f"PUT {E}/read-only": ("own", {"on": True}),
    f"POST {E}/rotation": ("own", {"keys": "authorities"}),
    f"POST {E}/backups": ("own", {}),
    f"POST {E}/exports": ("own", {"kind": "export", "passphrase": "x"}),
    f"POST {E}/backups/{{backup}}/copies": ("own", {"passphrase": "x"}),
    **dict.fromkeys((f"GET {E}/backups", f"POST {E}/backups/{{backup}}/verification"), ("own", None)),
    **dict.fromkeys((f"POST {E}/recovery", f"POST {E}/recovery/consequences"), ("own", {"cluster": "alpha"})),
    **dict.fromkeys((f"POST {E}/restore", f"POST {E}/restore/consequences"), ("own", {"snapshot": "none"})),
    **dict.fromkeys(
        (
            *(
                f"POST {E}/destruction",
                f"POST {E}/abandonment",
                f"GET {E}/consequences/{{action}}",
                f"GET {E}/snapshots",
            ),
            *(f"GET {E}/tasks/{{task}}/file", f"POST {E}/tasks/{{task}}/release"),
            *(f"GET {E}/machines/{{machine}}/shell", f"SOCKET {E}/machines/{{machine}}/shell"),
            *(f"POST {E}/clusters/{{cluster}}/emergency-kubeconfig", "POST /api/v1/trash/{entry}/restore"),
            *(f"{way} {E}/components/{{component}}/applications/{{application}}/shell" for way in ("GET", "SOCKET")),
            "DELETE /api/v1/trash/{entry}",
        ),
        ("own", None),
    ),
}
"""The least that each route needs, and a body for it. A new route fails the tests until it is here."""


def application_routes(home: Path) -> set[str]:
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("GONDOLIER_HOME", str(home))
        patch.setenv("GONDOLIER_CONFIG", str(home / "config.toml"))
        with closing(Service()) as service:
            contexts = list(iter_route_contexts(create_app(Parts(service, Worker())).routes))
    routes = set()
    for context in contexts:
        kind = {Mount: ["MOUNT"], WebSocketRoute: ["SOCKET"]}
        methods = next(
            (names for base, names in kind.items() if isinstance(context.original_route, base)), context.methods
        )
        path = context.path or context.starlette_route.path
        routes |= {f"{method} {path}" for method in methods or () if method != "HEAD"}
    return routes


async def socket_status(api: Api, path: str) -> int:
    tls = ssl.create_default_context(cafile=api.server.certificate)
    headers = {"Authorization": f"Bearer {api.secret}"} if api.secret else {}
    async with aiohttp.ClientSession() as session:
        try:
            await (await session.ws_connect(f"{api.server.url}{path}", ssl=tls, headers=headers)).close()
        except aiohttp.WSServerHandshakeError as error:
            return error.status
    return 101
