"""What the manual and the help promise about exit codes, options and ports is what the code does."""

from __future__ import annotations

import re
from collections.abc import Iterator

import click
import pytest
from click.testing import CliRunner

from core.api.health import BACKUP_VERIFIED, BACKUPS_ON_SCHEDULE, SELF_EXPLAINING
from core.api.status import PODS_CONNECTED
from core.cli.main import main
from core.cluster.health import host_certificates
from core.environment.backups.rehearsals import condition as rehearsal_condition
from core.environment.backups.scheduled import small_part
from core.environment.kinds import addon_conditions
from core.model.ports.allocation import AvailablePorts, PortKey, allocate
from core.model.schema.scope import Protocol
from tests.manual.pages import PAGES, blocks, section, table_rows


def parse(command: str, *words: str) -> dict[str, object]:
    """What a command's function would get."""
    return main.commands[command].make_context(command, list(words)).params


def options_with_choices(command: click.Command) -> Iterator[tuple[str, click.Choice[str]]]:
    for option in command.params:
        if isinstance(option, click.Option) and isinstance(option.type, click.Choice):
            yield from ((name, option.type) for name in option.opts if name.startswith("--"))
    for subcommand in command.commands.values() if isinstance(command, click.Group) else ():
        yield from options_with_choices(subcommand)


def test_the_help_and_the_manual_name_the_conditions_that_a_successful_deployment_may_leave_false() -> None:
    conditions = {host_certificates.TYPE, addon_conditions.TYPE, BACKUP_VERIFIED, "VersionsMatch"}
    conditions |= {*SELF_EXPLAINING, PODS_CONNECTED, BACKUPS_ON_SCHEDULE, rehearsal_condition.TYPE, small_part.TYPE}
    help_text = CliRunner().invoke(main, ["deploy", "--help"]).output
    for text in (help_text, section("docs/reference/cli.md", "Exit codes")):
        assert set(re.findall(r"\b(?:[A-Z][a-z]+){2,}\b", text)) == conditions
    assert [page for page, text in PAGES.items() if re.search("with 0 (only )?when every condition", text)] == []


@pytest.mark.parametrize(("debian", "kernel"), [("amd64", "x86_64"), ("arm64", "aarch64")])
def test_image_and_bundle_take_both_names_of_an_architecture(debian: str, kernel: str) -> None:
    for word in (debian, kernel):
        assert parse("bundle", "lab", "file", "--arch", word)["arch"] == debian
        assert parse("image", "folder", "--arch", word)["arch"] == kernel


def test_the_default_architecture_is_amd64() -> None:
    assert (parse("bundle", "lab", "file")["arch"], parse("image", "folder")["arch"]) == ("amd64", "x86_64")


@pytest.mark.parametrize("option", ["--arch", "--system"])
def test_the_table_of_images_has_the_values_of_the_command(option: str) -> None:
    cell = dict(table_rows(section("docs/reference/providers/openstack.md", "Images"), "Option"))[f"`{option}`"]
    choice = dict(options_with_choices(main.commands["image"]))[option]
    assert set(re.findall(r"[a-z][\w.-]*\d", cell)) == set(choice.choices)


def test_every_value_that_the_manual_gives_an_option_is_among_its_choices() -> None:
    """Two commands may have an option of one name, such as `--role`."""
    text, options = "".join(PAGES.values()), list(options_with_choices(main))
    for name in dict(options):
        allowed = {value for other, choice in options if other == name for value in choice.choices}
        assert set(re.findall(rf"(?<![\w-]){name}[ =]([a-z\d][\w.-]*)", text)) <= allowed


def test_the_first_guide_opens_the_port_that_a_reader_without_root_gets() -> None:
    guide, key = "docs/start/first-cluster.md", PortKey("web", "site", 80, Protocol.TCP)
    port = allocate([key], {}, AvailablePorts(lowest=1024))[key]
    (address,) = re.findall(rf"(127\S+) +{port} +public", blocks(guide, "text")[-1])
    assert f"`curl http://{address}:{port}/`" in PAGES[guide]


@pytest.mark.parametrize("page", ["guides/gateways", "guides/troubleshooting", "reference/providers/openstack"])
def test_the_pages_agree_on_how_the_port_of_an_undeclared_service_is_opened(page: str) -> None:
    assert "`gateways.open_ports`" in PAGES[f"docs/{page}.md"]
    assert "own security group" not in PAGES[f"docs/{page}.md"]
