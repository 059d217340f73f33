"""One session of random keys, with the arguments SEED and KEYS; `test_random_keys.py` confines it."""

from __future__ import annotations

import asyncio
import gc
import os
import string
import sys
import traceback
from collections.abc import Sequence
from itertools import groupby
from pathlib import Path
from random import Random
from typing import Any

from textual.events import Key
from textual.pilot import Pilot

from core.simulator.client import Client
from tests.simulator.home import Home, document, home_at
from tests.simulator.random_keys.keys import READ, SIZES, draw_keys, draw_pause
from tests.simulator.random_keys.observer import BUG, ObservedApp
from tests.simulator.random_keys.rules import focus_fault
from tests.tui.snapshots import screen_text
from tui.dialogs.confirm import ConfirmScreen
from tui.key_names import key_name
from tui.start import GC_THRESHOLDS

_DOCUMENT = f"""{document()}\
  - kind: DockerStandaloneHost
    name: box
    applications:
      - {{name: page, image: "nginx:1.29", ports: [{{port: 80, scope: public}}], jobs: [{{name: tidy, command: [ls]}}]}}
protected: true
"""
"""Protected, so that most sessions keep a cluster to the end."""

_FAULTS: Sequence[dict[str, Any]] = (
    {"kind": "api-away", "duration": 3},
    {"kind": "pod-crash-loop", "pod": "web", "duration": 15},
    {"kind": "pod-crash-loop", "pod": "coredns", "duration": 15},
    {"kind": "connection-refused", "machine": "gateway-1", "duration": 5},
    {"kind": "etcd-member-down", "machine": "kube-2", "duration": 10},
)
_DEATH = {"kind": "machine-vanished", "machine": "kube-3"}

_CHARACTERS = {key_name(character): character for character in f"{string.punctuation} "}
"""Textual's `key_to_character` lacks `+`, `-`, `/` and `_`, and a prompt passes on a key without a character."""

_ROUND = 100
"""Keys after which Escape must lead home, and something breaks."""

_MAX_ESCAPES = 60
_PATIENCE = 100
"""Tenths of a second for which the user waits for a plan."""

_PLANNING = "comparing the machines"
_STALL_SECONDS = 120


class Session:
    """Types into a console until it has had enough keys, or shows a fault."""

    def __init__(self, app: ObservedApp, pilot: Pilot[None], random: Random, keymap: str) -> None:
        self._app, self._pilot, self._random, self._keymap = app, pilot, random, keymap
        self.typed: list[str] = []

    async def run(self, count: int, simulator: Client) -> None:
        for end in range(_ROUND, count + 1, _ROUND):
            fault = _DEATH if end - _ROUND < count / 2 <= end else self._random.choice(_FAULTS)
            await simulator.request("inject", dict[str, Any], environment="lab", **fault)
            while len(self.typed) < end:
                offered = [offer.action for offer in self._app.main.actions.offers if not offer.refusal]
                for reads, keys in groupby(draw_keys(self._random, offered), READ.__eq__):
                    await (self._read() if reads else self._type(list(keys)))
            await self._go_home()
            await self._pilot.resize_terminal(*self._random.choice(SIZES))

    async def _type(self, keys: Sequence[str]) -> None:
        self.typed += keys
        await self._press(keys, pause := draw_pause(self._random))
        if pause:
            await self._require_focus()

    async def _read(self) -> None:
        for _ in range(_PATIENCE):
            await self._press([], 0.1)
            if _PLANNING not in screen_text(self._app):
                return

    async def _require_focus(self) -> None:
        """The focus may be on its way, but must arrive without another key."""
        for _ in range(_PATIENCE):
            if not (fault := focus_fault(self._app.main)):
                return
            await asyncio.sleep(0.1)
        raise AssertionError(fault)

    async def _press(self, keys: Sequence[str], pause: float) -> None:
        """Send keys as a terminal does; before a pause, the console catches up."""
        app = self._app
        for key in keys:
            app.post_message(Key(key_name(key), key if len(key) == 1 else _CHARACTERS.get(key)))
        async with asyncio.timeout(_STALL_SECONDS):
            while pause and app.is_running and (app.message_queue_size or app._typed or app._settling):
                await asyncio.sleep(0.005)
        await asyncio.sleep(pause)
        assert app.is_running, "the console has crashed"
        assert not app.faults, "\n".join(app.faults)

    async def _go_home(self) -> None:
        await self._press([], 0.02)
        assert BUG not in screen_text(self._app)
        for _ in range(_MAX_ESCAPES):
            if self._is_home():
                return
            top = self._app.screen
            # Escape never throws typed work away.
            keeps_work = isinstance(top, ConfirmScreen) and top.question.title == "Discard your changes?"
            await self._press(["y" if keeps_work else "escape"], 0.02)
        raise AssertionError(f"Escape does not lead home from {self._app.screen_stack}, {self._app.focused}")

    def _is_home(self) -> bool:
        """On the tree; with k9s' keys, a table is home, too."""
        main = self._app.main
        asks = any(prompt.is_on_screen for prompt in main.query("Input"))
        on_table = self._keymap == "k9s" and main.view is not None and not asks
        return self._app.screen is main and (main.focused is main.environments or on_table)


async def _type_into_console(home: Home, random: Random, count: int) -> None:
    keymap = random.choice(["default", "default", "k9s"])
    Path(home.environ["GONDOLIER_CONFIG"]).write_text(f'keymap = "{keymap}"\n')
    app = ObservedApp()
    asyncio.get_running_loop().set_exception_handler(lambda _, context: app.faults.append(_describe(context)))
    async with app.run_test(size=SIZES[0]) as pilot:
        # As in a console that the command opens.
        gc.freeze()
        gc.set_threshold(*GC_THRESHOLDS)
        session = Session(app, pilot, random, keymap)
        try:
            await session.run(count, Client(home.path))
        except BaseException:
            print(
                screen_text(app) if app.screen_stack else "",
                "the last keys:",
                *session.typed[-80:],
                file=sys.__stdout__,
            )
            raise
        finally:
            print(
                f"{len(session.typed)} keys, keymap {keymap}: {dict(sorted(app.counts.items()))}", file=sys.__stdout__
            )


def _describe(context: dict[str, Any]) -> str:
    return "".join([f"{context}\n", *traceback.format_exception(context.get("exception"))])


def main(seed: str, count: int) -> None:
    """Deploy an environment in the working directory, which is also a context of the kubeconfig, and type."""
    with home_at(Path.cwd() / "home") as home:
        home.apply(_DOCUMENT)
        home.run("deploy", "lab")
        Path("kubeconfig").write_text(home.run("kubeconfig", "lab/alpha"))
        os.environ.update(home.environ, KUBECONFIG=str(Path("kubeconfig").absolute()))
        asyncio.run(_type_into_console(home, Random(seed), count))


if __name__ == "__main__":
    main(sys.argv[1], int(sys.argv[2]))
