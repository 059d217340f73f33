"""The manual as a site with search: `python -m tests.manual.site` builds it with Zensical, in the folder `site`.

The site has the README and all that its links lead to, under their paths in the repository, so each link works in both
places. The navigation is the manual's index.
"""

from __future__ import annotations

import re
import shutil
import subprocess
import sys
import tempfile
import tomllib
from pathlib import Path

import tomlkit

from tests.manual.pages import ROOT, link_targets, without_code

INDEX = "docs/README.md"

Navigation = list[dict[str, "str | Navigation"]]


def linked_files(root: Path) -> set[Path]:
    """The README and the files that can be reached from it. A missing one is left for the generator to report."""
    files, waiting = set[Path](), [root / "README.md"]
    while waiting:
        if (file := waiting.pop()).is_file() and file not in files:
            files.add(file)
            text = file.read_text(encoding="utf-8") if file.suffix == ".md" else ""
            waiting += [target for target, _ in link_targets(file, without_code(text))]
    return files


def navigation(root: Path) -> Navigation:
    """A section for each heading of the index, with the pages that are listed below it."""
    _, *parts = re.split(r"(?m)^## (.+)$", (root / INDEX).read_text(encoding="utf-8"))
    sections: Navigation = [{title: _pages(root, text)} for title, text in zip(parts[::2], parts[1::2], strict=True)]
    return [{"Gondolier": "README.md"}, {"Contents": INDEX}, *sections]


def _pages(root: Path, text: str) -> Navigation:
    links = re.findall(r"\[([^]]+)\]\(([^)#]+\.md)\)", text)
    return [{title: str((root / "docs" / path).resolve().relative_to(root))} for title, path in links]


def build(root: Path, site: Path) -> None:
    """Build the site of a checkout into a folder that does not exist yet.

    Raises:
        subprocess.CalledProcessError: the generator has printed an error or a warning, as for a broken link.
    """
    with tempfile.TemporaryDirectory() as name:
        _write_project(root, project := Path(name))
        subprocess.run([sys.executable, "-m", "zensical", "build", "--strict"], cwd=project, check=True)
        shutil.copytree(project / "site", site)


def _write_project(root: Path, project: Path) -> None:
    for file in linked_files(root):
        (copy := project / "pages" / file.relative_to(root)).parent.mkdir(parents=True, exist_ok=True)
        copy.write_bytes(_for_python_markdown(file.read_bytes()) if file.suffix == ".md" else file.read_bytes())
    settings = tomllib.loads((ROOT / "zensical.toml").read_text(encoding="utf-8"))
    for style in settings["project"]["extra_css"]:
        shutil.copy(ROOT / style, project / "pages" / style)
    settings["project"] |= {"docs_dir": "pages", "nav": navigation(root)}
    (project / "zensical.toml").write_text(tomlkit.dumps(settings), encoding="utf-8")


def _for_python_markdown(page: bytes) -> bytes:
    """In a table, GitHub needs a backslash before a `|` in code, and Python-Markdown would show it."""
    return re.sub(
        rb"(?m)^\|.*", lambda row: re.sub(rb"`.*?`", lambda code: code[0].replace(rb"\|", b"|"), row[0]), page
    )


if __name__ == "__main__":
    if (ROOT / "site").exists():
        shutil.rmtree(ROOT / "site")
    build(ROOT, ROOT / "site")
