"""The routes of the table in `core.api.team.calls`."""

from __future__ import annotations

from inspect import Parameter, Signature
from operator import attrgetter
from typing import Annotated, Any

from fastapi import APIRouter, Path, Query

from core.api.team.calls import CALLS, Call, Text
from core.server.routes.requests import EnvironmentRequest, Member

router = APIRouter(prefix="/environments/{environment}")

_Name = Annotated[str, Path(pattern=r"^[a-z0-9][a-z0-9.-]{0,199}$")]
_Application = Annotated[str, Query(max_length=100)]


def _endpoint(method: str, call: Call) -> Any:
    async def endpoint(request: EnvironmentRequest, **values: str) -> object:
        request.caller.require(call.action, request.name)
        if call.has_application:
            values["component"] += f"/{values['application']}"
        answer = await attrgetter(method)(request.backend)(request.name, *(values[name] for name in call.parameters))
        return Text(answer) if call.answer is Text else answer

    types = {"request": Member, **dict.fromkeys(call.parameters, _Name)}
    parameters = [Parameter(name, Parameter.KEYWORD_ONLY, annotation=kind) for name, kind in types.items()]
    if call.has_application:
        parameters.append(Parameter("application", Parameter.KEYWORD_ONLY, default="", annotation=_Application))
    vars(endpoint)["__signature__"] = Signature(parameters, return_annotation=call.answer)
    return endpoint


for _method, _call in CALLS.items():
    router.add_api_route(
        f"/{_call.path.removesuffix('?application')}",
        _endpoint(_method, _call),
        name=_call.operation,
        description=_call.description,
        tags=[_method.partition(".")[0]],
    )
