"""What of an environment may be destroyed when its machines may have gone to another home."""

from __future__ import annotations

from types import SimpleNamespace

import pytest

from core.api.home.ownership import AlreadyOwned
from core.environment import machine_ownership as ownership
from core.environment.access.ownership_marks import EXPORTED
from core.providers.base import CloudMachine
from core.store.machines import MachineRecord
from core.store.store import Store
from core.support.errors import Refusal

BOB = "cluster alpha of environment lab, which is operated from bob@desk:/home/bob"


async def destroyed(
    store: Store, patch: pytest.MonkeyPatch, *answers: str | None, keeps: bool = False, exported: bool = False
) -> None:
    """Hold an environment against its destruction whose machines say that they are ours (""), others', or nothing."""
    owners = {f"kube-{number}": answer for number, answer in enumerate(answers, start=1)}
    for name in owners:
        store.machines.upsert(MachineRecord("lab", "alpha", name, "worker", 1, 1, "192.0.2.1"))
    if exported:
        store.values.set("lab", "", EXPORTED, True)

    machines = {name: CloudMachine(name, name, "running", "192.0.2.1") for name in owners}

    async def find_machines() -> None:
        """They are known."""

    async def current_owner(context: object, component: str, name: str) -> str | None:
        return owners[name]

    patch.setattr(ownership, "current_owner", current_owner)
    context = SimpleNamespace(name="lab", store=store, machines=machines, find_machines=find_machines)
    context.cloud = SimpleNamespace(keeps_machines=keeps)
    await ownership.refuse_destruction(context)


async def test_what_is_ours_or_says_nothing_may_go(store: Store, monkeypatch: pytest.MonkeyPatch) -> None:
    await destroyed(store, monkeypatch, "", None)
    await destroyed(store, monkeypatch, "", None, exported=True)
    await destroyed(store, monkeypatch, "", BOB, keeps=True)
    await destroyed(store, monkeypatch, None, None, keeps=True, exported=True)


async def test_machines_of_another_home_stay(store: Store, monkeypatch: pytest.MonkeyPatch) -> None:
    with pytest.raises(AlreadyOwned, match=r"kube-2 belongs to .* `gondolier abandon lab`"):
        await destroyed(store, monkeypatch, "", BOB)
    with pytest.raises(AlreadyOwned, match="kube-1, kube-2 belong to"):
        await destroyed(store, monkeypatch, BOB, BOB, keeps=True)


async def test_an_exported_environment_whose_machines_are_silent_stays(
    store: Store, monkeypatch: pytest.MonkeyPatch
) -> None:
    await destroyed(store, monkeypatch, None, None)
    with pytest.raises(Refusal, match="it was exported or backed up, and no machine confirms"):
        await destroyed(store, monkeypatch, None, None, exported=True)
