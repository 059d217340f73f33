"""The data of a version that is replaced: when it is copied, which copy is kept, and how it is taken back."""

from __future__ import annotations

import time
from collections.abc import Awaitable, Callable, Mapping, Sequence
from dataclasses import dataclass

from core.engine.consent import WRITES_SINCE
from core.engine.step import Loss, Report
from core.model.schema.container import Application, ClaimVolume, HostPathVolume
from core.support.errors import Refusal, Transient, Trouble
from core.workloads.versions.copies import Disks, Volume
from core.workloads.versions.records import Copy, VersionRecord


@dataclass(frozen=True, slots=True)
class Data:
    """The writable volumes of one unit; `find` returns those of its claims that exist."""

    applications: Sequence[Application]
    find: Callable[[], Awaitable[Sequence[Volume]]]
    disks: Disks
    record: VersionRecord

    async def warnings(self) -> list[str]:
        """What a new image gets no copy of."""
        mounted = (volume for application in self.applications for volume in application.volumes.values())
        paths = sorted(
            {volume.path for volume in mounted if isinstance(volume, HostPathVolume) and not volume.read_only}
        )
        warnings = [f"host path {path} is not copied, so no roll-back brings its data back" for path in paths]
        volumes = await self._wanted()
        obstacle = await self._obstacle(volumes, may_displace=not self.record.returns_to)
        return [_no_copy(volumes, obstacle), *warnings] if obstacle else warnings

    async def planned_copies(self) -> list[tuple[Volume, int]]:
        """The volumes that a new image gets a copy of, with their sizes."""
        volumes = await self._wanted()
        if await self._obstacle(volumes, may_displace=not self.record.returns_to):
            return []
        return [(volume, await self.disks.size(volume, volume.directory)) for volume in volumes]

    async def make_room(self, report: Report, *, may_displace: bool) -> Sequence[Volume]:
        """The volumes that can be copied now, all or none. If need be and allowed, the kept copy gives way."""
        volumes = await self._wanted()
        if obstacle := await self._obstacle(volumes, may_displace=may_displace):
            report(_no_copy(volumes, obstacle), "warning")
            return ()
        if (kept := self.record.kept_copy) and await self.disks.shortage(volumes, [self._free_place()]):
            await self.discard(kept)
            report(f"the copy of {moment(kept.time)} was deleted to make room")
        return volumes

    async def begin_copy(self, volumes: Sequence[Volume]) -> None:
        """Copy volumes that are in use, so that their applications stop only for what changes meanwhile."""
        try:
            await self.disks.begin(volumes, self._free_place())
        except Transient:
            raise
        except Trouble:
            await self.disks.delete(volumes, self._free_place())
            raise

    async def copy(self, volumes: Sequence[Volume], images: Mapping[str, str], report: Report) -> Copy:
        """Complete that copy while nothing writes; the version with these `images` has written them."""
        copy = Copy(dict(images), tuple(volume.name for volume in volumes), self._free_place(), time.time())
        try:
            await self.disks.write(volumes, copy)
        except Transient:
            raise
        except Trouble:
            await self.discard(copy)
            raise
        for volume in volumes:
            report(f"{volume.title} is copied on {volume.machine}")
        return copy

    async def keep(self, copy: Copy) -> None:
        """Make this the copy that a roll-back may take, instead of the one before."""
        former = self.record.kept_copy
        self.record.set_kept_copy(copy)
        if former is not None and former.place != copy.place:
            await self.disks.delete(await self.find(), former.place)

    async def discard(self, copy: Copy) -> None:
        if (kept := self.record.kept_copy) and kept.place == copy.place:
            self.record.set_kept_copy(None)
        await self.disks.delete(await self.find(), copy.place)

    async def why_unusable(self, copy: Copy) -> str:
        """Why a copy cannot be taken back, or ""."""
        volumes = {volume.name: volume for volume in await self.find()}
        for name in copy.claims:
            if (volume := volumes.get(name)) is None:
                return f"{name} is no writable claim of that version"
            if volume.obstacle:
                return f"{volume.title} {volume.obstacle}"
            if not await self.disks.has(volume, copy):
                return f"the copy of {volume.title} is gone, as after a move to another machine"
        return ""

    async def losses(self, copy: Copy) -> list[Loss]:
        """What taking a copy back loses. Raises `Refusal` if that is not possible."""
        if reason := await self.why_unusable(copy):
            raise Refusal(f"the data cannot go back: {reason}", fix="`--keep-data` brings back only the version")
        return [
            Loss(volume.kind, volume.loss, f"{WRITES_SINCE} {moment(copy.time)}: {volume.title} goes back to its copy")
            for volume in await self._volumes_of(copy)
        ]

    async def take_back(self, copy: Copy, report: Report) -> None:
        """Give the volumes, to which nothing writes, the data of a copy; if need be, a later run finishes that."""
        self.record.begin_taking_back(copy)
        for volume in await self._volumes_of(copy):
            await self.disks.give_back(volume, copy)
            report(f"{volume.title} has its data of {moment(copy.time)} again")
        self.record.end_taking_back(copy)

    async def _volumes_of(self, copy: Copy) -> list[Volume]:
        return [volume for volume in await self.find() if volume.name in copy.claims]

    async def _wanted(self) -> list[Volume]:
        mounted = [volume for application in self.applications for volume in application.volumes.values()]
        unwanted = {volume.claim for volume in mounted if isinstance(volume, ClaimVolume) and not volume.keep_copy}
        return [volume for volume in await self.find() if volume.name not in unwanted]

    async def _obstacle(self, volumes: Sequence[Volume], *, may_displace: bool) -> str:
        """Volumes belong together, so it is an obstacle for all if one cannot be copied."""
        if blocked := next((volume for volume in volumes if volume.obstacle), None):
            return f"{blocked.title} {blocked.obstacle}"
        return await self.disks.shortage(volumes, (0, 1) if may_displace else [self._free_place()])

    def _free_place(self) -> int:
        return 1 - kept.place if (kept := self.record.kept_copy) else 0


def moment(seconds: float) -> str:
    """A time of day, with its date unless that is today's."""
    then = time.localtime(seconds)
    return time.strftime("%H:%M %Z" if then[:3] == time.localtime()[:3] else "%Y-%m-%d %H:%M %Z", then)


def _no_copy(volumes: Sequence[Volume], obstacle: str) -> str:
    titles = " and ".join(volume.title for volume in volumes)
    return f"the new image gets no copy of {titles}, so no roll-back brings the data back: {obstacle}"
