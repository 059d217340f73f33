"""What real Helm deletes and replaces on a real API server is in the plan, and what loses data is a named loss."""

from __future__ import annotations

from collections.abc import AsyncIterator
from pathlib import Path

import pytest

from core.engine.consent import NotAccepted
from core.kube.client import paths
from core.kube.client.api import Cluster, Object
from core.support.programs import run
from core.workloads.releases.installed import REVISION
from tests.apiserver.deploying import Administrator, operator_of
from tests.apiserver.witness.charts import job
from tests.apiserver.witness.cluster import ending_jobs
from tests.releases import Part, claim, hook, needs_helm, release, write_files

pytestmark = [needs_helm, pytest.mark.timeout(900), pytest.mark.long]

CLAIMS = "persistentvolumeclaims"
KEEP = {"helm.sh/resource-policy": "keep"}
SETTINGS = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "extra"}}

RANDOM = """\
{{- if .Values.random }}
apiVersion: v1
kind: Secret
metadata: {name: login}
stringData: {password: {{ randAlphaNum 12 | quote }}, url: "postgres://{{ .Values.greeting }}@database:5432"}
{{- end }}
"""
GUARD = '{{ if and .Release.IsUpgrade (not (lookup "v1" "Secret" .Release.Namespace "shop")) }}{{ fail "NO" }}{{ end }}'


@pytest.fixture
async def operator(
    cluster: Cluster, place: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> AsyncIterator[Administrator]:
    async with operator_of(cluster, place, tmp_path, monkeypatch) as opened, ending_jobs(cluster):
        yield opened


def having(*objects: Object, **values: object) -> Part:
    return release(wait=False, values={"objects": objects, **values})


async def uid(operator: Administrator, resource: str, name: str) -> str:
    return str((await operator.get(resource, name)).get("metadata", {}).get("uid", ""))


async def test_a_claim_that_is_a_hook_is_lost_whenever_the_hook_runs(operator: Administrator) -> None:
    ledger = hook(claim("ledger", {"helm.sh/resource-policy": "keep"}), "pre-install, Pre-Upgrade")
    safe = hook(claim("safe"), "pre-install,pre-upgrade", "never")
    lost = [f"{operator.namespace}/ledger"]
    assert await operator.losses(having(ledger, safe)) == []
    await operator.deploy(having(ledger, safe))
    before = [await uid(operator, CLAIMS, name) for name in ("ledger", "safe")]

    changed = having(ledger, safe, greeting="Ahoy")
    assert await operator.losses(changed) == lost
    assert "is deleted with its data: it is a hook of the chart" in await operator.plan(changed)
    # Helm 3 refuses to run a hook whose object stays.
    await operator.deploy(having(ledger, greeting="Ahoy"))
    assert await uid(operator, CLAIMS, "ledger") != before[0]
    assert await uid(operator, CLAIMS, "safe") == before[1]

    assert await operator.losses(release("keeper")) == [f"{operator.namespace}/secret/shop"]
    await operator.deploy(release("keeper"))
    assert await operator.losses(release("keeper"), having(ledger)) == lost


async def test_a_namespace_that_is_a_hook_is_lost_with_what_others_have_in_it(operator: Administrator) -> None:
    name = f"{operator.namespace}-hook"
    space = hook({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}}, "pre-install,post-delete")
    await operator.deploy(having(space))
    await operator.cluster.apply(claim("theirs") | {"metadata": {"name": "theirs", "namespace": name}})
    assert await operator.losses(having(space, greeting="Ahoy")) == []
    assert await operator.losses() == [f"namespace/{name}", f"{name}/theirs"]
    assert f"run hook Namespace {name}" in await operator.plan()


async def test_a_generated_password_that_changes_or_goes_is_a_loss(operator: Administrator) -> None:
    write_files(operator.folder, {"shop/templates/login.yaml": RANDOM})
    ledger, login = claim("ledger", KEEP), f"{operator.namespace}/secret/login"
    await operator.deploy(having(random=True))
    assert "generated" not in await operator.plan(having(random=True, door="back"))
    assert await operator.losses() == []

    await operator.deploy(having(ledger, random=True))
    changed = having(ledger, random=True, greeting="Ahoy")
    warning = f"login replaces its generated password, while claim {operator.namespace}/ledger stays with the data"
    assert warning in await operator.plan(changed)
    assert await operator.losses(changed) == [login]
    with pytest.raises(NotAccepted, match=warning):
        await operator.lab.deploy()
    assert await operator.losses(having(ledger)) == [login]
    assert await operator.losses() == [login, f"{operator.namespace}/secret/shop"]


