"""The user's Docker, Podman or Buildah. A `Refusal` has the two halves of the document's problem.

Sources: docker-build(1), docker-image-save(1), podman-save(1), buildah-build(1), buildah-push(1).
"""

from __future__ import annotations

import hashlib
import os
import secrets
import shutil
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path

from core.model.schema.image_reference import ImageBuild
from core.support.errors import Refusal, Trouble
from core.support.programs import lines, run

Output = Callable[[str], None]
"""Shows a line of a build."""

VARIABLE = "GONDOLIER_BUILDER"
_PROGRAMS = ("docker", "podman", "buildah")
_DOCKERFILES = ("Dockerfile", "Containerfile")
_SAVE_SECONDS = 300.0
"""For which an archive may stop growing."""

_REPEATABLE = {"BUILDX_NO_DEFAULT_ATTESTATIONS": "1"}
"""An attestation has the time of the build, so that an unchanged image would get another id."""


@dataclass(frozen=True, slots=True)
class Builder:
    """One of the three programs."""

    program: str

    async def build(self, build: ImageBuild, folder: Path, output: Output) -> str:
        """Build the image, and return its id.

        A name that only this build has leads to the id. `--iidfile` does not: with containerd's image store and
        without attestations, Docker cannot resolve what it writes (docker/buildx, pull request 3952).
        """
        options = list(self._options(build, folder))
        # Without a name, the program's own clean-up would delete the image and the cache of its layers.
        name = f"gondolier-build:{hashlib.sha256(repr([folder, options]).encode()).hexdigest()[:12]}"
        own_name = f"{name}-{secrets.token_hex(6)}"
        options += [*await self._loading(), "--tag", name, "--tag", own_name]
        try:
            async for line in lines(self.program, "build", *options, str(folder), environment=_REPEATABLE):
                output(line)
        except Trouble as trouble:
            fix = f"a folder that `{self.program} build` builds; {VARIABLE} chooses among {', '.join(_PROGRAMS)}"
            raise Refusal(f"whose build has failed with {_cause(trouble.what)}", fix=fix) from None
        identity = await self.identify(own_name)
        # If another build of this folder has taken the name since, the image must keep its own until it is saved.
        if await self.identify(name) == identity:
            await run(self.program, "rmi", own_name)
        return identity

    async def _loading(self) -> list[str]:
        """A buildx builder with the driver `docker-container` keeps its result unless told to load it.

        Docker's classic builder refuses that option (docs.docker.com, "docker buildx build", "--load").
        """
        is_buildx = self.program == "docker" and "--load" in (await run("docker", "build", "--help")).stdout
        return ["--load"] if is_buildx else []

    def _options(self, build: ImageBuild, folder: Path) -> Iterator[str]:
        yield f"--file={_dockerfile(build, folder)}"
        yield from ("--layers",) if self.program == "buildah" else ()
        yield from (f"--target={build.target}",) if build.target else ()
        yield from (f"--platform={build.platform}",) if build.platform else ()
        yield from (f"--build-arg={name}={value}" for name, value in sorted(build.args.items()))

    async def identify(self, name: str) -> str:
        """The id of the image with this name."""
        is_buildah = self.program == "buildah"
        words = ("inspect", "--type=image", "--format={{.FromImageID}}") if is_buildah else _INSPECT
        completed = await run(self.program, *words, name, check=False)
        identity = completed.stdout.strip().removeprefix("sha256:")
        if completed.status or not identity.isalnum():
            raise Refusal(f"{self.program} says: {_last_line(completed.stderr)}")
        return identity

    async def save(self, identity: str, archive: Path) -> None:
        """Write the image with this id as `docker save` does."""
        if self.program == "buildah":
            # Relative, because a colon would end the path.
            script = 'cd "$(dirname "$1")" && exec "$0" push --quiet "$2" "docker-archive:$(basename "$1")"'
        else:
            # Not by `--output`: Docker from a snap cannot write to hidden folders.
            script = 'exec "$0" save "$2" > "$1"'
        words = ("sh", "-c", script, self.program, str(archive), identity)
        completed = await run(*words, check=False, timeout=_SAVE_SECONDS, writes=archive.parent)
        if completed.status:
            reason = _last_line(completed.stderr)
            raise Refusal(f"whose image cannot be saved: {reason}", fix=f"an image that {self.program} can export")


_INSPECT = ("image", "inspect", "--format={{.Id}}")


def builders() -> list[Builder]:
    """The one that the variable names, else all that are installed; at least one."""
    chosen = os.environ.get(VARIABLE, "")
    if chosen not in ("", *_PROGRAMS):
        raise Refusal(f"and {VARIABLE} is {chosen}", fix=f"one of {', '.join(_PROGRAMS)} in {VARIABLE}")
    names = [chosen] if chosen else _PROGRAMS
    if installed := [Builder(name) for name in names if shutil.which(name)]:
        return installed
    raise Refusal(f"and this computer has no {' or '.join(names)}", fix="one on a computer that has it, or an archive")


async def locate(name: str) -> tuple[Builder, str]:
    """The first program that has an image of this name, and its id there."""
    reasons = []
    for builder in builders():
        try:
            return builder, await builder.identify(name)
        except Refusal as refusal:
            reasons.append(refusal.what)
    raise Refusal(f"and {'; '.join(reasons)}", fix="an image that you have built or pulled on this computer")


def _dockerfile(build: ImageBuild, folder: Path) -> Path:
    if not folder.is_dir():
        raise Refusal(f"and there is no folder {folder}", fix="a folder, relative to the document")
    names = [build.dockerfile] if build.dockerfile else _DOCKERFILES
    if file := next((folder / name for name in names if (folder / name).is_file()), None):
        return file
    raise Refusal(f"and {folder} has no {' or '.join(names)}", fix="a folder with one; `dockerfile` names another file")


def _cause(failure: str) -> str:
    """The exit status, and the last three lines that the builder has printed."""
    status, colon, printed = (failure.partition("` failed with ")[2] or failure).partition(": ")
    return status + colon + " / ".join(line[:300] for line in printed.split(" / ")[-3:])


def _last_line(text: str) -> str:
    return (text.strip().splitlines() or ["nothing"])[-1][-300:]
