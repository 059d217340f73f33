"""The applications of a proposal that has a Compose file."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from itertools import count
from pathlib import Path

from core.api.home.init import Inquiry
from core.backend.init.compose_files import absolute, read_project
from core.backend.init.document import CLUSTER
from core.backend.init.interview import Interview
from core.backend.init.logins import portable_path
from core.machines.images.registry import registry_facts
from core.model.compose.conversion import ALL, MAX_SERVICES, Conversion, convert
from core.model.compose.images import named_images, needed_images
from core.model.compose.ports import own_https, web_ports
from core.model.compose.project import Note, Project, Target
from core.model.images.facts import ImageFacts
from core.store.keys import write_private
from core.store.settings import read_settings, settings_file
from core.support.errors import Refusal, Trouble
from core.support.spelling import counted, name_advice

_POLICIES = {"keeps running": "always", "runs once": "no"}


@dataclass(frozen=True, slots=True)
class Composition:
    """A project that was read, with the `notes` on its files."""

    interview: Interview
    project: Project
    notes: tuple[Note, ...]

    @classmethod
    async def read(cls, interview: Interview) -> Composition:
        project, notes = await read_project(interview.request.compose)
        project, unread = await with_images(project)
        return cls(interview, project, (*notes, *unread))

    @property
    def front(self) -> str:
        """The service that keeps serving HTTPS itself, unless the user gives the domain to a port; or ""."""
        return "" if self.interview.request.web else own_https(self.project)

    @property
    def can_have_domain(self) -> bool:
        return any(web_ports(self.project)) or bool(self.interview.request.web)

    async def convert(self, environment: str, domain: str, platform: str = "") -> tuple[Conversion, Path]:
        """The conversion, and a folder for its secrets in which none would replace another."""
        request, base = self.interview.request, settings_file().absolute().parent / "secrets"
        web = await self._web_port() if domain and not self.front else None
        folder = str(absolute(request.folder))
        target = Target(
            environment, folder, str(base), request.docker, domain, web, read_settings().host_paths, platform
        )
        project = await self._decided((await asyncio.to_thread(convert, self.project, target, {CLUSTER})).undecided)
        secrets = (await asyncio.to_thread(convert, project, target, {CLUSTER})).secrets
        places = (base / (f"{environment}.{number}" if number > 1 else environment) for number in count(1))
        place = next(place for place in places if all(_fits(place / name, text) for name, text in secrets.items()))
        target = replace(target, secrets=portable_path(str(place)))
        return await asyncio.to_thread(convert, project, target, {CLUSTER}), place

    def finish(self, conversion: Conversion, place: Path) -> None:
        """Write the secrets, and tell the differences."""
        for name, text in conversion.secrets.items():
            write_private(place / name, text.encode())
        for note in sorted((*conversion.notes, *self.notes), key=lambda note: (note.subject == ALL, note.subject)):
            if note.weight == "changed":
                self.interview.tell(note.subject, note.text)
            else:
                self.interview.tell(note.subject, f"{note.weight}: {note.text}", "warning")
        if self.front and (domain := self.interview.request.domain):
            text = f"it keeps port 443, and serves {domain} with its own certificate, as under Compose"
            self.interview.tell(self.front, f"to do: {text}; --web SERVICE:PORT serves it in its place", "warning")
        if conversion.secrets:
            files = counted(len(conversion.secrets), "file")
            self.interview.tell(ALL, f"their passwords and keys are in {files} in {portable_path(str(place))}")

    async def _decided(self, keys: Sequence[str]) -> Project:
        """The project with a `restart` for each of these services; a wrong guess might repeat a script for ever."""
        if keys and not self.interview.can_ask:
            fix = 'give each `restart: always` if it keeps running, or `restart: "no"` if it runs once'
            raise Refusal("nothing tells whether it runs once or keeps running", where=", ".join(keys), fix=fix)
        services = dict(self.project.data["services"])
        for key in keys:
            explanation = f"Does {key} keep running, as a server or worker does, or end when its work is done?"
            answer = await self.interview.answer(Inquiry(key, (explanation,), "choice", choices=tuple(_POLICIES)))
            deploy = {
                name: value for name, value in services[key].get("deploy", {}).items() if name != "restart_policy"
            }
            services[key] = services[key] | {"restart": _POLICIES[answer], "deploy": deploy}
        return replace(self.project, data=self.project.data | {"services": services})

    async def _web_port(self) -> tuple[str, int]:
        """A port that the file kept private gets the domain only if the user names it."""
        published, private = web_ports(self.project)
        if requested := self.interview.request.web:
            return self._named_port(requested, [*published, *private])
        if len(likely := [port for port in published if port[1] == 80] or published) == 1:
            return likely[0]
        if not (choices := tuple(f"{key}:{number}" for key, number in (*published, *private))):
            raise Refusal("the Compose file has no port for a domain", fix="name one with --web SERVICE:PORT")
        inquiry = Inquiry("Web port", ("Which port speaks HTTP, and gets the domain?",), "choice", choices=choices)
        return self._named_port(await self.interview.answer(inquiry, "--web"), [])

    def _named_port(self, requested: str, known: list[tuple[str, int]]) -> tuple[str, int]:
        key, _, number = requested.partition(":")
        if key not in (services := self.project.data.get("services") or {}):
            raise Refusal(f"there is no service {key}", fix=name_advice(key, services, "the file's services"))
        if not number and len(own := [port for port in known if port[0] == key]) == 1:
            return own[0]
        if not (number.isascii() and number.isdecimal() and len(number) < 6 and 0 < int(number) < 65536):
            raise Refusal(f"`{requested}` names no single port", fix=f"write {key}:PORT, with the container's number")
        return key, int(number)


async def with_images(project: Project) -> tuple[Project, list[Note]]:
    """The project with what registries tell of its images, and a note about those of which nothing is known."""

    async def read(image: str) -> ImageFacts | None:
        with suppress(Trouble):
            return await registry_facts(image)
        return None

    names = sorted(set(named_images(project)))[:MAX_SERVICES]
    answers = zip(names, await asyncio.gather(*map(read, names)), strict=True)
    project = replace(project, images={name: facts for name, facts in answers if facts})
    unread = ", ".join(name for name in sorted(set(needed_images(project))) if not project.facts(name))
    text = (
        f"no registry has described {unread}: siblings may miss its ports, and `up` prints the line to add for a volume"
    )
    return project, [Note(ALL, "changed", text)] if unread else []


def _fits(file: Path, text: str) -> bool:
    """Another document may rely on a secret that is there already."""
    return not file.exists() or file.read_bytes() == text.encode()
