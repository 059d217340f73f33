"""The calls that only commands make end on a server as they do in the home."""

from __future__ import annotations

from contextlib import nullcontext

import pytest

from tests.contract.calls import ALL_METHODS, CALLS, CONSOLE_METHODS, make_call
from tests.contract.conftest import Local


@pytest.mark.parametrize(("part", "name"), [method for method in ALL_METHODS if method not in CONSOLE_METHODS])
async def test_a_call_of_a_command_succeeds_or_raises_its_error(remote: Local, part: str, name: str) -> None:
    error = CALLS[part][name].error
    async with remote() as backend:
        with pytest.raises(error) if error else nullcontext():
            await make_call(backend, part, name)
