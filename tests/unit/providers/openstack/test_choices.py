"""The choices for a form: everything that a cloud offers, or an error message."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest
from keystoneauth1 import exceptions as auth

from core.backend import Backend
from core.providers.openstack.client.calls import Calls
from core.providers.openstack.client.errors import translate_error
from core.store.store import Store
from core.support.errors import Refusal
from tests.unit.providers.openstack.fakes import FakeCalls
from tests.unit.providers.openstack.sample_project import project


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
