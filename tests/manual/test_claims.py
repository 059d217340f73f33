"""What the manual and the help promise about exit codes, options and ports is what the code does."""

from __future__ import annotations

import re

from click.testing import CliRunner

from core.cli.main import main
from core.cluster.health import host_certificates
from core.environment.backups import freshness
from core.environment.kinds import addon_conditions
from tests.manual.pages import PAGES, table_rows


def test_the_help_and_the_manual_name_the_conditions_that_a_successful_deployment_may_leave_false() -> None:
    conditions = {host_certificates.TYPE, addon_conditions.TYPE, freshness.TYPE, "VersionsMatch"}
    help_text = CliRunner().invoke(main, ["deploy", "--help"]).output
    for text in (help_text, dict(table_rows(PAGES["docs/reference/cli.md"], "Exit code"))["0"]):
        assert set(re.findall(r"\b(?:[A-Z][a-z]+){2,}\b", text)) == conditions
    assert [page for page, text in PAGES.items() if re.search("with 0 (only )?when every condition", text)] == []
