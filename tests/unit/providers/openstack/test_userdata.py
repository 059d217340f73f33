"""The user data and the boot device of a new server."""

from __future__ import annotations

import base64
import json
from dataclasses import replace
from pathlib import Path

import yaml

from core.api.home.choices import CloudChoices, Flavor, Image, Quota
from core.environment.access.ssh_keys import host_key
from core.model.schema.providers import OpenStack
from core.providers.openstack.compute.boot_volumes import boot_source
from core.providers.openstack.compute.infrastructure import Placement
from core.providers.openstack.compute.server_creation import server_fields
from core.providers.openstack.compute.userdata import IDENTITY_FILE, FirstBoot, cloud_config, encoded
from core.providers.openstack.networking.networks import PortLocation
from core.providers.openstack.objects.offerings import Offerings
from core.providers.openstack.objects.records import Port
from tests.unit.providers.openstack.fakes import MARKS, FakeCalls, spec
from tests.unit.providers.openstack.sample_project import project


def first_boot(user: str = "root") -> FirstBoot:
    return FirstBoot("kube-1", user, "PRIVATE\nKEY\n", "ssh-ed25519 HOST", ["ssh-ed25519 ME\n"], {"machine": "kube-1"})


def test_root_may_log_in_with_our_key_and_shows_the_host_key_we_gave() -> None:
    text = cloud_config(first_boot())
    assert text.startswith("#cloud-config\n")
    config = yaml.safe_load(text)
    assert config["users"] == [{"name": "root", "ssh_authorized_keys": ["ssh-ed25519 ME"]}]
    assert config["ssh_keys"] == {"ed25519_private": "PRIVATE\nKEY\n", "ed25519_public": "ssh-ed25519 HOST"}
    assert (config["disable_root"], config["ssh_pwauth"], config["ssh_deletekeys"], config["hostname"]) == (
        False, False, True, "kube-1",
    )  # fmt: skip


def test_another_user_becomes_root_without_a_password_and_root_stays_closed() -> None:
    config = yaml.safe_load(cloud_config(first_boot("ops")))
    (user,) = config["users"]
    assert (user["name"], user["sudo"], user["lock_passwd"]) == ("ops", "ALL=(ALL) NOPASSWD:ALL", True)
    assert config["disable_root"] is True


def test_a_user_may_have_the_name_of_a_group() -> None:
    (user,) = yaml.safe_load(cloud_config(first_boot("admin")))["users"]
    assert user["primary_group"] == "users"


def test_the_identity_file_is_written() -> None:
    (file,) = yaml.safe_load(cloud_config(first_boot()))["write_files"]
    assert file["path"] == IDENTITY_FILE
    assert json.loads(file["content"]) == {"machine": "kube-1"}


def test_user_data_is_encoded_for_nova() -> None:
    text = cloud_config(first_boot())
    assert base64.b64decode(encoded(text)).decode() == text
    assert len(encoded(text)) < 65535, "Nova's limit"


def test_a_server_boots_from_its_image_or_from_a_volume_that_ends_with_it() -> None:
    plain = OpenStack(cloud="c")
    assert boot_source(plain, "id") == {"image_id": "id"}
    volume = plain.model_copy(update={"boot_volume": 40, "volume_type": "fast"})
    (device,) = boot_source(volume, "id")["block_device_mapping"]
    assert (device["uuid"], device["volume_size"], device["volume_type"]) == ("id", 40, "fast")
    assert device["delete_on_termination"] is True


def test_forms_offer_what_fits_and_show_how_full_the_project_is() -> None:
    flavors = (Flavor("0", "tiny", 1, 512, 1), Flavor("1", "small", 1, 2048, 20))
    quotas = (Quota("servers", 5, 10), Quota("ports", 3, None), Quota("routers", 0, 0))
    choices = CloudChoices(flavors, (), (), (), (), (), quotas)
    assert [flavor.name for flavor in choices.flavors if not flavor.shortfall()] == ["small"]
    assert [(quota.free, quota.share) for quota in quotas] == [(5, 0.5), (None, 0.0), (0, 1.0)]
    servers = choices.quota("servers")
    assert servers is not None and servers.used == 5


def test_images_are_found_by_name_and_by_what_their_publisher_says() -> None:
    image = Image("1", "Debian 12 (bookworm)", properties=(("os_distro", "debian"), ("os_version", "12")))
    assert image.matches("debian 12")
    assert image.matches("os_distro=debian book")
    assert not image.matches("os_distro=ubuntu")


async def test_a_key_pair_logs_in_as_the_machines_user(tmp_path: Path) -> None:
    host_key(tmp_path, "kube-2")
    machine_spec = spec("kube-2", flavor="m1.small", image="debian-12", key_pair="ada")
    fields = await server_fields(
        replace(machine_spec, host_key=tmp_path / "hosts" / "kube-2"),
        OpenStack(cloud="c", user="ops"),
        MARKS,
        Offerings(FakeCalls(project())),
        placement=Placement(PortLocation("net", "sub", "10.76.0.0/24"), (), None),
        port=Port("p", "port", "net", "10.76.0.9", ""),
        generation=1,
    )
    (user,) = yaml.safe_load(base64.b64decode(fields["user_data"]))["users"]
    assert (user["name"], user["ssh_authorized_keys"]) == ("ops", ["ssh-ed25519 A", "ssh-ed25519 ADA"])
    assert fields["key_name"] == "ada"
