"""The choices for a form: everything that a cloud offers, or an error message."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from keystoneauth1 import exceptions as auth

from core.backend import Backend
from core.providers.openstack.client.calls import Calls
from core.providers.openstack.client.errors import translate_error
from core.store.store import Store
from core.support.errors import Refusal
from tests.unit.providers.openstack.fakes import FakeCalls


def named(name: str, **fields: Any) -> SimpleNamespace:
    return SimpleNamespace(id=f"id-{name}", name=name, **fields)


def listing(*resources: SimpleNamespace) -> Callable[..., Iterator[SimpleNamespace]]:
    return lambda **query: iter(resources)


def project() -> SimpleNamespace:
    """A project with the interface of the SDK's connection."""
    limits = dict.fromkeys(
        ("total_cores_used", "total_cores", "total_ram_used", "total_ram", "server_groups_used", "server_groups"), 8
    )
    absolute = SimpleNamespace(instances_used=2, instances=10, server_group_members=-1, **limits)
    image = named(
        "debian-12", status="active", min_disk=0, min_ram=0, size=1, created_at="", properties={"os_distro": "debian"}
    )
    compute = SimpleNamespace(
        flavors=listing(named("m1.small", vcpus=1, ram=2048, disk=20), named("m1.tiny", vcpus=1, ram=512, disk=1)),
        keypairs=listing(named("ada", public_key="ssh-ed25519 ADA")),
        availability_zones=listing(named("nova", state={"available": True}), named("old", state={"available": False})),
        get_limits=lambda: SimpleNamespace(absolute=absolute),
    )
    network = SimpleNamespace(
        networks=listing(
            named("private", is_router_external=False, mtu=1450, tags=[], description=""),
            named("public", is_router_external=True, mtu=1500, tags=[], description=""),
        ),
        get_quota=lambda project, details: SimpleNamespace(ports={"used": 3, "reserved": 1, "limit": 50}),
    )
    session = SimpleNamespace(get_project_id=lambda: "p")
    images = SimpleNamespace(images=listing(image))
    return SimpleNamespace(compute=compute, network=network, session=session, image=images)


@pytest.fixture
def backend(tmp_path: Path) -> Iterator[Backend]:
    with Store(tmp_path / "home") as store:
        yield Backend(store)


async def test_a_form_gets_all_of_the_projects_choices(backend: Backend, monkeypatch: pytest.MonkeyPatch) -> None:
    cloud = FakeCalls(project())
    monkeypatch.setattr(Calls, "execute", lambda self, work: cloud.execute(work))
    choices = await backend.documents.choices("mycloud")
    assert [flavor.name for flavor in choices.flavors] == ["m1.tiny", "m1.small"]
    assert [flavor.name for flavor in choices.flavors if not flavor.shortfall()] == ["m1.small"]
    assert choices.images[0].matches("os_distro=debian")
    assert (choices.key_pairs, choices.zones) == (("ada",), ("nova",))
    assert (choices.networks, choices.external_networks) == (("private",), ("public",))
    ports = choices.quota("ports")
    assert ports is not None
    assert (ports.used, ports.limit) == (4, 50)


async def test_a_rejected_login_gives_an_error_message(backend: Backend, monkeypatch: pytest.MonkeyPatch) -> None:
    refused = translate_error(auth.Unauthorized("The request you have made requires authentication."), "mycloud")
    cloud = FakeCalls(project(), failures=[refused] * 12)
    monkeypatch.setattr(Calls, "execute", lambda self, work: cloud.execute(work))
    with pytest.raises(Refusal, match="does not accept the login"):
        await backend.documents.choices("mycloud")