async def test_an_unfinished_upgrade_of_a_chart_that_looks_up_its_password_goes_on(operator: Administrator) -> None:
    write_files(operator.folder, {"shop/templates/guard.yaml": GUARD})
    await operator.deploy(having())
    token = (await operator.get("secrets", "shop"))["data"]
    await operator.failure(having(job("pre-upgrade", "Failed")))
    revision = paths.item("v1", "secrets", operator.namespace, "sh.helm.release.v1.shop.v2")
    await operator.cluster.patch(revision, {"metadata": {"labels": {"status": "pending-upgrade", REVISION: "2"}}})
    await operator.deploy(having(greeting="Ahoy"))
    assert (await operator.get("secrets", "shop"))["data"] == token


async def test_a_failed_installation_of_such_a_chart_goes_on(operator: Administrator) -> None:
    write_files(operator.folder, {"shop/templates/guard.yaml": GUARD})
    await operator.failure(having(job("pre-install", "Failed")))
    assert "run hook Job" in await operator.plan(having(job("pre-install", "Succeeded")))
    await operator.deploy(having(job("pre-install", "Succeeded")))


async def test_a_failing_deletion_hook_is_named_with_its_log_and_the_way_out(operator: Administrator) -> None:
    await operator.deploy(having(job("pre-delete", "Failed")))
    assert f"run hook Job {operator.namespace}/task" in await operator.plan()
    message = await operator.failure()
    assert "it is still installed" in message and "logs job/task`" in message
    await run("sh", "-c", message.split("`")[3])
    assert "run hook" not in await operator.plan()
    await operator.deploy()
    assert await operator.get("configmaps", "shop") == {}


async def test_a_removal_after_a_failed_upgrade_takes_what_only_the_deployed_revision_has(
    operator: Administrator,
) -> None:
    await operator.deploy(having(SETTINGS, claim("ledger")))
    await operator.apply(having(job("pre-upgrade", "Failed")))
    assert not (await operator.lab.deploy_consenting()).good
    assert await operator.losses() == [f"{operator.namespace}/ledger"]
    await operator.deploy()
    assert await operator.get("configmaps", "extra") == await operator.get(CLAIMS, "ledger") == {}


async def test_only_the_exact_policy_keeps_a_claim_in_an_upgrade(operator: Administrator) -> None:
    await operator.deploy(having(claim("ledger", {"helm.sh/resource-policy": "Keep"})))
    assert await operator.losses(having()) == [f"{operator.namespace}/ledger"]
    assert "shop-1.0.0 no longer has it, with these values" in await operator.plan(having())
    assert f"{operator.namespace}/ledger" not in await operator.losses()


async def test_a_chart_may_have_its_own_namespace(operator: Administrator) -> None:
    name = f"{operator.namespace}-own"
    own = having({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}}) | {"namespace": name}
    assert (await operator.plan(own)).count(f"create Namespace {name}") == 1
    await operator.deploy(own)
    assert await operator.losses() == []
    await operator.deploy()
    assert await operator.cluster.get(f"/api/v1/namespaces/{name}") is None


async def test_an_object_that_helm_does_not_adopt_can_be_handed_over(operator: Administrator) -> None:
    write_files(operator.folder, {"shop/templates/guard.yaml": GUARD})
    await operator.deploy(having())
    await operator.cluster.apply(claim("ledger") | {"metadata": {"name": "ledger", "namespace": operator.namespace}})
    before, message = await uid(operator, CLAIMS, "ledger"), await operator.failure(having(claim("ledger")))
    await run("sh", "-c", message.split("`")[1])
    await operator.deploy(having(claim("ledger")))
    assert await uid(operator, CLAIMS, "ledger") == before


async def test_values_in_lists_show_no_false_differences(operator: Administrator) -> None:
    await operator.deploy(having(rows=[{"b": 1, "a": 2}]))
    await operator.apply(having(rows=[{"b": 1, "a": 2}], door="back"))
    diff = (await operator.lab.plan())[0]["changes"][0]["diff"]
    assert [line for line in diff if line[0] in "+-"] == ["+  door: back"]
