"""What the arguments of `gondolier` open."""

from __future__ import annotations

import pytest

from core.cli.main import main
from core.kube.tables.kinds import TYPED, UNTYPED
from tests.tui.conftest import PROD
from tui.state.command_parser import parse_command
from tui.state.start_options import KINDS, StartOptions, parse_start_options


@pytest.mark.parametrize(
    ("line", "opening"),
    [
        ("", StartOptions()),
        ("pods", StartOptions(words=("pods",))),
        ("deployments -l app=web", StartOptions(words=("deployments", "-l", "app=web"))),
        ("-n shop svc", StartOptions(namespace="shop", words=("svc",))),
        ("--context=prod -A", StartOptions(place="prod", namespace="all")),
        ("--kubeconfig k --namespace shop", StartOptions(kubeconfig="k", namespace="shop")),
        ("@prod/payments certificates", StartOptions(place="prod/payments", words=("certificates",))),
        ("@prod", StartOptions(place="prod")),
        ("releases", StartOptions(words=("releases",))),
        ("hpa shop", StartOptions(words=("hpa", "shop"))),
        ("nodes.storage.example", StartOptions(words=("nodes.storage.example",))),
        ("-A certificates", StartOptions(namespace="all", words=("certificates",))),
        ("lab.yaml", None),
        ("status lab", None),
        ("--help", None),
        ("-n", None),
        ("depoly lab", None),
        ("endpoints lab", None),
        ("deploy lab", None),
    ],
)
def test_arguments_choose_the_first_view(line: str, opening: StartOptions | None) -> None:
    assert parse_start_options(line.split()) == opening


def test_every_built_in_kind_is_a_word_unless_it_is_a_command() -> None:
    kind_names = {
        name
        for kind in (*(typed.kind for typed in TYPED), *UNTYPED)
        for name in {kind.id, *(name for name in kind.names if "." not in name)}
    }
    assert [name for name in kind_names - set(main.commands) if parse_start_options([name]) is None] == []
    assert not KINDS & set(main.commands)


@pytest.mark.parametrize(
    ("text", "clusters", "namespaces"),
    [
        ("pods @prod", (PROD,), None),
        ("pods @@prod", (PROD,), None),
        ("pods @prod/payments", (PROD,), ("payments",)),
        ("pods shop @prod", (PROD,), ("shop",)),
    ],
)
def test_a_place_is_a_context_with_a_namespace(
    text: str, clusters: tuple[object, ...], namespaces: tuple[str, ...] | None
) -> None:
    command = parse_command(text, [PROD])
    assert (command.clusters, command.namespaces) == (clusters, namespaces)
