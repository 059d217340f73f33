"""The site builds without a warning, shows each page as GitHub does, and needs no other host."""

from __future__ import annotations

import json
import re
import subprocess
from collections import Counter
from collections.abc import Iterator
from html import unescape
from pathlib import Path

import pytest
import yaml
from markdown_it import MarkdownIt

from tests.manual.pages import PAGES, ROOT
from tests.manual.site import INDEX, Navigation, build, navigation

GITHUB = MarkdownIt("commonmark").enable("table")


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory) -> Path:
    build(ROOT, folder := tmp_path_factory.mktemp("manual") / "site")
    return folder


def location(page: str) -> str:
    return re.sub(r"README\.md$", "", page) if page.endswith("README.md") else f"{page.removesuffix('.md')}/"


def pages_of(entries: Navigation) -> Iterator[str]:
    for target in (target for entry in entries for target in entry.values()):
        yield from [target] if isinstance(target, str) else pages_of(target)


def content(html: str) -> tuple[Counter[str], list[str]]:
    """How many blocks of each kind a page has, and its words."""
    text = re.sub(r'<a class="headerlink".*?</a>|<!--.*?-->', "", html)
    blocks = Counter(re.findall(r"<(h\d|li|td|pre|img|strong|em)[ >]", text))
    return blocks, unescape(re.sub(r"<[^>]+>", "", text)).split()


def test_the_navigation_has_every_page_once() -> None:
    assert sorted(pages_of(navigation(ROOT))) == sorted(PAGES)


def test_the_search_has_every_page(site: Path) -> None:
    items = json.loads((site / "search.json").read_text(encoding="utf-8"))["items"]
    assert set(map(location, PAGES)) <= {item["location"] for item in items}


@pytest.mark.parametrize("page", PAGES)
def test_a_page_reads_as_on_github(site: Path, page: str) -> None:
    """Python-Markdown wants an empty line before a list, and four spaces inside one."""
    html = (site / location(page) / "index.html").read_text(encoding="utf-8")
    (article,) = re.findall(r"<article[^>]*>(.*)</article>", html, re.DOTALL)
    assert content(article) == content(GITHUB.render(PAGES[page]))


def test_a_page_loads_nothing_from_another_host(site: Path) -> None:
    html = "".join(file.read_text(encoding="utf-8") for file in site.rglob("*.html"))
    assert re.findall(r'<(?:link|script|img)[^>]* (?:href|src)="((?:https?:)?//[^"]*)', html) == []


@pytest.mark.parametrize("link", ["missing.md", "../README.md#missing"])
def test_a_broken_link_fails_the_build(tmp_path: Path, capfd: pytest.CaptureFixture[str], link: str) -> None:
    (tmp_path / "docs").mkdir()
    (tmp_path / "README.md").write_text(f"# Home\n\n[Index]({INDEX})\n")
    (tmp_path / INDEX).write_text(f"# Index\n\n[Broken]({link})\n")
    with pytest.raises(subprocess.CalledProcessError):
        build(tmp_path, tmp_path / "site")
    assert "does not exist" in "".join(capfd.readouterr())
    assert not (tmp_path / "site").exists()


def test_the_workflow_publishes_what_the_command_builds() -> None:
    jobs = yaml.safe_load((ROOT / ".github/workflows/site.yml").read_text())["jobs"]
    *_, command, upload = jobs["build"]["steps"]
    assert (command["run"], upload["with"]["path"], jobs["publish"]["needs"]) == ("make site", "site", "build")
