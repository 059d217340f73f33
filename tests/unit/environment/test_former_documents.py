"""What a plan reads of earlier documents does not grow with the history."""

from __future__ import annotations

from typing import Any

import pytest

from core.environment.applications import variables
from core.environment.context import EnvironmentContext
from core.model.document import dump, parse
from core.model.environment import Environment
from core.model.schema.env_values import GeneratedValue
from core.store.documents import parse_stored
from core.store.store import Store
from core.workloads.variables import NOT_GENERATED, Resolver
from tests.unit.environment.conftest import DOCUMENT

DATABASE = """\
  - {kind: KubernetesPod, name: %s, cluster: alpha, applications: [{name: sql, image: "example.org/db:1",
     env: {PASSWORD: {kind: generated}}, volumes: {/data: {kind: claim, claim: %s, size: 1Gi}}}]}
"""


async def test_a_claim_finds_its_old_password_without_reading_all_documents(
    store: Store, monkeypatch: pytest.MonkeyPatch
) -> None:
    first, later = dump(parse(DOCUMENT + DATABASE % ("former", "archive"))), dump(parse(DOCUMENT))
    for text in (first, *(later.replace("1.29", f"1.{number}") for number in range(40))):
        store.deployments.end(store.deployments.begin("lab", "deploy", text, "ada").id, "succeeded")
    parsed = []

    def counting(*arguments: Any) -> Environment:
        parsed.append(arguments)
        return parse_stored(*arguments)

    monkeypatch.setattr(variables, "parse_stored", counting)
    context = EnvironmentContext(store, parse(DOCUMENT + DATABASE % ("new", "empty") + DATABASE % ("heir", "archive")))
    sources = variables.value_sources(context)
    password = sources.vault.get_or_generate("former", "sql", "PASSWORD", GeneratedValue())
    pods = context.environment.pods()[1:]
    values = [Resolver(sources, pod, generate=False).value(pod.applications[0], "PASSWORD") for pod in pods]
    assert values == [NOT_GENERATED, password]
    assert len(list(sources.previous_documents(()))) == len(parsed) == 2
    await context.close()
