"""Finds the data of local volumes on the machines' disks, independently of the PersistentVolumes.

Every copy that a move makes is stamped with the time and the claim's uid, and the one with the latest stamp is the
data. So neither an interrupted move nor a restored etcd can make an older or an empty directory look current.
"""

from __future__ import annotations

import asyncio
from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from core.cluster.context import ClusterContext
from core.cluster.spec.layout import Node
from core.cluster.volumes.local import LocalVolume, local_volumes
from core.machines.copying import early_directory
from core.machines.directory_trees import Tree, find_trees, new_stamp
from core.support.errors import Trouble

EMPTY_START = 1
"""The stamp time of a directory that replaces lost data, so that the data wins if it turns up again."""

_SSH_TIMEOUT = 30.0


@dataclass(frozen=True, slots=True)
class Survey:
    """A cluster's local volumes, their directories by machine, and why machines that exist could not be inspected."""

    volumes: Sequence[LocalVolume]
    trees: Mapping[str, Mapping[str, Tree]]
    unreachable: Mapping[str, str]

    def copies(self, volume: LocalVolume) -> dict[str, Tree]:
        """The directories that are or were a volume's, by machine."""
        present = {name: trees[volume.directory] for name, trees in self.trees.items() if volume.directory in trees}
        return {name: tree for name, tree in present.items() if name == volume.node or _is_stamped_for(volume, tree)}

    def holder(self, volume: LocalVolume) -> str:
        """The machine with a volume's data; empty if none of those that answered has it."""
        copies = self.copies(volume)
        return max(copies, key=lambda name: (_stamp_time(volume, copies[name]), name == volume.node), default="")

    def early_copies(self, volume: LocalVolume) -> list[str]:
        """The machines on which an interrupted move has left an early copy, one begun while the volume was in use."""
        return [name for name, trees in self.trees.items() if early_directory(volume.directory) in trees]

    def is_unused(self, volume: LocalVolume) -> bool:
        """Whether a volume's node answers, and has no directory for it only because no pod has mounted it yet."""
        return volume.created_on_use and volume.node in self.trees and not volume.withdrawn and not self.holder(volume)

    def next_stamp(self, volume: LocalVolume) -> str:
        """A stamp that is later than those of all copies."""
        return f"{new_stamp(*self.copies(volume).values())} {_claim_uid(volume)}"


def empty_stamp(volume: LocalVolume) -> str:
    """The stamp of a directory that replaces lost data."""
    return f"{EMPTY_START} {_claim_uid(volume)}"


async def survey_volumes(context: ClusterContext) -> Survey:
    """Find the directories of all local volumes on all machines; without such volumes, no machine is asked."""
    volumes = await local_volumes(await context.api())
    directories = sorted({volume.directory for volume in volumes if volume.movable})
    directories += [early_directory(directory) for directory in directories]
    layout = context.blueprint.layout
    nodes = [node for node in (*layout.nodes, *layout.leaving) if node.name in context.machines]
    answers = await asyncio.gather(*(_find_directories(context, node, directories) for node in nodes))
    by_name = {node.name: answer for node, answer in zip(nodes, answers, strict=True)}
    unreachable = {name: answer for name, answer in by_name.items() if isinstance(answer, str)}
    return Survey(
        volumes, {name: answer for name, answer in by_name.items() if not isinstance(answer, str)}, unreachable
    )


async def _find_directories(context: ClusterContext, node: Node, directories: Sequence[str]) -> dict[str, Tree] | str:
    if not context.exists(node):
        return "it is not running or does not answer"
    if not context.is_reachable(node):
        return "it does not answer over SSH"
    try:
        async with asyncio.timeout(_SSH_TIMEOUT):
            return await find_trees(await context.connect(node), directories)
    except (Trouble, OSError) as trouble:
        return str(trouble) or "it does not answer over SSH"


def _claim_uid(volume: LocalVolume) -> str:
    return str((volume.manifest["spec"].get("claimRef") or {}).get("uid", ""))


def _is_stamped_for(volume: LocalVolume, tree: Tree) -> bool:
    """A machine of an inventory may still have a directory of the same name from another cluster."""
    return bool(tree.stamp) and tree.stamp.partition(" ")[2] in ("", _claim_uid(volume))


def _stamp_time(volume: LocalVolume, tree: Tree) -> int:
    return tree.stamped if _is_stamped_for(volume, tree) else 0
