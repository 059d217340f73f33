"""Pod addresses: each node owns blocks of the pod network and assigns their addresses in order."""

from __future__ import annotations

import ipaddress
from collections.abc import Iterable


class NoBlock(RuntimeError):
    """The pod network has no free block for another node."""


class PodNetwork:
    """A cluster's pod network, divided into blocks like those of its network plug-in: /26 for Calico, /24 for Flannel.

    `first` is the offset of the first pod address in a block. Both values are replaced by those of the blocks that the
    plug-in assigns.
    """

    def __init__(self, cidr: str, block: int = 26, first: int = 1) -> None:
        self._network = ipaddress.ip_network(cidr)
        self._size = 2 ** (32 - max(block, self._network.prefixlen))
        self._first = first
        self._blocks: dict[str, list[int]] = {}
        self._owners: dict[int, str] = {}
        self._allocated: set[int] = set()
        self._last: dict[str, int] = {}

    def blocks(self, node: str) -> list[str]:
        """The blocks of a node, as networks."""
        prefix = 33 - self._size.bit_length()
        return [f"{ipaddress.ip_address(start)}/{prefix}" for start in self._blocks.get(node, ())]

    def assign_block(self, node: str, cidr: str) -> None:
        """Record a block that the plug-in has assigned to this node, even if another node owned it before.

        `cidr` may include the address of the node's bridge; pod addresses start after it.
        """
        block = ipaddress.ip_interface(cidr)
        start = int(block.network.network_address)
        self._size, self._first = block.network.num_addresses, int(block) - start + 1
        before = self._owners.get(start)
        if before not in (None, node):
            self._blocks[before].remove(start)
            del self._owners[start]
        self._own(node, start)

    def allocate(self, node: str) -> str:
        """Assign a free address of the node's blocks, or of a new block if they are full.

        Raises:
            NoBlock: the pod network has no free block left.
        """
        candidates = [*self._candidates(node)]
        later = [number for number in candidates if number > self._last.get(node, -1)]
        number = next(iter(later or candidates), None)
        if number is None:
            self._own(node, self._free_block())
            return self.allocate(node)
        self._last[node] = number
        self._allocated.add(number)
        return str(ipaddress.ip_address(number))

    def claim(self, node: str, address: str) -> None:
        """Record an address that a pod already has."""
        number = int(ipaddress.ip_address(address))
        base = int(self._network.network_address)
        if number - base in range(self._network.num_addresses):
            self._own(node, number - (number - base) % self._size)
            self._allocated.add(number)

    def release(self, address: str) -> None:
        """Free an address; addresses outside the pod network are ignored."""
        self._allocated.discard(int(ipaddress.ip_address(address)))

    def forget(self, node: str) -> None:
        """Free the blocks of a deleted node."""
        for start in self._blocks.pop(node, ()):
            self._owners.pop(start, None)

    def _own(self, node: str, start: int) -> None:
        if start not in self._owners:
            self._owners[start] = node
            self._blocks.setdefault(node, []).append(start)

    def _candidates(self, node: str) -> Iterable[int]:
        for start in self._blocks.get(node, ()):
            last = self._size - (1 if self._first else 0)
            yield from (n for n in range(start + self._first, start + last) if n not in self._allocated)

    def _free_block(self) -> int:
        base, count = int(self._network.network_address), self._network.num_addresses
        starts = range(base, base + count, self._size)
        start = next((candidate for candidate in starts if candidate not in self._owners), None)
        if start is None:
            raise NoBlock(f"the pod network {self._network} has no free block")
        return start
