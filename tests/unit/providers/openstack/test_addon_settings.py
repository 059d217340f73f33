"""A cluster's add-ons reach the cloud as the operator does, and use a provider of load balancers that it has."""

from __future__ import annotations

from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
import yaml

from core.model.schema.providers import OpenStack
from core.providers.cloud_services import AUTHORITY, CLIENT_CERTIFICATE, CLIENT_KEY, SETTINGS
from core.providers.openstack.addons.claim_volumes import deletion_command
from core.providers.openstack.addons.services import ClusterServices
from core.providers.openstack.addons.settings import balancer_settings, settings_files
from core.providers.openstack.client.calls import Calls
from core.providers.openstack.client.configuration import read_cloud
from core.providers.openstack.client.errors import Forbidden, NotFound
from core.providers.openstack.networking.balancer_providers import balancer_provider
from core.support.errors import Refusal, Transient
from tests.unit.providers.openstack.fakes import MARKS, FakeCalls, Report

# openstacksdk emits deprecation warnings about itself.
pytestmark = pytest.mark.filterwarnings("ignore::PendingDeprecationWarning")


@pytest.fixture(autouse=True)
def _files(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("OS_CLIENT_CONFIG_FILE", "clouds.yaml")
    monkeypatch.setattr("requests.certs.where", lambda: "/lib/certifi/cacert.pem")
    for variable in ("REQUESTS_CA_BUNDLE", "CURL_CA_BUNDLE"):
        monkeypatch.delenv(variable, raising=False)
    Path("hashed").mkdir()
    for name in ("authority", "certificate", "key", "hashed/5ad8a5d6.0", "hashed/README"):
        Path(name).write_text(name)


def files_for(**entry: Any) -> dict[str, str]:
    """The files for this entry of clouds.yaml."""
    auth = {"auth_url": "https://keystone.example.org/v3", "username": "me", "password": "pw", "project_id": "p"}
    Path("clouds.yaml").write_text(yaml.safe_dump({"clouds": {"c": {"auth": auth, **entry}}}))
    session = SimpleNamespace(auth=SimpleNamespace(get_access=lambda _: SimpleNamespace(user_id="u")))
    files = settings_files(SimpleNamespace(config=read_cloud("c", None, None, 1), session=session), "n", "s", None)
    assert all(file.secret and file.mode == 0o600 for file in files if file.path != AUTHORITY)
    return {file.path: file.content.decode() for file in files}


def test_a_plain_login_needs_one_file() -> None:
    login = 'auth-url = "https://keystone.example.org/v3"\nuser-id = "u"\n'
    credential = 'application-credential-name = "n"\napplication-credential-secret = "s"\n'
    assert files_for() == {SETTINGS: f"[Global]\n{login}{credential}"}


def test_certificates_and_the_interface_are_passed_on() -> None:
    files = files_for(cacert="authority", cert="certificate", key="key", interface="internalURL")
    settings = files.pop(SETTINGS)
    assert files == {AUTHORITY: "authority", CLIENT_CERTIFICATE: "certificate", CLIENT_KEY: "key"}
    options = {"ca-file": AUTHORITY, "cert-file": CLIENT_CERTIFICATE, "key-file": CLIENT_KEY}
    assert all(f'{option} = "{path}"\n' in settings for option, path in options.items())
    assert 'os-endpoint-type = "internal"\n' in settings


def test_a_certificate_that_contains_its_key_is_used_for_both() -> None:
    assert files_for(cert="certificate")[CLIENT_KEY] == "certificate"


def test_authorities_that_are_trusted_without_cacert_are_passed_on(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("requests.certs.where", lambda: "authority")
    assert files_for()[AUTHORITY] == "authority"
    monkeypatch.setenv("REQUESTS_CA_BUNDLE", "hashed")
    assert files_for()[AUTHORITY] == "hashed/5ad8a5d6.0"
    assert files_for(verify=False).keys() == {SETTINGS}


def octavia(*providers: str) -> Calls:
    listed = [SimpleNamespace(name=name) for name in providers]
    return FakeCalls(SimpleNamespace(load_balancer=SimpleNamespace(providers=lambda: listed)))


async def test_amphora_is_found_under_any_name_and_ovn_must_be_chosen() -> None:
    assert await balancer_provider(octavia("ovn", "amphorav2"), None) == "amphorav2"
    with pytest.raises(Refusal, match=r"no provider amphora – set provider.load_balancer_provider to one of ovn$"):
        await balancer_provider(octavia("ovn"), None)
    settings = balancer_settings("outside", await balancer_provider(octavia("amphora", "ovn"), "ovn"))
    assert (settings["lb-provider"], settings["lb-method"]) == ("ovn", "SOURCE_IP_PORT")


async def test_a_role_without_an_assignment_is_explained() -> None:
    """The text is that of `RoleAssignmentNotFound` in keystone/exception.py."""
    refusal = Refusal("it answers 400: Could not find role assignment with role: r, user or group: u")
    unused: Any = None
    services = ClusterServices(FakeCalls(None, [refusal]), MARKS, unused, unused, unused)
    with pytest.raises(Refusal, match=r"no application credential for alpha: .* single sign-on .*`addons.cinder`"):
        await services.create_login("alpha", "secret", Report())


async def test_credentials_that_keystone_cannot_list_stop_no_removal() -> None:
    unused: Any = None
    calls, report = FakeCalls(None, [NotFound("Could not find role: r.")]), Report()
    await ClusterServices(calls, MARKS, unused, unused, unused).remove_login("", report)
    assert report == ["application credentials were not checked: Keystone does not list them for your login"]


@pytest.mark.parametrize(
    ("error", "exists"), [(NotFound("Could not find role: r."), True), (Forbidden("trust"), False)]
)
async def test_a_listing_that_another_credential_breaks_is_no_lost_login(error: Exception, exists: bool) -> None:
    unused: Any = None
    services = ClusterServices(FakeCalls(None, [error]), MARKS, unused, unused, unused)
    assert await services.has_login("alpha") is exists


async def test_an_octavia_that_is_down_leaves_cinder_its_settings(monkeypatch: pytest.MonkeyPatch) -> None:
    async def external() -> Any:
        return SimpleNamespace(id="outside")

    monkeypatch.setattr(
        "core.providers.openstack.addons.services.settings_files", lambda _, **given: given["balancers"]
    )
    down, networks = Transient("it answers 503"), SimpleNamespace(external=external)
    services = ClusterServices(FakeCalls(None, [down]), MARKS, OpenStack(cloud="c"), networks, networks)
    client: Any = await services.client("alpha", "secret", {"octavia"})
    assert (client.files, client.unusable) == (balancer_settings("outside", "amphora"), {"octavia": down})


def test_the_command_for_kept_volumes_names_the_documents_region_and_project() -> None:
    command = deletion_command(OpenStack(cloud="c", region="north", project="my shop"), "abc")
    assert command == "gondolier orphans --cloud c --region north --project 'my shop' --remove --volumes --id abc"
