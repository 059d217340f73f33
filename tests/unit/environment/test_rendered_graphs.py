"""The committed graphs are those of today's code, and their text leaves out only what follows from the rest."""

from __future__ import annotations

from collections.abc import Iterable
from unittest.mock import Mock

import pytest

from core.engine.step import Graph, Step
from tests.rendered.graphs import FOLDER
from tests.rendered.graphs.text import direct_waits, render
from tests.rendered.graphs.world import read_scenarios

SCENARIOS = read_scenarios()


@pytest.mark.parametrize("name", SCENARIOS)
def test_the_committed_graph_is_current(name: str) -> None:
    committed = (FOLDER / f"{name}.txt").read_text(encoding="utf-8")
    assert render(SCENARIOS[name]) == committed, "if the order is meant to change: python -m tests.rendered"


def test_each_text_has_a_scenario() -> None:
    assert {file.stem for file in FOLDER.glob("*.txt")} == SCENARIOS.keys()


def step(name: str, requires: Iterable[str] = (), after: Iterable[str] = (), behind: Iterable[str] = ()) -> Step:
    waits = {"requires": frozenset(requires), "after": frozenset(after), "behind": frozenset(behind)}
    return Step(name, "", "", Mock(), "", Mock(), Mock(), **waits)


@pytest.mark.parametrize(
    ("middle", "last", "shown"),
    [
        (step("b", requires="a"), step("c", requires="ab"), "requires b"),
        (step("b", after="a"), step("c", requires="ab"), "requires a b"),
        (step("b", after="a"), step("c", requires="b", after="ab"), "requires b"),
        (step("b", behind="a"), step("c", requires="b", after="a"), "requires b; after a"),
        (step("b", behind="a"), step("c", behind="ab"), "behind b"),
        (step("b", requires="a"), step("c", behind="ab"), "behind b"),
        (step("b", after="a"), step("c", behind="ab"), "behind a b"),
        (step("b", behind="a"), step("c", requires="b", behind="ab"), "requires b; behind b"),
    ],
)
def test_a_wait_is_left_out_only_if_the_others_imply_it(middle: Step, last: Step, shown: str) -> None:
    waits = direct_waits(Graph.of([step("a"), middle, last]))["c"]
    assert "; ".join(" ".join([kind, *sorted(ids)]) for kind, ids in waits.items() if ids) == shown
