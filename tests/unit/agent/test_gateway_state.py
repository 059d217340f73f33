from __future__ import annotations

import json
from pathlib import Path

from core.agent.gateway.settings import read_settings
from core.cluster.daemons.gateway import CONFIGURATION, RESERVED_PORTS, gateway_rbac, gateway_state
from core.machines.state import DesiredState

STATE = gateway_state(
    node="gateway-1",
    server="https://10.0.0.1:6443",
    authority=b"CA",
    certificate=b"CERT",
    key=b"KEY",
    reserved=(8080, "5353/UDP"),
)


def content(state: DesiredState, path: str) -> bytes:
    return next(file.content for file in state.files if file.path == path)


def test_the_agent_understands_the_configuration_that_it_is_given(tmp_path: Path) -> None:
    path = tmp_path / "gateway.json"
    path.write_bytes(content(STATE, CONFIGURATION))
    settings = read_settings(str(path))
    assert (settings.node, settings.server) == ("gateway-1", "https://10.0.0.1:6443")
    assert {"22", "6443/TCP", "10250/TCP", "8080", "5353/UDP"} <= {*settings.reserved_ports}
    assert content(STATE, settings.ca) == b"CA"
    assert content(STATE, settings.cert) == b"CERT"
    assert content(STATE, settings.key) == b"KEY"


def test_the_key_is_secret_and_for_root_alone() -> None:
    secrets = [file for file in STATE.files if file.secret]
    assert [(file.content, file.mode) for file in secrets] == [(b"KEY", 0o600)]
    assert b"KEY" not in content(STATE, CONFIGURATION)


def test_haproxys_configuration_is_left_to_the_agent() -> None:
    assert "/etc/haproxy/haproxy.cfg" not in {file.path for file in STATE.files}


def test_units_read_files_that_are_there() -> None:
    paths = {file.path for file in STATE.files}
    assert {unit.name for unit in STATE.units} == {"gondolier-gateway.service", "haproxy.service"}
    assert all(path in paths for unit in STATE.units for path in unit.reads)
    assert any(unit.reads for unit in STATE.units)


def test_a_new_certificate_restarts_nothing() -> None:
    other = gateway_state(
        node="gateway-1", server="https://10.0.0.1:6443", authority=b"CA", certificate=b"NEW", key=b"NEW"
    )
    changed = {file.path for file in other.files if file.content == b"NEW"}
    assert not any(changed & {*unit.reads} for unit in other.units)
    assert len(changed) == 2


def test_gateways_may_read_what_they_publish_and_report_on_it_and_nothing_else() -> None:
    role, binding = gateway_rbac()
    assert [(rule["resources"], rule["verbs"]) for rule in role["rules"]] == [
        (["services"], ["list", "watch"]),
        (["endpointslices"], ["list", "watch"]),
        (["configmaps"], ["list", "watch"]),
        (["services/status"], ["patch"]),
        (["events"], ["create"]),
    ]
    assert role["rules"][2]["resourceNames"] == ["gondolier-gateways"]
    assert binding["roleRef"]["name"] == role["metadata"]["name"]
    assert json.dumps(binding["subjects"]).count("gondolier:gateways") == 1


def test_reserved_ports_are_written_as_the_agent_compares_them() -> None:
    for port in RESERVED_PORTS:
        number, _, protocol = port.partition("/")
        assert number.isdigit()
        assert protocol in ("", "TCP", "UDP")
