"""What a Dockerfile plainly says: its base, what it declares, and what it copies where. Variables are not expanded."""

from __future__ import annotations

import json
import posixpath
import re
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass, replace

from core.model.compose.project import Data, Project
from core.model.host_data import is_within
from core.model.images.facts import ImageFacts, volume_paths

_INSTRUCTION = re.compile(r"(?im)^[ \t]*(FROM|WORKDIR|COPY|ADD|EXPOSE|VOLUME|USER|ENTRYPOINT|CMD)[ \t]+(.*)")

Instruction = tuple[str, str]
"""A verb, and the rest of its line."""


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


def final_stage(build: Data, project: Project) -> tuple[str, list[Instruction]]:
    """The image that the result builds on, and the instructions that lead to it; "" if the base is not known."""
    stages, stage = dict[str, tuple[str, list[Instruction]]](), ("", list[Instruction]())
    for verb, rest in _instructions(build, project):
        plain = [word for word in _words(rest) if not word.startswith("--")] or [""]
        if verb == "FROM":
            is_image = "$" not in plain[0] and plain[0] != "scratch"
            base, earlier = stages.get(plain[0].lower(), (plain[0] if is_image else "", []))
            stage = stages[plain[-1].lower() if plain[1:] else ""] = base, list(earlier)
        else:
            stage[1].append((verb, rest))
    return stages.get(build["target"].lower(), stage) if build.get("target") else stage


def built_facts(build: Data, project: Project, base: ImageFacts) -> ImageFacts:
    """What the result declares, given what its base does. An ENTRYPOINT drops the base's CMD."""
    instructions = final_stage(build, project)[1]
    last = {verb: rest.strip() for verb, rest in instructions}

    def listed(wanted: str) -> list[str]:
        words = (word for verb, rest in instructions if verb == wanted for word in re.split(r'[][",\s]+', rest))
        return [word for word in words if word and "$" not in word]

    facts = replace(base, entrypoint=_program(last["ENTRYPOINT"]), command=()) if "ENTRYPOINT" in last else base
    return replace(
        facts,
        volumes=volume_paths((*base.volumes, *listed("VOLUME"))),
        ports=(*base.ports, *listed("EXPOSE")),
        user=last.get("USER", base.user),
        command=_program(last["CMD"]) if "CMD" in last else facts.command,
    )


def _program(rest: str) -> tuple[str, ...]:
    """What is no list in JSON is a script for a shell."""
    with suppress(ValueError):
        if isinstance(words := json.loads(rest), list):
            return tuple(map(str, words))
    return "/bin/sh", "-c", rest


def copies(build: Data, project: Project) -> Iterator[Copy]:
    """The copies of all stages; a stage that builds on another one keeps its working directory."""
    instructions = [(verb, _words(rest)) for verb, rest in _instructions(build, project)]
    folders, stage = {"": ""}, ""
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


def _instructions(build: Data, project: Project) -> list[Instruction]:
    text = re.sub(r"\\[ \t]*\r?\n", " ", dockerfile(build, project) or "")
    return [(verb.upper(), rest) for verb, rest in _INSTRUCTION.findall(text)]


def _words(rest: str) -> list[str]:
    return [word.strip('[]",') for word in rest.split()]
