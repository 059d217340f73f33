"""What a Dockerfile plainly says: its base, volumes and ports, and what it copies where. Variables are not expanded."""

from __future__ import annotations

import posixpath
import re
from collections.abc import Iterator
from dataclasses import dataclass

from core.model.compose.project import Data, Project
from core.model.host_data import is_within

_INSTRUCTION = re.compile(r"(?im)^[ \t]*(FROM|WORKDIR|COPY|ADD|EXPOSE|VOLUME)[ \t]+(.*)")


@dataclass(frozen=True, slots=True)
class Copy:
    """`source` is a path of the user's computer, or "" for one of another stage.

    `place` is relative if the working directory is the base image's.
    """

    source: str
    place: str
    is_final: bool

    def puts(self, folder: str, path: str) -> bool:
        """Whether it brings a folder, or a part of it, to where a mount at `path` would have it."""
        if not (self.source and (is_within(folder, self.source) or is_within(self.source, folder))):
            return False
        place = posixpath.normpath(posixpath.join(self.place, posixpath.relpath(folder, self.source)))
        return place == path or (not place.startswith("/") and (place == "." or path.endswith(f"/{place}")))


def dockerfile(build: Data, project: Project) -> str | None:
    """The text of a build's instructions, if they are in a file of this computer."""
    path = posixpath.normpath(posixpath.join(build["context"], build.get("dockerfile", "Dockerfile")))
    file = project.look(path).files.get("") if path.startswith("/") else None
    return file.text if file else None


def exposed(build: Data, project: Project) -> list[str]:
    """The words of its EXPOSE instructions."""
    return [word for verb, words in _instructions(build, project) if verb == "EXPOSE" for word in words]


def final_stage(build: Data, project: Project) -> tuple[str, list[str]]:
    """The image that the result builds on, and the volumes that its stages add; "" if the base is not known."""
    stages, stage = dict[str, tuple[str, list[str]]](), ("", list[str]())
    for verb, words in _instructions(build, project):
        plain = [word for word in words if not word.startswith("--")] or [""]
        if verb == "FROM":
            base, volumes = stages.get(
                plain[0].lower(), ("" if "$" in plain[0] or plain[0] == "scratch" else plain[0], [])
            )
            stage = stages[plain[-1].lower() if plain[1:] else ""] = base, list(volumes)
        elif verb == "VOLUME":
            stage[1].extend(word for each in plain for word in re.split(r'[",]+', each) if word and "$" not in word)
    return stages.get(build["target"].lower(), stage) if build.get("target") else stage


def copies(build: Data, project: Project) -> Iterator[Copy]:
    """The copies of all stages; a stage that builds on another one keeps its working directory."""
    instructions, folders, stage = _instructions(build, project), {"": ""}, ""
    last = max((number for number, (verb, _) in enumerate(instructions) if verb == "FROM"), default=0)
    for number, (verb, words) in enumerate(instructions):
        plain = [word for word in words if not word.startswith("--")] or [""]
        if verb == "FROM":
            stage = plain[-1] if plain[1:] else ""
            folders[stage] = folders.get(plain[0], "")
        elif verb == "WORKDIR":
            folders[stage] = "" if "$" in plain[0] else posixpath.join(folders[stage], plain[0])
        elif verb in ("COPY", "ADD"):
            place = "." if "$" in plain[-1] else posixpath.normpath(posixpath.join(folders[stage], plain[-1]))
            is_inner = any(word.startswith("--from") for word in words)
            paths = (posixpath.normpath(posixpath.join(build["context"], word.lstrip("/"))) for word in plain[:-1])
            is_final = stage == build["target"] if "target" in build else number > last
            yield from (Copy("" if is_inner else path, place, is_final) for path in paths)


def built_texts(build: Data, project: Project) -> list[str]:
    """The texts that it copies into the image, as far as they are few."""
    sources = dict.fromkeys(copy.source for copy in copies(build, project) if copy.source)
    files = (each for source in sources for each in project.look(source).files.items())
    return [file.text for name, file in files if file.text and not re.search(r"(?i)\.md$|compose|\.env", name)]


def _instructions(build: Data, project: Project) -> list[tuple[str, list[str]]]:
    text = re.sub(r"\\[ \t]*\r?\n", " ", dockerfile(build, project) or "")
    return [(verb.upper(), [word.strip('[]",') for word in rest.split()]) for verb, rest in _INSTRUCTION.findall(text)]
