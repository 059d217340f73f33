"""containerd and Traefik by themselves, with the settings that a cluster gives them."""

from __future__ import annotations

import asyncio
import subprocess
import tomllib
from collections.abc import AsyncIterator
from pathlib import Path

import pytest
import yaml
from aiohttp import ClientError, ClientSession, web
from aiohttp.test_utils import RawTestServer

from core.cluster.spec.blueprint import render
from tests.mirror import store
from tests.mirror.build import programs_of
from tests.ports import free_port

pytestmark = pytest.mark.long

DROP_INS = "/etc/containerd/conf.d"
UPLOAD_SECONDS = 65
"""More than Traefik's default of 60."""


@pytest.mark.parametrize(("version", "plugin"), [(2, "io.containerd.grpc.v1.cri"), (3, "io.containerd.cri.v1.runtime")])
def test_containerd_adds_a_drop_in_to_our_settings(tmp_path: Path, version: int, plugin: str) -> None:
    text = render("containerd.toml.j2", pause="pause:1", restrict_oom_score_adj=False, systemd_cgroup=True).decode()
    (tmp_path / "config").write_text(text.replace(DROP_INS, str(tmp_path)))
    runtime = f'[plugins."{plugin}".containerd.runtimes.extra]\nruntime_type = "io.containerd.runc.v2"\n'
    (tmp_path / "extra.toml").write_text(f"version = {version}\n{runtime}")
    command = [f"{programs_of('containerd')}/containerd", "--config", f"{tmp_path}/config", "config", "dump"]
    plugins = tomllib.loads(subprocess.check_output(command, text=True))["plugins"]
    runtimes = plugins["io.containerd.cri.v1.runtime"]["containerd"]["runtimes"]
    assert runtimes.keys() == {"runc", "extra"}
    assert runtimes["runc"]["options"]["SystemdCgroup"] is True
    assert plugins["io.containerd.cri.v1.images"]["pinned_images"]["sandbox"] == "pause:1"


def entry_point_flags(port: int) -> list[str]:
    """The add-on's flags for plain HTTP, on a port of loopback."""
    values = {"name": "ingress", "default": True, "digest": "", "gateway_sources": "10.244.0.0/16", "image": str}
    objects = yaml.safe_load_all(render("addon-ingress.yaml.j2", redirect=False, replicas=1, features=(), **values))
    (pod,) = (item["spec"]["template"]["spec"] for item in objects if item["kind"] == "Deployment")
    flags = (flag for flag in pod["containers"][0]["args"] if flag.startswith(("--entryPoints.web.", "--global.")))
    return [flag.replace("=:8000", f"=127.0.0.1:{port}") for flag in flags]


@pytest.fixture
async def ingress(tmp_path: Path) -> AsyncIterator[str]:
    """The URL of Traefik before an application that answers with the request's body."""

    async def echo(request: web.BaseRequest) -> web.Response:
        return web.Response(body=await request.read())

    async with RawTestServer(echo) as application:
        services = {"echo": {"loadBalancer": {"servers": [{"url": str(application.make_url("/"))}]}}}
        routes = {"routers": {"all": {"rule": "PathPrefix(`/`)", "service": "echo"}}, "services": services}
        (tmp_path / "routes.yaml").write_text(yaml.safe_dump({"http": routes}))
        flags = [*entry_point_flags(port := free_port()), f"--providers.file.filename={tmp_path}/routes.yaml"]
        traefik = await asyncio.create_subprocess_exec(store.cache() / "traefik/bin/traefik", *flags)
        yield f"http://127.0.0.1:{port}/"
        traefik.kill()
        await traefik.wait()


async def is_served(session: ClientSession, url: str) -> bool:
    try:
        async with session.get(url) as response:
            return response.ok
    except ClientError:
        return False


async def test_an_upload_to_a_host_name_may_take_more_than_a_minute(ingress: str) -> None:
    async def slowly() -> AsyncIterator[bytes]:
        for _ in range(UPLOAD_SECONDS):
            yield b"x"
            await asyncio.sleep(1)

    async with ClientSession() as session:
        while not await is_served(session, ingress):
            await asyncio.sleep(0.1)
        async with session.post(ingress, data=slowly()) as response:
            assert (response.status, await response.read()) == (200, b"x" * UPLOAD_SECONDS)
