"""Joins screenshots of the console into one SVG that plays them in a loop."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from itertools import accumulate, groupby

_CAPTION = re.compile(r'<text class="t-title".*?</text>')
_CELLS = re.compile(r'<rect fill="(#\w+)" x="([\d.]+)" y="([\d.]+)" width="([\d.]+)" height="([\d.]+)" shape[^>]*>')
_TEXT = re.compile(r'<text class="(t-r\d+)"( .*?</text>)')
_STYLE = re.compile(r"\.(t-r\d+) \{(.*?)\}\s*")
_SCREEN = re.compile(r'<g transform="translate\(9, 41\)"[^>]*>')


@dataclass(frozen=True, slots=True)
class Frame:
    """A screenshot, and the seconds for which it stays."""

    svg: str
    seconds: float


def animation(frames: Sequence[Frame]) -> str:
    """What several frames share is drawn once. A viewer that plays nothing shows the first frame."""
    styles = sorted({style for frame in frames for _, style in _STYLE.findall(frame.svg)})
    colour = Counter(cell[0] for cell in _CELLS.findall(frames[0].svg)).most_common(1)[0][0]
    window, screen = _CAPTION.sub("", _SCREEN.split(frames[0].svg)[0]), _SCREEN.findall(frames[0].svg)[0]
    classes = "".join(f".s{number} {{{style}}}\n" for number, style in enumerate(styles))
    parts = [
        _STYLE.sub("", window).replace("</style>", f"{classes}</style>"),
        *_timed(frames, [_CAPTION.findall(frame.svg) for frame in frames]),
        f'{screen}<rect fill="{colour}" width="100%" height="100%"/><g shape-rendering="crispEdges">',
        *_timed(frames, [_backgrounds(frame, colour) for frame in frames]),
        '</g><g class="t-matrix">',
        *_timed(frames, [_texts(frame, styles) for frame in frames]),
    ]
    return "\n".join([*parts, "</g></g></svg>\n"])


def _backgrounds(frame: Frame, usual: str) -> list[str]:
    """A rectangle for each run of cells in another than the usual colour."""
    rectangles = []
    for (fill, y, height), run in groupby(_CELLS.findall(frame.svg), lambda cell: (cell[0], cell[2], cell[4])):
        cells = [*run]
        x, width = cells[0][1], sum(float(cell[3]) for cell in cells)
        rectangles += [f'<rect fill="{fill}" x="{x}" y="{y}" width="{width:.1f}" height="{height}"/>'] * (fill != usual)
    return rectangles


def _texts(frame: Frame, styles: Sequence[str]) -> list[str]:
    numbers = {name: styles.index(style) for name, style in _STYLE.findall(frame.svg)}
    texts = (f'<text class="s{numbers[name]}"{rest}' for name, rest in _TEXT.findall(frame.svg))
    return [text.replace("&#160;", "\N{NO-BREAK SPACE}") for text in texts]


def _timed(frames: Sequence[Frame], elements: Sequence[Sequence[str]]) -> Iterator[str]:
    """The elements of each frame, in groups of those that are shown in the same frames."""
    *starts, end = 0.0, *accumulate(frame.seconds for frame in frames)
    groups: dict[tuple[str, ...], list[str]] = {}
    for element in dict.fromkeys(element for of_frame in elements for element in of_frame):
        groups.setdefault(tuple("inline" if element in each else "none" for each in elements), []).append(element)
    for displays, group in groups.items():
        turns = [next(run) for _, run in groupby(zip(displays, starts, strict=True), lambda turn: turn[0])]
        values, times = ";".join(value for value, _ in turns), ";".join(f"{start / end:.4f}" for _, start in turns)
        switch = f'calcMode="discrete" values="{values}" keyTimes="{times}" dur="{end:.1f}s" repeatCount="indefinite"'
        yield f'<g display="{displays[0]}"><animate attributeName="display" {switch}/>{"".join(group)}</g>'
