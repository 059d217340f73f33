"""When WireGuard is proposed, and who gets an address for it; nothing is contacted."""

from __future__ import annotations

import pytest
import yaml

from core.backend.init import adding_machines as growing
from core.backend.init.document import ProposedEnvironment
from core.backend.init.encryption import Encryption, Place, needed_encryption
from tests.unit.init.user import User

KEY = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIOMqqnkVzrm0SdG6UOoqKLsabgH5C9okWi0dh2l9GKJl"
PUBLIC, FIRST, SECOND = "100.0.0.1", "203.0.113.1", "203.0.113.2"
BOTH = Encryption(True, {"10.0.0.1": FIRST, "10.1.0.1": SECOND})

CASES = {
    "one machine": ({PUBLIC: Place()}, Encryption()),
    "a private network": ({"10.0.0.1": Place(FIRST), "10.1.0.1": Place(SECOND)}, Encryption()),
    "SSH is closed between them": ({"10.0.0.1": Place(), "10.1.0.1": Place(is_apart=True)}, Encryption()),
    "two NATs": ({"10.0.0.1": Place(FIRST, True), "10.1.0.1": Place(SECOND, True)}, BOTH),
    "one NAT": ({PUBLIC: Place(), "10.0.0.1": Place(FIRST)}, Encryption(True, {"10.0.0.1": FIRST})),
    "forwarded ports": ({"10.0.0.1": Place(FIRST, True), "10.1.0.1": Place(FIRST, True)}, Encryption()),
}


@pytest.mark.parametrize("case", CASES)
def test_it_is_for_machines_without_a_common_private_network(case: str) -> None:
    places, expected = CASES[case]
    assert needed_encryption(places) == expected


async def test_a_machine_of_the_document_gets_its_address_too(monkeypatch: pytest.MonkeyPatch) -> None:
    async def site(*_: object) -> ProposedEnvironment:
        entry = {"address": SECOND, "node_address": "10.1.0.1", "wireguard_address": SECOND}
        return ProposedEnvironment({"machines": [entry | {"agent": True, "host_key": KEY}]}, 1, encryption=BOTH)

    monkeypatch.setattr(growing, "survey_machines", site)
    machine = f"{{address: {FIRST}, node_address: 10.0.0.1, agent: true, host_key: {KEY}}}"
    cluster = "{kind: KubernetesCluster, name: alpha, version: '1.36'}"
    text = (
        f"environment: site\nprovider:\n  kind: inventory\n  machines:\n    - {machine}\ncomponents:\n  - {cluster}\n"
    )
    grown = yaml.safe_load(await growing.add_machines(User().interview(SECOND), text))
    assert [each["wireguard_address"] for each in grown["provider"]["machines"]] == [FIRST, SECOND]
    assert grown["components"][0]["wireguard"] is True
