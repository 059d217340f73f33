"""Records the responses of a real API server: `python -m tests.simulator.kubernetes.record KUBECONFIG`.

The server must be new and alone (no controllers), with the service range 10.96.0.0/12.
"""

from __future__ import annotations

import asyncio
import json
import sys
from pathlib import Path
from typing import Any

from aiohttp import ClientSession

from core.kube.client.http_client import open_client
from tests.simulator.kubernetes.recorded_requests import REQUESTS, Request

Object = dict[str, Any]

RECORDED = Path(__file__).with_name("recorded.json")
# Values that differ between servers.
_OWN = {"uid", "creationTimestamp", "resourceVersion", "managedFields", "lastTransitionTime"}


async def ask(http: ClientSession, server: str | None, request: Request) -> Object:
    """The status and body of a response, without values that differ between servers."""
    method, path, body, media = request
    data = None if body is None else json.dumps(body)
    async with http.request(method, f"{server}{path}", data=data, headers={"Content-Type": media}) as response:
        text = await response.text()
        return {"status": response.status, "answer": common(json.loads(text))}


def common(value: Any) -> Any:
    """Remove nulls, and values that differ between servers."""
    if isinstance(value, dict):
        return {key: common(element) for key, element in value.items() if key not in _OWN and element is not None}
    return [common(element) for element in value] if isinstance(value, list) else value


async def main(kubeconfig: Path) -> None:
    """Write the responses to a file next to this one."""
    client = await open_client(kubeconfig, "real")
    http, server = client.pool, client.host
    answers = [await ask(http, server, request) for request in REQUESTS]
    RECORDED.write_text("[\n" + ",\n".join(json.dumps(element, sort_keys=True) for element in answers) + "\n]\n")
    await client.close()


if __name__ == "__main__":
    asyncio.run(main(Path(sys.argv[1])))
