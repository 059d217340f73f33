"""Requests to a Docker engine whose response aiodocker must not decode, over aiodocker's session."""

from __future__ import annotations

from collections.abc import AsyncIterator, Mapping
from contextlib import asynccontextmanager
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from aiodocker import Docker
    from aiohttp import ClientResponse


@asynccontextmanager
async def raw_response(docker: Docker, path: str, query: Mapping[str, int]) -> AsyncIterator[ClientResponse]:
    """The unread response to a GET request, without a time limit.

    Raises:
        DockerError: the engine refuses. aiohttp.ClientError: it does not answer.
    """
    from aiodocker import DockerError
    from aiohttp import ClientTimeout

    if docker.api_version == "auto":
        # aiodocker negotiates the version with its first request.
        await docker.version()
    url = f"{docker.docker_host}/{docker.api_version}/{path}"
    async with docker.session.get(url, params=query, timeout=ClientTimeout()) as response:
        if not response.ok:
            is_json = response.content_type == "application/json"
            raise DockerError(response.status, (await response.json())["message"] if is_json else await response.text())
        yield response
