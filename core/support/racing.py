"""The only import of `asyncio.staggered`, which Python has had since 3.8 but does not document.

`staggered_race(attempts, delay)` starts each attempt when the previous one has failed or `delay` seconds have passed,
and returns the first result, its index (None if all fail), and the error of each attempt.
"""

from asyncio.staggered import staggered_race

__all__ = ["staggered_race"]
