"""What a tag points to in its registry, and on a machine. A tag has a digest only after the fault `tag-moved`."""

from __future__ import annotations

import hashlib
from dataclasses import dataclass
from typing import TYPE_CHECKING

from core.model.schema.image_names import full_name

if TYPE_CHECKING:
    from core.simulator.machine.machine import Machine


@dataclass(frozen=True, slots=True)
class Tags:
    """Each method returns "REGISTRY/REPOSITORY@DIGEST", or nothing for a tag without a digest."""

    machine: Machine

    def published(self, image: str) -> str:
        """What a pull gets now."""
        name = full_name(image)
        if "@" in name:
            return name
        moves = sum(
            fault.applies_to(self.machine, "") and name == full_name(fault.text("image") or name)
            for fault in self.machine.world.faults.all()
            if fault.kind == "tag-moved"
        )
        digest = hashlib.sha256(f"{name} {moves}".encode()).hexdigest()
        return f"{name.rpartition(':')[0]}@sha256:{digest}" if moves else ""

    def pull(self, image: str) -> str:
        """Have containerd pull an image: its tag moves on the machine, too, and the former image stays."""
        if pinned := self.published(image):
            self.machine.record.digests |= {full_name(image): pinned, pinned: pinned}
            self.machine.save()
        return pinned

    def held(self, image: str) -> str:
        """What containerd has under this name."""
        return self.machine.record.digests.get(full_name(image), "")
