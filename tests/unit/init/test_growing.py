"""More machines in documents as people write them; the survey is replaced."""

from __future__ import annotations

import json
import re

import pytest
import yaml

from core.backend.init import adding_machines as growing
from core.backend.init.addresses import closest
from core.backend.init.document import ProposedEnvironment
from core.backend.init.requested_machines import RequestedMachines
from core.model.document import parse
from core.support.errors import Refusal
from tests.unit.init.user import User

KEY = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIOMqqnkVzrm0SdG6UOoqKLsabgH5C9okWi0dh2l9GKJl"
ONE = f"{{name: one, address: 10.0.0.1, agent: true, host_key: {KEY}}}"
CLUSTER = "components:\n  - kind: KubernetesCluster  # ours\n    name: alpha\n    version: '1.36'\n"
LISTS = {
    "lines": f"  machines:  # all\n    - {ONE}  # first\n      # about it\n\n# about the rest\n",
    "no indent": f"  machines:\n  - address: 10.0.0.1\n    agent: true\n    host_key: |\n      {KEY}\n  # kind\n",
    "brackets": f"  machines: [\n    {ONE},  # first\n  ]\n",
    "anchors": f"  machines:\n    - &one {ONE}\n    - name: two\n      address: 10.0.0.2\n      <<: *one  # alike\n",
}


@pytest.fixture(autouse=True)
def survey(monkeypatch: pytest.MonkeyPatch) -> None:
    async def site(_interview: object, requested_machines: RequestedMachines, _declared: object) -> ProposedEnvironment:
        login = {"agent": True, "host_key": KEY}
        entries = [
            {"address": requested.host, **login, "roles": [requested.role]} for requested in requested_machines.values()
        ]
        return ProposedEnvironment({"machines": entries}, len(entries))

    monkeypatch.setattr(growing, "survey_machines", site)


def document(groups: str = "", machines: str = LISTS["lines"]) -> str:
    fields = "".join(f"    {line}\n" for line in groups.splitlines())
    return f"environment: site\nprovider:\n  kind: inventory\n{machines}{CLUSTER}{fields}"


async def grown(text: str, count: int, **fields: object) -> str:
    return await growing.add_machines(User().interview(*(f"10.0.1.{n}" for n in range(count)), **fields), text)


@pytest.mark.parametrize("style", LISTS)
@pytest.mark.parametrize("is_last", [False, True])
async def test_every_line_with_a_comment_stays(style: str, is_last: bool) -> None:
    before = document(machines=LISTS[style])
    before = CLUSTER + before.removesuffix(CLUSTER).rstrip() if is_last else before
    after = await grown(before, 1)
    assert re.findall("#.*", after) == re.findall("#.*", before)
    assert yaml.safe_load(after)["provider"]["machines"][-1]["address"] == "10.0.1.0"
    assert "# about the rest\n    -" not in after


async def test_json_stays_json() -> None:
    after = json.loads(await grown(json.dumps(yaml.safe_load(document()), indent=2), 3))
    assert (len(after["provider"]["machines"]), after["components"][0]["workers"]) == (4, {"count": 3})


@pytest.mark.parametrize(
    ("groups", "count", "role", "expected"),
    [
        ("workers: {count: 0}", 1, None, (1, 0, 1, [1])),
        ("workers: {count: 0}\ncontrol_plane: {}", 4, None, (3, 0, 1, [2])),
        ("workers: {count: 0}\npools: [{name: gpu}]", 2, "worker", (1, 0, 1, [1, 2])),
        ("workers: {count: 0}\npools:\n  - {name: extra, max: 1}", 1, None, (1, 0, 1, [2])),
        ("control_plane: {count: 3}\nworkers: {count: 2, max: 2}", 2, None, (3, 4, 1, [])),
        ("control_plane: {count: 3}", 2, "control-plane", (5, 2, 1, [])),
        ("gateways: {count: 0}", 2, "gateway", (1, 2, 2, [])),
    ],
)
async def test_counts_only_grow(groups: str, count: int, role: str | None, expected: tuple[object, ...]) -> None:
    (cluster,) = parse(await grown(document(groups), count, role=role)).clusters()
    pools = [pool.count for pool in cluster.pools]
    assert (cluster.control_plane.count, cluster.workers.count, cluster.gateways.count, pools) == expected


async def test_a_shared_count_is_not_changed() -> None:
    with pytest.raises(Refusal, match=r"workers.count: .* without an anchor"):
        await grown(document("workers: &size {count: 2}\ngateways: *size"), 1)


async def test_a_listing_changes_no_entry() -> None:
    interview = (user := User()).interview(listing='{"one": "10.0.0.9"}')
    assert await growing.add_machines(interview, document()) == document()
    assert "warning: the document has it at 10.0.0.1, not 10.0.0.9" in user.seen


def test_a_new_machine_joins_the_network_of_the_others() -> None:
    own = ["11.2.3.4", "192.168.0.9", "10.0.0.9"]
    assert (closest(own, ["10.0.0.1"]), closest(own, ["193.0.0.1"])) == ("10.0.0.9", "11.2.3.4")
