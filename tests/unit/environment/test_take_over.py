"""Machines of others are taken over by whoever types their names, all of them."""

from __future__ import annotations

from collections.abc import Collection
from typing import Any

import pytest

from core.api.home.ownership import AlreadyOwned
from core.cli.environments import take_over as taking
from core.cli.environments.take_over import deploy_asking
from core.engine.consent import Consent


async def deploy(taken: Collection[str], consent: Consent) -> Any:
    """Deploys once both machines were named."""
    if {"one", "two"} <= {*taken}:
        return "deployed"
    raise AlreadyOwned({name: "somebody" for name in ("one", "two") if name not in taken})


async def deployed(monkeypatch: pytest.MonkeyPatch, typed: str | None, *taken: str) -> object:
    """Deploy where a person types this, None where no terminal is there."""

    async def ask(question: str) -> str:
        return str(typed)

    monkeypatch.setattr(taking, "at_terminal", lambda: typed is not None)
    monkeypatch.setattr(taking, "ask", ask)
    return await deploy_asking(taken, (), deploy)


@pytest.mark.parametrize(("typed", "taken"), [("one two", ()), ("two, one", ()), ("two", ("one",))])
async def test_typed_names_take_machines_over(
    monkeypatch: pytest.MonkeyPatch, typed: str, taken: tuple[str, ...]
) -> None:
    assert await deployed(monkeypatch, typed, *taken) == "deployed"


@pytest.mark.parametrize("typed", ["", "one", "yes", None])
async def test_anything_else_leaves_them_alone(monkeypatch: pytest.MonkeyPatch, typed: str | None) -> None:
    with pytest.raises(AlreadyOwned, match="one, two belong to somebody"):
        await deployed(monkeypatch, typed)
