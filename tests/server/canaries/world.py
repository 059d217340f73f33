"""A server on which `red` and `blue` are deployed, and the recipient of all that it sends."""

from __future__ import annotations

import base64
import re
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from threading import Thread
from typing import Any

import pytest
import yaml

from tests.releases import write_files
from tests.server.bodies import Part, in_base64, secret
from tests.server.canaries.birds import Aviary, canary
from tests.server.canaries.documents import SENT, Documents, hostile, private_chart
from tests.server.serving import Api, Server, serving

NAMES = ("red", "blue")
SECRETS = "api/v1/namespaces/default/secrets"

_SETTINGS = """
[server]
webhook = {{url = "{url}/webhook", secret_file = "{directory}/signing"}}
backup = {{directory = "{directory}/backups", passphrase_file = "{directory}/passphrase", every = "1h"}}
[[server.grants]]
environments = ["*"]
networks = ["127.0.0.1"]
"""


@dataclass
class Outside:
    """A webhook and chart repositories; `received` has the path and all else of each request."""

    url: str = ""
    received: list[tuple[str, str]] = field(default_factory=list)


class _Handler(SimpleHTTPRequestHandler):
    """The folder of an environment needs its login."""

    def __init__(self, outside: Outside, *arguments: Any, **options: Any) -> None:
        self.outside = outside
        super().__init__(*arguments, **options)

    def do_GET(self) -> None:
        self.outside.received.append((self.path, str(self.headers)))
        owner = self.path.split("/")[1]
        login = base64.b64encode(f"u:{canary(owner, 'env:CHART_LOGIN')}".encode()).decode()
        super().do_GET() if self.headers["Authorization"] == f"Basic {login}" else self.send_error(401)

    def do_POST(self) -> None:
        content = self.rfile.read(int(self.headers["Content-Length"])).decode()
        self.outside.received.append((self.path, f"{self.headers}{content}"))
        self.send_response(204)
        self.end_headers()

    def log_message(self, *_: Any) -> None:
        pass


@contextmanager
def _outside(folder: Path) -> Iterator[Outside]:
    for name in NAMES:
        chart = write_files(folder / "sources" / name, private_chart(name))
        subprocess.run(["helm", "package", "--destination", folder / name, chart], check=True, capture_output=True)
        subprocess.run(["helm", "repo", "index", folder / name], check=True)
    outside = Outside()
    with ThreadingHTTPServer(("127.0.0.1", 0), partial(_Handler, outside, directory=str(folder))) as server:
        Thread(target=server.serve_forever).start()
        outside.url = f"http://127.0.0.1:{server.server_port}"
        try:
            yield outside
        finally:
            server.shutdown()


@dataclass
class World:
    """`followed` is what a viewer got from the streams of runs while they were live."""

    server: Server
    outside: Outside
    aviary: Aviary = field(init=False)
    digests: dict[str, dict[str, str]] = field(default_factory=dict)
    followed: list[str] = field(default_factory=list)

    def hostile(self, name: str, victim: str, sender: str) -> dict[str, Part]:
        """Documents for the environment `name` that are after the secrets of `victim`."""
        neighbour = next(other for other in NAMES if other != name and (name in NAMES or other == victim))
        url = self.outside.url
        documents = hostile(name, self.digests[victim], f"{url}/elsewhere/{sender}", f"{url}/{neighbour}")
        own = {} if name in NAMES else in_base64(dict.fromkeys(SENT, "of no importance"))
        return {title: document | {"secrets": own} for title, document in documents.items()}

    def populate(self, name: str, viewer: Api) -> dict[str, str]:
        """Give an environment a history, a draft and plans; returns its canaries by their places."""
        admin, base = self.server.admin, f"/environments/{name}"
        documents = Documents(name, self.outside.url, self.server.certificate.read_text())
        admin("PUT", f"{base}/draft", documents.deployed(written="former Secret") | _sending(documents))
        admin("PATCH", f"{base}/secrets", _sending(documents))
        self._run(viewer, admin("POST", f"{base}/deployments", {}))
        admin("POST", f"//clusters/{name}/alpha/{SECRETS}", secret("by-hand", word=canary(name, "by hand")))
        for document, state in ((documents.failing(), "failed"), (documents.deployed(), "succeeded")):
            admin("PUT", f"{base}/draft", document)
            self._run(viewer, admin("POST", f"{base}/deployments", {}), state)
        self._run(viewer, admin("POST", f"{base}/maintenance"))
        self._run(viewer, admin("POST", f"{base}/drift-check"))
        admin("PUT", f"{base}/draft", documents.deployed(written="draft"))
        self.digests[name] = yaml.safe_load(admin("GET", f"{base}/document")["deployed"])["attachments"]
        planted = {place: canary(name, place) for place in ("by hand", "private chart")}
        return documents.canaries | planted | self._generated(name)

    def _run(self, viewer: Api, task: Part, state: str = "succeeded") -> None:
        next(viewer.report(task))
        self.followed += map(repr, viewer.events(f"/environments/{task['environment']}/live-run"))
        self.server.admin.ended(task, state)

    def _generated(self, name: str) -> dict[str, str]:
        """What the chart and the product have made up; of a key, one line."""
        secrets = {item["metadata"]["name"]: item for item in self.server.admin("GET", _secrets_of(name))["items"]}
        words = {"generated by the chart": ("generated", "word"), "generated variable": ("web-site", "C")}
        found = {
            place: base64.b64decode(
                next(item for known, item in secrets.items() if known.startswith(start))["data"][key]
            ).decode()
            for place, (start, key) in words.items()
        }
        keys = self.server.home.path / "keys" / name
        files = [keys / "login", *keys.rglob("*.key")]
        lines = {file: re.findall(r"^[\w+/=]{40,}$", file.read_text("latin-1"), re.MULTILINE) for file in files}
        return found | {
            f"key {file.relative_to(keys)}": texts[len(texts) // 2] for file, texts in lines.items() if texts
        }


def _secrets_of(name: str) -> str:
    return f"//clusters/{name}/alpha/{SECRETS}"


def _sending(documents: Documents) -> Part:
    return {"secrets": in_base64(documents.secrets)}


@contextmanager
def world_in(directory: Path) -> Iterator[World]:
    own = {place: canary("server", place) for place in ("signing", "passphrase", "variable")}
    write_files(directory, {name: own[name] for name in ("signing", "passphrase")})
    (directory / "backups").mkdir()
    with pytest.MonkeyPatch.context() as patch, _outside(directory / "charts") as outside:
        patch.setenv("SERVER_OWN", own["variable"])
        with serving(directory, settings=_SETTINGS.format(url=outside.url, directory=directory)) as server:
            world, viewer = World(server, outside), server.caller("follower", "view")
            owners = {name: world.populate(name, viewer) for name in NAMES}
            owners["server"] = own | {"token": server.admin.secret}
            world.aviary = Aviary(
                {f"{name}: {place}": owners[name][place] for name in owners for place in owners[name]}
            )
            yield world
