"""An add-on that fails is a warning and a condition; only what needs it is not deployed."""

from __future__ import annotations

from tests.simulator.home import document
from tests.simulator.lab import Lab, is_ready

WITH_STORAGE = document(workers=1, gateways=1, replicas=1).replace("network: calico", "addons: {metrics: false}")
DOCUMENT = WITH_STORAGE.replace("metrics: false", "metrics: false, storage: false")
DATABASE = """\
  - kind: KubernetesPod
    name: db
    cluster: alpha
    applications: [{name: db, image: "nginx:1.29", volumes: {/data: {kind: claim, claim: ledger, size: 1Gi}}}]
"""


async def test_only_a_claim_waits_for_a_storage_add_on_that_crashes(lab: Lab) -> None:
    await lab.inject("pod-crash-loop", pod="gondolier-storage")
    outcome = await lab.deploy(WITH_STORAGE)
    assert outcome.good, outcome.message
    [warning] = (text for text in lab.report.texts if "runs without the add-on storage" in text)
    assert "the log of storage ends with: " in warning
    assert "`addons.storage: false`" in warning
    cluster = await lab.until(lambda cluster: not is_ready(cluster))
    [unmet] = (condition for condition in cluster.conditions if condition.status != "True")
    assert unmet.type == "AddonsReady" and "the log of storage ends with: " in unmet.message
    assert [step["id"] for step in await lab.plan()] == ["alpha/storage"]

    outcome = await lab.deploy(WITH_STORAGE.replace("replicas: 1", "replicas: 2") + DATABASE)
    report = "\n".join(lab.report.texts)
    assert not outcome.good
    assert "volume claims of db: failed: it needs the add-on storage: storage class local-path did not start" in report
    assert "claim ledger: " not in report
    assert (await lab.component("web")).ready_replicas == 2

    await lab.clear()
    outcome = await lab.deploy()
    assert outcome.good, outcome.message
    assert not any("stored only on the disk" in text for text in lab.report.texts)
    assert is_ready(await lab.component("alpha"))
    assert await lab.plan() == []
