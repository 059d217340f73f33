"""The client's side of the table in `core.api.team.calls`."""

from __future__ import annotations

from typing import Any

from core.api.team.calls import Call, Text
from core.remote.client import Client, path_of


async def perform(client: Client, call: Call, environment: str, *arguments: str) -> Any:
    values, query = dict(zip(call.parameters, arguments, strict=True)), {}
    if "component" in values:
        values["component"], _, application = values["component"].partition("/")
        query = {"application": application} if call.has_application else {}
    words = (word.format_map(values) for word in call.path.removesuffix("?application").split("/"))
    answer = await client.get(path_of(environment, *words), call.answer, **query)
    return answer.text if isinstance(answer, Text) else answer
