"""Lines of containers' logs end only at line feeds, and are complete regardless of their length."""

from __future__ import annotations

from core.workloads.docker.log_frames import Frames

ONE, TWO = "2026-01-01T00:00:01.000000001Z", "2026-01-01T00:00:01.000000002Z"


def lines(*frames: str | bytes) -> list[str]:
    assembled = Frames()
    complete_lines = [
        line for frame in frames for line in assembled.add(frame.encode() if isinstance(frame, str) else frame)
    ]
    return [*complete_lines, *assembled.remaining()]


def test_only_line_feeds_end_a_line() -> None:
    text = "10 %\r20 %\u2028next\x0b\x0c\x85 end"
    assert lines(f"{ONE} {text}\n", f"{TWO} \n") == [f"{ONE} {text}", f"{TWO} "]


def test_a_long_line_is_joined_despite_frames_of_the_other_stream() -> None:
    umlaut = "ü".encode()
    first, last = f"{ONE} ".encode() + b"a" * 16383 + umlaut[:1], f"{ONE} ".encode() + umlaut[1:] + b"b\n"
    assert lines(first, f"{TWO} other\n", last) == [f"{TWO} other", f"{ONE} {'a' * 16383}üb"]


def test_text_without_a_line_feed_is_returned_at_the_end() -> None:
    assert lines(f"{ONE} done\n", f"{TWO} bye") == [f"{ONE} done", f"{TWO} bye"]
