"""The run of an application's job or of a command, over a WebSocket.

On the WebSocket, the client's first message is a `JobRequest` as JSON, so that no command stands in a URL. An empty
message says that the run has started. Then it is as for shells, except that an empty message ends the input, and that
the server's last text may be a `Failure` as JSON.
"""

from __future__ import annotations

from contextlib import suppress
from typing import Annotated

import msgspec
from fastapi import APIRouter, Query, WebSocket, WebSocketDisconnect
from starlette.websockets import WebSocketState

from core.api.jobs import JobRequest
from core.api.team.errors import failure_of
from core.api.team.tasks import Message
from core.server.proxy.forwarding import refuse_socket
from core.server.routes.machines import Name
from core.server.routes.requests import EnvironmentRequest, Member
from core.server.routes.shells import relay
from core.support.decodable import decodable
from core.support.errors import Refusal, Trouble

router = APIRouter()
requests = APIRouter(tags=["machines"])

_COMPONENT = "/environments/{environment}/components/{component}"
_Application = Annotated[str, Query(max_length=100)]


@requests.get(f"{_COMPONENT}/job")
async def check_job(request: Member, component: Name) -> Message:
    """Whether the caller may start the declared jobs of a component; a WebSocket to this path starts one."""
    request.caller.require("run-job", request.name, component)
    return Message(f"you may run the jobs of {component}")


@requests.get(f"{_COMPONENT}/command")
async def check_command(request: Member, component: Name) -> Message:
    """Whether the caller may run any command in a component's images; a WebSocket to this path runs one."""
    request.caller.require("run", request.name, component)
    return Message(f"you may run commands in {component}")


@router.websocket(f"{_COMPONENT}/job")
async def run_job(request: Member, socket: WebSocket, component: Name, application: _Application = "") -> None:
    await _serve(request, socket, "run-job", f"{component}/{application}")


@router.websocket(f"{_COMPONENT}/command")
async def run_command(request: Member, socket: WebSocket, component: Name, application: _Application = "") -> None:
    await _serve(request, socket, "run", f"{component}/{application}")


async def _serve(request: EnvironmentRequest, socket: WebSocket, action: str, place: str) -> None:
    try:
        async with request.parts.streams.guard(request.caller, request.name):
            request.caller.require(action, request.name, place)
            await socket.accept()
            with suppress(WebSocketDisconnect):
                wanted = _decode((await socket.receive()).get("text") or "", action)
                async with request.backend.applications.run(request.name, place, wanted) as terminal:
                    await socket.send_bytes(b"")
                    await relay(socket, terminal)
    except Trouble as trouble:
        if socket.application_state == socket.client_state == WebSocketState.CONNECTED:
            with suppress(WebSocketDisconnect):
                await socket.send_text(msgspec.json.encode(failure_of(trouble)).decode())
        await refuse_socket(socket, trouble)


def _decode(text: str, action: str) -> JobRequest:
    try:
        wanted = msgspec.json.decode(text, type=decodable(JobRequest))
    except msgspec.MsgspecError as error:
        raise Refusal(f"the first message must say what to run: {error}") from None
    if bool(wanted.job) != (action == "run-job"):
        raise Refusal("a job and a command each have a path of their own")
    return wanted
