"""Listings as machines.

The samples are what OpenTofu 1.11 printed for `main.tf`, and ansible-inventory 2.19 for the two inventories beside it.
"""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from core.backend.init.listings.reading import read_listing
from core.backend.init.requested_machines import RequestedMachines, named_machines, with_first_roles, with_labels
from core.model.destinations import Destination
from core.support.errors import Refusal
from tests.unit.init.user import User


def sample(name: str) -> str:
    return (Path(__file__).with_name("listings") / name).read_text(encoding="utf-8")


def requested_machines(text: str, reader: User | None = None, **fields: object) -> RequestedMachines:
    interview = (reader or User()).interview(listing=text, **fields)
    return with_labels(with_first_roles(interview, named_machines(interview)))


def inventory(**variables: object) -> str:
    return json.dumps({"_meta": {"hostvars": {"web": variables}}, "ungrouped": {"hosts": ["web"]}})


def test_of_all_outputs_the_one_called_machines_counts() -> None:
    machines = requested_machines(sample("outputs.json"))
    assert machines["two"] == Destination("203.0.113.8", "debian", None, "two", "control-plane", "10.0.0.8")
    assert [machine.role for machine in machines.values()] == ["worker", "worker", "control-plane"]


def test_an_output_may_have_only_addresses() -> None:
    assert list(requested_machines(sample("addresses.json"), user="ada").values()) == [
        Destination(f"203.0.113.{number}", "ada", role="control-plane") for number in (7, 9, 8)
    ]
    assert [(machine.label, machine.role) for machine in requested_machines(sample("groups.json")).values()] == [
        ("203.0.113.7", "control-plane"),
        ("two", "worker"),
    ]


@pytest.mark.parametrize(
    ("output", "expected"),
    [
        ("10.0.0.7/24", ("10.0.0.7", None, None)),
        ([{"name": "web.a", "ipv4_address": "192.0.2.1", "labels": {}}], ("192.0.2.1", "web-a", None)),
        ({"public_ip": "", "private_ip": "10.0.0.7"}, ("10.0.0.7", None, "10.0.0.7")),
        ({"ip": {"sensitive": False, "type": "string", "value": "192.0.2.1"}}, ("192.0.2.1", None, None)),
    ],
)
def test_other_forms_of_an_output(output: object, expected: tuple[str, ...]) -> None:
    (machine,) = requested_machines(json.dumps(output)).values()
    assert (machine.host, machine.name, machine.node_address) == expected


def test_the_groups_of_kubespray_are_roles() -> None:
    machines = requested_machines(sample("kubespray.json"), user := User())
    jump_host = Destination("198.51.100.1", "door", name="bastion", role="jump")
    assert machines == {
        "node1": Destination("203.0.113.7", "debian", None, "node1", "control-plane", "10.0.0.7", jump=jump_host),
        "node2": Destination("203.0.113.8", "debian", 2222, "node2", "worker", "10.0.0.8", jump=jump_host),
        **{
            host: Destination(host, "debian", role="worker", jump=jump_host)
            for host in ("gpu1.example.org", "gpu2.example.org")
        },
    }
    assert user.seen == "store: left out: it is in no group of the cluster\n"
    assert "store" in read_listing(sample("kubespray.json"), {}, by_role=False).machines


def test_an_inventory_without_roles_gives_all_hosts_that_ssh_reaches() -> None:
    machines = requested_machines(sample("plain.json"), user := User(), user="ada")
    jump_host = Destination("198.51.100.1", "door", name="jump-1", role="jump")
    first = Destination("10.0.0.7", "ada", None, "web-1", "control-plane", key_file="~/.ssh/lab", jump=jump_host)
    assert (machines["Web_1"], machines["web-2"].jump) == (first, jump_host)
    assert user.seen == "localhost: left out: its connection is local\n"


def test_only_an_odd_number_of_control_planes_is_taken() -> None:
    groups = {"k3s_cluster": {"children": ["server"]}, "server": {"hosts": ["a", "b"]}}
    machines = requested_machines(json.dumps({"_meta": {}, **groups}), user := User())
    assert [machine.role for machine in machines.values()] == ["control-plane", "worker"]
    assert user.seen.startswith("b: warning: it becomes a worker")


@pytest.mark.parametrize(
    "arguments",
    [
        "-J a@door:22",
        "-o proxyjump=a@door:22",
        "-o 'ProxyJump a@door:22'",
        "-oProxyCommand='ssh -p 22 -W %h:%p a@door'",
    ],
)
def test_a_jump_host_in_the_arguments_of_ssh(arguments: str) -> None:
    machine = requested_machines(
        inventory(ansible_ssh_extra_args=arguments, ansible_host={"__ansible_unsafe": "10.0.0.7"})
    )["web"]
    assert (machine.host, machine.jump) == ("10.0.0.7", Destination("door", "a", 22, "jump-1", "jump"))


def test_a_machine_may_be_the_jump_host_of_the_others() -> None:
    machines = requested_machines(
        json.dumps({"a": {"address": "10.0.0.1", "jump": "a"}, "b": {"address": "10.0.0.2", "jump": "a"}})
    )
    assert (machines["a"].jump, machines["b"].jump) == (None, machines["a"])


OUTPUTS = json.loads(sample("outputs.json"))
WRONG = {
    "has failed": "",
    "has no machines": "{}",
    "add -json": 'addresses = [\n  "203.0.113.7",\n]\n',
    "ansible-inventory -i FILE --list": sample("kubespray.ini"),
    "inventory's own file": '{"all": {"hosts": {"web": null}}}',
    "without --export": sample("exported.json"),
    "web-2: its user `{{ login }}` is a template": sample("plain.json"),
    "none of the outputs addresses, token": json.dumps({name: OUTPUTS[name] for name in ("addresses", "token")}),
    "none of the outputs token": json.dumps({"token": OUTPUTS["token"]}),
    "a state or a plan": '{"terraform_version": "1.11.5"}',
    "one: it has no address yet": '{"one": null}',
    "no field `address`": '[{"name": "one", "adress": "10.0.0.1"}]',
    "is not an IP address": '["-oProxyCommand=true"]',
    "its port `0`": inventory(ansible_port="0"),
    "its role `db` is unknown": '{"address": "web", "role": "db"}',
    "its host_key is not": '{"address": "web", "host_key": "canary"}',
    "web is named twice": '["web", "web"]',
    "a way that a document cannot name": inventory(ansible_ssh_args="-F ssh.cfg"),
    "move `-F` or `ProxyCommand`": inventory(ansible_ssh_args="-o ProxyCommand='ssh -i key -W %h:%p door'"),
    "another form": '{"_meta": {}, "all": 3}',
}


@pytest.mark.parametrize("cause", WRONG)
def test_what_is_unclear_is_refused_with_its_cause_and_without_secrets(cause: str) -> None:
    with pytest.raises(Refusal) as refused:
        requested_machines(WRONG[cause])
    assert cause in str(refused.value)
    assert "canary" not in str(refused.value)
