"""What an operator does with jobs, and what must hold of their runs."""

from __future__ import annotations

import copy
import json
from itertools import pairwise

from tests.simulator.histories.canaries import FILES, LEDGER
from tests.simulator.histories.commands import KILLED
from tests.simulator.histories.documents import EDITS, HOST, MOUNT, POD, Object, component, jobs
from tests.simulator.histories.operator import FAILED, Operator


def _places(document: Object) -> dict[str, str]:
    """The targets of the pod and the host, by kind."""
    return {kind: f"lab/{part['name']}" for kind in (POD, HOST) if (part := component(document, kind))}


def run_by_hand(operator: Operator) -> None:
    """A command finds its application's data, a declared job succeeds, and no job has ever run twice at once."""
    document = operator.settled_document()
    for kind, place in _places(document).items():
        found = operator.run("run", place, "--", "cat", f"{MOUNT}/canary").stdout.strip()
        assert found in operator.model.expected[LEDGER if kind == POD else FILES], found
        has_jobs = "jobs" in component(document, kind)["applications"][0]
        assert (operator.run("run", place, "--job", "tidy").code == 0) == has_jobs
        runs = json.loads(operator.run("job-runs", place, "--json", reads=True).stdout)
        migrations = [run for run in runs if run["job"] == "migrate"]
        assert all(earlier["ended"] <= later["started"] for earlier, later in pairwise(migrations)), migrations


def fail_a_migration(operator: Operator, kill_at: int | None) -> None:
    """The version that it stops never runs, whether or not its deployment is killed. Then the edit is taken back."""
    if not (places := _places(good := operator.settled_document())):
        return
    EDITS["change the applications"](bad := copy.deepcopy(good))
    for kind in places:
        component(bad, kind)["applications"][0]["jobs"] = jobs("exit 1")
    operator.apply(bad)
    operator.settled = False
    assert operator.deploy(kill_at).code in (FAILED, KILLED)
    for kind, place in places.items():
        edition = component(good, kind)["applications"][0].get("env", {}).get("EDITION", "")
        assert operator.run("run", place, "--", "sh", "-c", "echo $EDITION").stdout.strip() == edition
    operator.apply(good)
    assert operator.deploy().code == 0
