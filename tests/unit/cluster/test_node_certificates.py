"""Keys of a running cluster are never replaced, and an interrupted creation of a machine is continued."""

from __future__ import annotations

from dataclasses import replace

import pytest

from core.cluster.context import ETCD_STARTED
from core.cluster.daemons.etcd import etcd_state
from core.cluster.nodes.certificates import certificates_step, pki_step
from core.engine.step import Report
from core.machines.artifacts import version_table
from core.providers.base import CloudMachine, MachineSpec
from core.providers.provisioning import create_step
from core.store.store import Store
from core.support.errors import Refusal
from tests.unit.cluster.conftest import MakeContext, control_plane, machine_of, quiet

NODE = control_plane()


class OneMachine:
    """A provider that already has the machine."""

    async def create(self, spec: MachineSpec, report: Report) -> CloudMachine:
        return machine_of(NODE)


async def test_a_plan_lists_keys_without_creating_them(make_context: MakeContext) -> None:
    context = make_context([NODE])
    assert len(await pki_step(context).probe()) > 3
    assert not context.blueprint.pki.directory.exists()


async def test_missing_keys_of_a_running_cluster_are_refused(make_context: MakeContext, store: Store) -> None:
    context = make_context([NODE])
    step = pki_step(context)
    await step.apply([], quiet)
    store.values.set("lab", "alpha", ETCD_STARTED, True)
    assert await step.probe() == []
    (context.blueprint.pki.directory / "ca.key").unlink()
    with pytest.raises(Refusal, match="keys of the running cluster are missing"):
        await step.probe()


async def test_an_incomplete_machine_record_is_completed(make_context: MakeContext, store: Store) -> None:
    context = make_context([NODE], cloud=OneMachine())
    # The record left by a run that was killed before its provider answered.
    store.machines.upsert(replace(context.identity(NODE), address=None))
    step = create_step(context, NODE, lambda node: None)
    changes = await step.probe()
    assert [change.action for change in changes] == ["update"]
    await step.apply(changes, quiet)
    assert await step.probe() == []
    record = store.machines.get("lab", NODE.name)
    assert record is not None and (record.address, record.cloud_id) == (NODE.address, "lab/kube-1")


async def test_settings_for_etcds_next_start_cause_no_restart(make_context: MakeContext) -> None:
    context = make_context([NODE])
    context.blueprint.versions = version_table().versions("1.36")
    await pki_step(context).apply([], quiet)
    await certificates_step(context, NODE).apply([], quiet)
    state = etcd_state(context.blueprint, NODE)
    (later,) = (file for file in state.files if ".service.d/" in file.path)
    assert b"ETCD_FEATURE_GATES=InitialCorruptCheck=true" in later.content
    assert not any(later.path in unit.reads for unit in state.units)
