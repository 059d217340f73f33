"""Links and paths in the manual lead to something, and its index leads to every page."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from tests.manual.pages import PAGES, ROOT, links, prose, table_rows, without_code

_PROJECT_PATH = re.compile(r"(?<![\w./-])(?:core|tui|tests|docs|examples|themes|\.ci)/[\w./-]*")
_PLACEHOLDER = re.compile(r"KIND|NAME")


@pytest.mark.parametrize("page", PAGES)
def test_every_link_has_a_target(page: str) -> None:
    assert [str(file) for file, _ in links(page) if not file.exists()] == []
    assert [f"{file}#{anchor}" for file, anchor in links(page) if anchor and anchor not in _anchors(file)] == []


@pytest.mark.parametrize("page", PAGES)
def test_every_path_of_the_project_in_code_exists(page: str) -> None:
    code = re.findall(r"`([^`]+)`", prose(page)) + re.findall(r"```sh\n(.*?)```", PAGES[page], re.DOTALL)
    paths = [path for text in code for path in _PROJECT_PATH.findall(text) if not _PLACEHOLDER.search(path)]
    assert [path for path in paths if not (ROOT / path).exists()] == []


@pytest.mark.parametrize("page", PAGES)
def test_every_module_that_a_page_runs_exists(page: str) -> None:
    paths = [ROOT / module.replace(".", "/") for module in re.findall(r"python -m (tests[\w.]*)", PAGES[page])]
    assert [path for path in paths if not (path.with_suffix(".py").exists() or (path / "__main__.py").exists())] == []


def test_every_page_that_the_source_names_exists() -> None:
    files = (file for top in ("core", "tui") for file in (ROOT / top).rglob("*.py"))
    text = "".join(file.read_text(encoding="utf-8") for file in files)
    named = set(re.findall(r"\bdocs/(?:architecture|(?:guides|reference|start)/[\w/-]+)\.md", text))
    assert named and named <= PAGES.keys()


def test_the_readme_links_to_the_index_and_that_to_every_page() -> None:
    linked = {file for file, _ in links("docs/README.md")}
    assert [page for page in PAGES if ROOT / page not in linked] == ["docs/README.md"]
    assert (ROOT / "docs/README.md", "") in links("README.md")


def test_the_architecture_names_every_package_of_core() -> None:
    packages = [path.parent.name for path in ROOT.glob("core/*/__init__.py")]
    assert [name for name in packages if f"`core/{name}`" not in PAGES["docs/architecture.md"]] == []


@pytest.mark.parametrize("package", ["core/cluster", "core/environment", "core/kube", "core/model"])
def test_the_internals_list_the_subpackages_of_the_largest(package: str) -> None:
    listed, parent = set(), ""
    for first_cell, names, _ in table_rows(PAGES["INTERNALS.md"], "In"):
        parent = first_cell.strip("`") or parent
        listed |= set(re.findall(r"`(\w+)`", names)) if parent == package else set()
    assert listed == {path.parent.name for path in ROOT.glob(f"{package}/*/__init__.py")}


def _anchors(file: Path) -> set[str]:
    titles = re.findall(r"^#+ (.+)$", without_code(file.read_text(encoding="utf-8")), re.MULTILINE)
    return {re.sub(r"[^\w -]", "", title.lower()).replace(" ", "-") for title in titles}
