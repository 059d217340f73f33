"""Makes the first use of a type by msgspec safe beside other threads.

msgspec 0.22 publishes what it knows about a class before it has examined the fields. A second thread that decodes the
class meanwhile ends the process with a segmentation fault; `tests/unit/test_decodable.py` provokes that moment.
"""

from __future__ import annotations

from threading import RLock
from typing import TypeVar

import msgspec

T = TypeVar("T")

_EXAMINING = RLock()
_EXAMINED: set[object] = set()


def decodable(target: T) -> T:
    """Return the type after msgspec has examined all of it, so that any thread can decode it safely."""
    if target not in _EXAMINED:
        with _EXAMINING:
            msgspec.msgpack.Decoder(target)
            _EXAMINED.add(target)
    return target
