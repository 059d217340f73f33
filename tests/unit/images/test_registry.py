"""An image's configuration is read from a registry that, like Docker Hub, wants a token and lists several platforms."""

from __future__ import annotations

import hashlib
import json
from base64 import b64encode
from collections.abc import AsyncIterator
from dataclasses import dataclass, field

import pytest
from aiohttp import web
from aiohttp.test_utils import TestServer as Server

from core.machines.artifacts.download import Downloads
from core.machines.artifacts.image import configuration
from core.machines.images.registry import MIRROR_VARIABLE, manifest_url, registry_facts
from core.model.images.facts import ImageFacts
from core.support.errors import Refusal, Trouble

LOGIN = ("ada", "pässword")
SETTINGS = {"Volumes": {"/data": {}}, "User": "70", "ExposedPorts": {"5432/tcp": {}}}


@dataclass
class Registry:
    """Has the image `team/db:1`; `parts` are its manifests and blobs by tag or digest."""

    parts: dict[str, bytes] = field(default_factory=dict)
    is_private: bool = False
    url: str = ""

    def add(self, content: object) -> str:
        text = json.dumps(content).encode()
        self.parts[digest := f"sha256:{hashlib.sha256(text).hexdigest()}"] = text
        return digest

    async def token(self, request: web.Request) -> web.Response:
        login = f"Basic {b64encode(':'.join(LOGIN).encode()).decode()}"
        is_allowed = not self.is_private or request.headers.get("Authorization") == login
        return web.json_response({"token": "pull" if is_allowed else "nothing"})

    async def part(self, request: web.Request) -> web.Response:
        if request.headers.get("Authorization") != "Bearer pull":
            return web.Response(status=401, headers={"WWW-Authenticate": f'Bearer realm="{self.url}/token"'})
        content = self.parts.get(request.match_info["reference"])
        return web.Response(body=content, status=200 if content else 404)


@pytest.fixture
async def registry(monkeypatch: pytest.MonkeyPatch) -> AsyncIterator[Registry]:
    registry, application = Registry(), web.Application()
    image = registry.add({"config": {"digest": registry.add({"config": SETTINGS})}, "layers": []})
    platforms = {"unknown": registry.add({}), "windows": registry.add({}), "linux": image}
    index = [{"digest": digest, "platform": {"os": name}} for name, digest in platforms.items()]
    registry.parts["1"] = json.dumps({"manifests": index}).encode()
    application.add_routes([web.get("/token", registry.token), web.get("/v2/team/db/{_}/{reference}", registry.part)])
    async with Server(application) as server:
        registry.url = str(server.make_url(""))
        monkeypatch.setenv(MIRROR_VARIABLE, registry.url)
        yield registry


async def test_the_facts_are_those_of_the_image_for_linux(registry: Registry) -> None:
    assert await registry_facts("team/db:1") == ImageFacts(("/data",), "70", ("5432/tcp",))


async def test_a_missing_tag_and_a_damaged_configuration_are_errors(registry: Registry) -> None:
    with pytest.raises(Trouble, match="manifests/2"):
        await registry_facts("team/db:2")
    registry.parts[registry.add({"config": SETTINGS})] = b"{}"
    with pytest.raises(Refusal, match="sha256 mismatch"):
        await registry_facts("team/db:1")


async def test_a_login_is_exchanged_for_a_token_but_never_sent_to_a_mirror(registry: Registry) -> None:
    registry.is_private, downloads = True, Downloads(LOGIN)
    try:
        assert b"/data" in (await configuration(downloads, manifest_url("team/db:1", registry.url)))[1]
    finally:
        await downloads.close()
    with pytest.raises(Trouble, match="401"):
        await registry_facts("team/db:1", LOGIN)


@pytest.mark.parametrize(
    ("image", "url"),
    [
        ("postgres", "https://registry-1.docker.io/v2/library/postgres/manifests/latest"),
        ("example.org:5000/a/b:1", "https://example.org:5000/v2/a/b/manifests/1"),
        (f"ghcr.io/a/b:1@sha256:{'0' * 64}", f"https://ghcr.io/v2/a/b/manifests/sha256:{'0' * 64}"),
    ],
)
def test_the_url_of_a_manifest(image: str, url: str) -> None:
    assert manifest_url(image) == url
