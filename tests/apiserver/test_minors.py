"""Contexts of API servers of other minors, one beside the other."""

from __future__ import annotations

import re
from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path

import pytest
import yaml

from core.api.objects import ClusterRef, Target
from core.api.tables import TableQuery
from core.backend import Backend
from core.kube.tables.kinds import NAMESPACE
from tests.apiserver.servers import running
from tests.mirror.build import programs_of
from tests.mirror.components import OTHER_MINORS

pytestmark = pytest.mark.long

MINORS = ("", *OTHER_MINORS)
"""The one that everything else is tested with, and its neighbours."""

MISSING = [f"kubernetes-{minor}" for minor in OTHER_MINORS if not programs_of(f"kubernetes-{minor}").exists()]


@pytest.fixture
def contexts(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[tuple[ClusterRef, ...]]:
    """A context for each minor, in a kubeconfig of its own."""
    with ExitStack() as stack:
        files = []
        for minor in MINORS:
            (place := tmp_path / f"kubernetes{minor}").mkdir()
            text = yaml.safe_dump(stack.enter_context(running(place, minor)))
            files.append(place / "config")
            # Of entries with the same name, the first file's counts.
            files[-1].write_text(re.sub(r": (real|me)$", rf": '\1-{minor}'", text, flags=re.MULTILINE))
        monkeypatch.setenv("KUBECONFIG", ":".join(map(str, files)))
        monkeypatch.setenv("GONDOLIER_HOME", str(tmp_path / "home"))
        yield tuple(ClusterRef.of_context(f"real-{minor}") for minor in MINORS)


@pytest.mark.skipif(
    bool(MISSING), reason=f"by hand, as it takes minutes: python -m tests.mirror.build {' '.join(MISSING)}"
)
async def test_one_table_over_several_minors(contexts: tuple[ClusterRef, ...]) -> None:
    async with Backend.open() as backend:
        versions = [(await backend.contexts.details(cluster)).version for cluster in contexts]
        assert [version[1:5] for version in versions] == ["1.36", *OTHER_MINORS]
        for resource in ("namespaces", "events", "flowschemas", "deployments"):
            async with backend.tables.listing(TableQuery(contexts, resource)) as table:
                async for _ in table.changes():
                    if all(source.synced for source in table.sources):
                        break
                assert [source.trouble for source in table.sources] == ["", "", ""]
        for cluster in contexts:
            assert "kube-system" in await backend.live.describe(Target(cluster, NAMESPACE, "kube-system"))
