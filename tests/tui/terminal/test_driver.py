"""The terminal driver's reader, on a separate pseudo-terminal."""

from __future__ import annotations

import os
import pty
import tty
from collections.abc import AsyncIterator
from queue import Queue
from threading import Thread

import pytest
from textual.events import Key, Paste
from textual.message import Message

from tui.terminal.driver import BlockingDriver

TIMEOUT = 10.0


class Reader(BlockingDriver):
    """Reads from a given file and records the messages."""

    def __init__(self, fileno: int) -> None:
        super().__init__(None)
        self.fileno = fileno
        self.messages: Queue[Message] = Queue()

    def process_message(self, message: Message) -> None:
        self.messages.put(message)

    def write(self, data: str) -> None:
        """Discard output."""

    def begin(self) -> Thread:
        """Start reading, as Textual does."""
        self._key_thread = Thread(target=self.run_input_thread)
        self._key_thread.start()
        return self._key_thread

    def key(self) -> str:
        """Wait for the next key."""
        event = self.messages.get(timeout=TIMEOUT)
        assert isinstance(event, Key | Paste)
        return event.key if isinstance(event, Key) else event.text


@pytest.fixture
async def terminal(monkeypatch: pytest.MonkeyPatch) -> AsyncIterator[tuple[Reader, int]]:
    """A driver and the other end of its terminal, for typing."""
    # The driver handles the signals that suspend a program, which is the test runner here.
    monkeypatch.setattr("signal.signal", lambda *arguments: None)
    typed, read = pty.openpty()
    tty.setraw(read)
    with os.fdopen(read, "rb", buffering=0) as keyboard:
        monkeypatch.setattr("sys.__stdin__", keyboard)
        reader = Reader(read)
        yield reader, typed
        reader.disable_input()
    os.close(typed)


async def test_keys_are_reported_and_a_single_escape_is_a_key(terminal: tuple[Reader, int]) -> None:
    reader, typed = terminal
    reader.begin()
    for raw, keys in ((b"a", ["a"]), (b"\x1b", ["escape"]), (b"\x1b[A", ["up"]), ("é".encode(), ["é"])):
        os.write(typed, raw)
        assert [reader.key() for _ in keys] == keys


@pytest.mark.parametrize(
    ("raw", "keys"),
    [
        ("a\x1bl", ["a", "escape", "l"]),
        ("\x1bjjd\r", ["escape", "j", "j", "d", "enter"]),
        ("\x1b?", ["escape", "question_mark"]),
        ("\x1b1\x1b/x", ["escape", "1", "escape", "slash", "x"]),
        ("\x1b:\x1b[A\x1bOPG", ["escape", "colon", "up", "f1", "G"]),
        ("\x1bb\x1b[200~some text\x1b[201~x", ["ctrl+left", "some text", "x"]),
    ],
)
@pytest.mark.parametrize("size", [4096, 1])
async def test_escape_is_a_key_of_its_own_when_others_follow_at_once(
    terminal: tuple[Reader, int], monkeypatch: pytest.MonkeyPatch, raw: str, keys: list[str], size: int
) -> None:
    reader, typed = terminal
    read = os.read
    monkeypatch.setattr("os.read", lambda file, most: read(file, min(size, most)))
    reader.begin()
    os.write(typed, raw.encode())
    assert [reader.key() for _ in keys] == keys


async def test_a_character_that_arrives_in_two_parts_is_one_key(
    terminal: tuple[Reader, int], monkeypatch: pytest.MonkeyPatch
) -> None:
    reader, typed = terminal
    read = os.read
    monkeypatch.setattr("os.read", lambda file, size: read(file, 1))
    reader.begin()
    os.write(typed, "éa".encode())
    assert [reader.key(), reader.key()] == ["é", "a"]


async def test_the_reader_stops_immediately_and_can_start_again(terminal: tuple[Reader, int]) -> None:
    """A program that borrows the terminal must get every key."""
    reader, typed = terminal
    for _ in range(3):
        thread = reader.begin()
        reader.disable_input()
        assert not thread.is_alive()
    reader.begin()
    os.write(typed, b"b")
    assert reader.key() == "b"
