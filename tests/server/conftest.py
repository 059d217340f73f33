"""One server with lab for the tests of a file, which leave its deployed document as they have found it."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from tests.server.serving import Api, Server, serving
from tests.simulator.home import document

DOCUMENT = document(workers=1, gateways=1, replicas=1)


@pytest.fixture(scope="module")
def server(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Server]:
    with serving(tmp_path_factory.mktemp("server"), DOCUMENT) as running:
        yield running


@pytest.fixture(scope="module")
def empty(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Server]:
    """A server without a deployed environment."""
    with serving(tmp_path_factory.mktemp("empty")) as running:
        yield running


@pytest.fixture
def admin(server: Server) -> Api:
    return server.admin
