"""`gondolier init` on simulated machines, and deployments of what it writes."""

from __future__ import annotations

import asyncio
import json
import os
import shutil
from collections.abc import Iterator
from pathlib import Path

import pytest
import yaml
from click.testing import CliRunner, Result

from core.cli.main import main
from core.machines.ssh.connection import Connection
from core.simulator.addresses import SSH_PORT
from core.simulator.machine.machine import Machine
from core.simulator.world import World
from core.support.errors import Refusal
from tests.server.commands import gondolier
from tests.server.serving import Server, serving
from tests.simulator.home import Home
from tests.simulator.inventory_lab import InventoryLab, seen, use_fake_artifacts
from tests.simulator.keys import Keys
from tests.simulator.terminal import on_terminal
from tests.unit.compose.converting import require_compose, write

FILE = Path("site.yaml")


@pytest.fixture(autouse=True)
def site(world: World, keys: Keys, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[InventoryLab]:
    """The user's key is in its usual place."""
    (tmp_path / ".ssh").mkdir()
    shutil.copy(keys.login, tmp_path / ".ssh/id_ed25519")
    monkeypatch.setenv("HOME", str(tmp_path))
    for name in ("SSH_AUTH_SOCK", *(name for name in os.environ if name.startswith("AWS_"))):
        monkeypatch.delenv(name, raising=False)
    monkeypatch.chdir(tmp_path)
    use_fake_artifacts(monkeypatch, tmp_path)
    yield (lab := InventoryLab(world, keys, tmp_path))
    lab.close()


def at(*machines: Machine) -> str:
    return " ".join(f"root@{machine.address}:{SSH_PORT}" for machine in machines)


async def init(line: str, status: int = 0, piped: bytes | None = None) -> Result:
    runner = CliRunner(env=Home(Path("ada").absolute()).environ)
    command = f"init --accept-new-host-keys {line}"
    ended = await asyncio.to_thread(runner.invoke, main, command, piped, catch_exceptions=False)
    assert ended.exit_code == status, ended.output
    return ended


async def silence(reader: object, writer: object) -> None:
    """A program that only holds its port."""


async def test_a_compose_file_gets_the_domain_only_at_a_port_that_it_or_the_user_chose(machine: Machine) -> None:
    require_compose()
    service = '{image: "nginx:1.30", ports: ["127.0.0.1:8080:80"], volumes: ["./a.conf:/a.conf"]}'
    write(Path("shop"), {"compose.yaml": f"services: {{web: {service}}}", "a.conf": "a", "out/.keep": ""})
    line = f"{at(machine)} --compose shop/compose.yaml --domain shop.example.org -f shop/out/site.yaml"
    assert "use --web with one of web:80" in (await init(line, 4)).stderr
    assert "there is no service wbe" in (await init(f"{line} --web wbe", 4)).stderr
    await init(f"{line} --web web")
    document = yaml.safe_load(Path("shop/out/site.yaml").read_text())
    [application] = document["components"][1]["applications"]
    assert application["ports"] == [{"port": 80, "scope": "public", "host": "shop.example.org"}]
    assert (application["files"], document["protected"]) == ({"/a.conf": {"source": "../a.conf"}}, True)


async def test_without_a_terminal_flags_answer(machine: Machine) -> None:
    before = seen([machine])
    answer = json.loads((await init(f"{at(machine)} --domain shop.example.org --acme ada@example.org --json")).stdout)
    assert answer.keys() == {"environment", "file", "document", "findings", "message"}
    assert "acme: {email: ada@example.org}" in answer["document"]
    assert any(finding["text"].endswith(f"point to {machine.address}") for finding in answer["findings"])
    assert "site.yaml exists already" in (await init(at(machine), 4)).stderr
    assert yaml.safe_load((await init(f"{at(machine)} -f -")).stdout)["protected"]
    assert (FILE.read_text(), seen([machine])) == (answer["document"], before)


@pytest.mark.parametrize(
    "line",
    [
        "",
        "{} --cloud none",
        "{} --servers 3",
        "{} --set network",
        "{} -i absent",
        "{} --passphrase-file a",
        "{} --from -",
        "{} --role worker",
        "{} --add-to .ssh/id_ed25519 --name site",
    ],
)
async def test_wrong_usage_writes_nothing(machine: Machine, line: str) -> None:
    await init(line.format(at(machine)), 2)
    assert not FILE.exists()


async def test_on_a_terminal_it_asks(machine: Machine, tmp_path: Path) -> None:
    answers = {
        "Machines or cloud: ": "ssh -v\n",
        # The left arrow leads back to a missing letter.
        "not -v": f"ssh root@{machine.address} - {SSH_PORT}" + "\x1b[D" * len(f" {SSH_PORT}") + "p\n",
        "Trust the new host key? [y/N]": "y\n",
        "Domain name: ": "shop\n",
        "write a name like": "shop.example.org\n",
        "Accept the terms? [y/N]": "y\n",
        "Email address: ": "ada@example.org\n",
        "Bucket for backups: ": "vault\n",
        "write s3://BUCKET/FOLDER": "s3://vault/site\n",
        "Address of the store: ": "https://s3.example.org\n",
        "Passphrase file [~/site.passphrase]: ": "\n",
    }
    shown = await asyncio.to_thread(on_terminal, Home(tmp_path / "ada"), "init", answers=answers)
    print(shown, FILE.read_text())
    assert shown.endswith("wrote site.yaml; `gondolier up site.yaml` deploys it\n")
    assert "host: shop.example.org" in FILE.read_text()
    backups = yaml.safe_load(FILE.read_text())["backups"]
    assert (backups["endpoint"], backups["passphrase"]) == ("https://s3.example.org", {"file": "~/site.passphrase"})


async def test_backups_get_the_settings_of_the_aws_command_line_and_a_passphrase(
    machine: Machine, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("AWS_ENDPOINT_URL", "https://s3.example.org")
    line = f"{at(machine)} -f - --backups s3://vault/site --set 'backups.schedule=*/5 * * * *'"
    assert "use --passphrase-file" in (await init(line, 4)).stderr
    await init(f"{line} --passphrase-file words --set backups.keep=0", 3)
    assert not Path("words").exists()

    ended = await init(f"{line} --passphrase-file words")
    assert yaml.safe_load(ended.stdout)["backups"] == {
        "bucket": "s3://vault/site",
        "endpoint": "https://s3.example.org",
        "access_key_id": {"env": "AWS_ACCESS_KEY_ID"},
        "secret_access_key": {"env": "AWS_SECRET_ACCESS_KEY"},
        "passphrase": {"file": "~/words"},
        "schedule": "*/5 * * * *",
    }
    assert "keep a copy of the passphrase" in ended.stderr
    assert "AWS_ACCESS_KEY_ID, which should contain a secret, is not set" in ended.stderr
    passphrase = Path("words").read_text()
    assert (len(passphrase), Path("words").stat().st_mode & 0o777) == (44, 0o600)
    assert passphrase.strip() not in ended.output

    await init(f"{line} --passphrase-file words")
    assert Path("words").read_text() == passphrase


@pytest.mark.parametrize(
    ("names", "options"), [("kube-1", ""), ("kube-1 control-2 control-3 extra-1", ""), ("box-1 box-2", "--docker")]
)
async def test_the_document_deploys_and_then_its_machines_are_taken(
    site: InventoryLab, names: str, options: str
) -> None:
    machines, lab = await site.machines(*names.split()), site.home("ada")
    assert "warning" not in (await init(f"{at(*machines)} {options}")).stderr
    assert (outcome := await lab.deploy(FILE.read_text())).good, outcome
    assert "environment site exists already" in (await init(f"{at(*machines)} -f -", 4)).stderr
    refused = await init(f"{at(*machines)} --name other", 4)
    assert refused.stderr.count("of environment site, which is operated from") == len(machines)


@pytest.fixture
def server(tmp_path: Path) -> Iterator[Server]:
    with serving(tmp_path / "server") as running:
        yield running


async def test_a_team_member_learns_what_the_server_gets_and_lacks(server: Server, machine: Machine) -> None:
    ada, line = server.user("ada"), f"init --accept-new-host-keys {at(machine)}"
    shown = await asyncio.to_thread(gondolier, ada, line)
    assert "warning: it will get ~/.ssh/id_ed25519" in shown
    assert "`networks` in `server.grants`" in shown
    assert server.admin("GET", "/environments") == []
    assert "needs the role" in await asyncio.to_thread(gondolier, server.user("brian", "operate"), f"{line} -f -")

    server.configure(f'[[server.grants]]\nenvironments = ["site"]\nnetworks = ["{machine.address}"]\n')
    assert "server.grants" not in await asyncio.to_thread(gondolier, ada, f"{line} -f -")
    await asyncio.to_thread(gondolier, ada, f"apply {FILE}")
    assert "file:~/.ssh/id_ed25519" in await asyncio.to_thread(gondolier, ada, "send site")


async def test_all_obstacles_are_shown_at_once(site: InventoryLab) -> None:
    old, busy = await site.machines("old", "busy")
    old.files.write("/etc/os-release", 'ID=debian\nVERSION_ID="11"\n')
    busy.ports.listen(6443, silence)
    shown = (await init(f"{at(old, busy)} ssh://{at(busy)}", 4)).stderr
    for text in ("Debian 11 is not supported", "in use: 6443/tcp", f"the same machine as {at(busy)}"):
        assert text in shown
    assert not FILE.exists()


async def test_another_web_server_keeps_its_port(machine: Machine) -> None:
    machine.ports.listen(80, silence)
    assert "in use: 80/tcp" in (await init(f"{at(machine)} --domain shop.example.org", 4)).stderr
    assert "no web application" in (await init(at(machine))).stderr
    assert "nginx" not in FILE.read_text()


async def test_behind_nat_the_cluster_gets_the_machines_own_address(machine: Machine, link: Connection) -> None:
    port = await link.forward_port(machine.address, SSH_PORT)
    assert "as behind NAT" in (await init(f"root@127.0.0.1:{port}")).stderr
    (entry,) = yaml.safe_load(FILE.read_text())["provider"]["machines"]
    assert (entry["address"], entry["port"], entry["node_address"]) == ("127.0.0.1", port, machine.address)


async def test_machines_on_the_internet_get_wireguard(site: InventoryLab, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("core.backend.init.encryption.is_private", lambda address: False)
    first, second = await site.machines("kube-1", "kube-2")
    assert "WireGuard encrypts" in (await init(f"{at(first)} {at(second)}")).stderr
    assert yaml.safe_load(FILE.read_text())["components"][0]["wireguard"] is True
    FILE.unlink()
    assert "is not encrypted" in (await init(f"{at(first)} {at(second)} --set wireguard=false")).stderr
    FILE.unlink()
    await init(at(first))
    assert "wireguard" not in FILE.read_text()
    await init(f"{at(second)} --add-to {FILE}")
    assert yaml.safe_load(FILE.read_text())["components"][0]["wireguard"] is True


_KVM64 = "flags\t\t: fpu cx8 sse sse2 pni cx16 lm\n"


async def test_an_old_processor_gets_flannel(machine: Machine) -> None:
    machine.files.write("/proc/cpuinfo", _KVM64)
    assert "Calico needs x86-64-v2" in (await init(f"{at(machine)} --set network=calico", 4)).stderr
    assert "warning" not in (await init(f"{at(machine)} --docker -f -")).stderr
    assert "lacks lahf_lm, popcnt, sse4_1, sse4_2, ssse3" in (await init(at(machine))).stderr
    assert yaml.safe_load(FILE.read_text())["components"][0]["network"] == "flannel"


@pytest.mark.parametrize(
    ("path", "content", "fix"),
    [
        ("/proc/cpuinfo", _KVM64, "`network: flannel`"),
        ("/sys/fs/cgroup/cgroup.controllers", "cpuset cpu io pids\n", "`cgroup_enable=memory`"),
    ],
    ids=["processor", "cgroup"],
)
async def test_a_machine_that_cannot_be_a_node_is_refused_untouched(
    site: InventoryLab, path: str, content: str, fix: str
) -> None:
    machines, lab = await site.machines("kube-1", "kube-2", "gateway-1"), site.home("ada")
    machines[1].files.write(path, content)
    assert fix in (await init(f"{at(*machines)} --set network=calico", 4)).stderr
    before, document = seen(machines), site.document(machines)
    with pytest.raises(Refusal, match=fix):
        await lab.deploy(document.replace("flannel", "calico"))
    assert seen(machines) == before
    machines[1].files.write("/sys/fs/cgroup/cgroup.controllers", "cpu memory\n")
    assert (outcome := await lab.deploy(document)).good, outcome


def listed(machine: Machine, **fields: object) -> dict[str, object]:
    return {"address": machine.address, "port": SSH_PORT, "user": "root", **fields}


async def test_an_output_becomes_a_cluster_that_grows_with_it(site: InventoryLab) -> None:
    machines, lab = await site.machines("kube-1", "control-2", "control-3", "extra-1"), site.home("ada")
    output = {name: listed(machine) for name, machine in zip("abcd", machines, strict=True)}
    await init("--from -", piped=json.dumps({"a": output["a"]}).encode("utf-8-sig"))
    assert (outcome := await lab.deploy(FILE.read_text())).good, outcome
    FILE.write_bytes(before := f"\ufeff# Büro\n{FILE.read_text()}".replace("\n", "\r\n").encode())
    FILE.chmod(0o640)

    await init("--from - --add-to site.yaml", 4, b"{}")
    assert FILE.read_bytes() == before
    shown = (await init("--from - --add-to site.yaml", piped=json.dumps(output).encode())).stderr
    assert ("it is in the document already" in shown, "warning" in shown) == (True, False), shown
    after = FILE.read_bytes()
    (changed,) = set(before.splitlines(keepends=True)) - set(after.splitlines(keepends=True))
    assert (changed.replace(b"count: 1", b"count: 3") in after, FILE.stat().st_mode & 0o777) == (True, 0o640)
    assert (outcome := await lab.deploy(FILE.read_text(encoding="utf-8-sig"))).good, outcome
    assert sorted((await lab.machines()).values()) == sorted(machine.address for machine in machines)

    again = await init("--from - --add-to site.yaml", piped=json.dumps(output).encode())
    assert ("nothing was added" in again.output, FILE.read_bytes()) == (True, after)


async def test_an_inventory_leads_through_its_bastion(site: InventoryLab, keys: Keys) -> None:
    door, plane, worker, later = await site.machines("door", "kube-1", "extra-1", "extra-2")
    hosts = {"door": door, "one": worker, "two": plane}
    variables = {"ansible_port": SSH_PORT, "ansible_user": "root", "ansible_private_key_file": str(keys.login)}
    inventory = {
        "_meta": {"hostvars": {name: {"ansible_host": host.address, **variables} for name, host in hosts.items()}},
        "bastion": {"hosts": ["door"]},
        "kube_node": {"hosts": ["one"]},
        "kube_control_plane": {"hosts": ["two"]},
    }
    Path("hosts.json").write_text(json.dumps(inventory))
    await init("--from=~/hosts.json")
    assert "would have 2 control planes" in (await init(f"{at(later)} --add-to {FILE} --role control-plane", 4)).stderr
    await init(f"{at(later)} --add-to {FILE} --jump door --key-file=~/.ssh/id_ed25519")
    entries = yaml.safe_load(FILE.read_text())["provider"]["machines"]
    assert [(entry.get("name"), entry.get("jump"), *entry["roles"]) for entry in entries] == [
        ("door", None, "jump"),
        ("one", "door", "worker"),
        ("two", "door", "control-plane"),
        (None, "door", "worker"),
    ]
    lab = site.home("ada")
    assert (outcome := await lab.deploy(FILE.read_text())).good, outcome
    assert (await lab.machines()).items() >= {("kube-1", plane.address), ("extra-2", later.address)}


async def test_docker_hosts_and_spare_machines_are_added(site: InventoryLab) -> None:
    first, second, spare = await site.machines("box", "box-2", "spare")
    await init(f"{at(first)} --docker")
    await init(f"{at(second)} --add-to {FILE}")
    document = yaml.safe_load((await init(f"{at(spare)} --add-to {FILE} --role spare -f -")).stdout)
    assert [component["name"] for component in document["components"]] == ["box", "box-2"]
    assert (len(document["provider"]["machines"]), spare.address in FILE.read_text()) == (3, False)


async def test_a_listed_host_key_and_address_must_be_the_machines(machine: Machine, keys: Keys) -> None:
    other = keys.login_public
    for fields, cause in (({"host_key": other}, "none of those"), ({"node_address": "10.9.9.9"}, "listed address")):
        assert cause in (await init("--from -", 4, json.dumps(listed(machine, **fields)).encode())).stderr
    shown = (await init("--from -", 0, json.dumps(listed(machine, host_key=keys.host_public)).encode())).stderr
    assert "is the one that you gave" in shown


async def test_a_setting_may_have_dots_in_its_key(machine: Machine) -> None:
    settings = (
        """--set control_plane.sysctls.vm.swappiness=1 --set 'daemons.kubelet.evictionHard."memory.available"=1Gi'"""
    )
    (cluster, _) = yaml.safe_load((await init(f"{at(machine)} -f - {settings}")).stdout)["components"]
    assert cluster["control_plane"]["sysctls"] == {"vm.swappiness": 1}
    assert cluster["daemons"]["kubelet"] == {"evictionHard": {"memory.available": "1Gi"}}


@pytest.mark.parametrize(
    ("domain", "advice"),
    [
        ("https://Shop.Example.org/", "write only the name: shop.example.org"),
        ("bücher.example.org", "xn--bcher-kva.example.org"),
        ("*.example.org", "needs `acme.dns`"),
        ("example.org,www.example.org", "write one name"),
    ],
)
async def test_a_near_miss_of_a_domain_gets_its_own_advice(domain: str, advice: str) -> None:
    assert advice in (await init(f"127.0.0.1:1 --domain {domain}", 4)).stderr
