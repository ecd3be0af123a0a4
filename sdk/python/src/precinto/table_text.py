"""Parses a published CSV table locally, if the node cannot parse it.

This parser is only a fallback, so add new parsing rules to the node and not here.
"""

from __future__ import annotations

import codecs
import csv
import io
import re
import unicodedata
from collections.abc import Callable, Iterable, Iterator
from itertools import islice
from statistics import median_high
from typing import NamedTuple

from precinto.errors import PrecintoError

_SAMPLE_ROWS = 100
_MAX_LISTED_LINES = 10
_UNREADABLE_HINT = "Upgrade the node and omit `encoding`, or get the file with `tables.read`."
_OTHER_FORMATS = {
    r"PK\x03\x04": "an XLSX or ODS workbook",
    r'\s*(\{\s*["}]|\[\s*([\[\]{"]|[-\w.]+\s*(,|\]\s*\Z)))': "JSON",
    r"\s*<([?!]|.*</)": "XML or HTML",
    r"%PDF-|.*[\0-\x08]": "not text",
}
"""Maps a pattern for the start of a non-CSV file to the format's name in the error message."""


class Line(NamedTuple):
    """A non-empty row, and the numbers of its first and last line."""

    number: int
    last: int
    cells: list[str]

    @property
    def width(self) -> int:
        """Number of cells up to the last one with a value."""
        return max((index for index, cell in enumerate(self.cells, 1) if cell.strip()), default=0)


def fold(heading: str) -> str:
    """Returns the letters and digits of a heading, in lower case and without accents."""
    return "".join(filter(str.isalnum, unicodedata.normalize("NFKD", heading).lower()))


def name_lines(numbers: list[int]) -> str:
    """Formats up to `_MAX_LISTED_LINES` line numbers for a message, such as "line 2" or "lines 2, 3"."""
    more = " and others" if len(numbers) > _MAX_LISTED_LINES else ""
    return (
        ("lines " if len(numbers) > 1 else "line ")
        + ", ".join(map(str, numbers[:_MAX_LISTED_LINES]))
        + more
    )


def read_lines(
    content: bytes, encoding: str, is_heading: Callable[[Line, list[Line]], bool]
) -> tuple[Line, list[Line]]:
    """Returns the heading row and the rows below it.

    A byte order mark overrides `encoding`. `is_heading` gets a row and the rows above it. If it accepts
    no row, the headings are in the first row that is wider than half of the median row.
    """
    lines = list(io.StringIO(_decode(content, encoding), newline=""))
    layouts = []
    # Excel lets a file declare its separator in a first line such as `sep=;`.
    separator_hint = re.match(r'"?sep=([^\w\r\n"])', "".join(lines[:1]), re.IGNORECASE)
    if separator_hint:
        lines[0] = "\n"
    for separator in separator_hint[1] if separator_hint else ",;\t|":
        sample = list(islice(_split(lines, separator), _SAMPLE_ROWS))
        if not sample:
            raise PrecintoError("bad-file", "the table is empty", _UNREADABLE_HINT)
        recognized_heading = next(
            (it for index, it in enumerate(sample) if is_heading(it, sample[:index])), None
        )
        median = median_high(it.width for it in sample)
        heading = recognized_heading or next(it for it in sample if it.width * 2 > median)
        same_width_count = sum(heading.width > 1 and len(it.cells) == len(heading.cells) for it in sample)
        layouts.append(
            ((recognized_heading is not None, same_width_count, heading.width), separator, heading)
        )
    # Prefer the separator that gives a recognized heading, then the most rows of the heading's width, then
    # the widest heading.
    _, separator, heading = max(layouts, key=lambda it: it[0])
    rows = [it for it in _split(lines, separator) if it.number >= heading.number]
    for row in rows:
        if row.last > row.number:
            # Parse a multi-line row again strictly, because a stray quote would swallow the following
            # lines.
            list(_split(lines[row.number - 1 : row.last], separator, first=row.number, strict=True))
    # Drop the heading row, and any repetition of it further down.
    return heading, [it for it in rows if it.cells != heading.cells]


def _decode(content: bytes, encoding: str) -> str:
    if content.startswith(codecs.BOM_UTF8):
        encoding = "utf-8-sig"
    elif content.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)):
        encoding = "utf-16"
    elif content[:8:2] == bytes(4) or content[1:8:2] == bytes(4):
        # Every second byte is zero, which indicates UTF-16 without a byte order mark.
        encoding = "utf-16-le" if content[0] else "utf-16-be"
    start = content[:4096].decode(encoding, "replace")
    for pattern, name in _OTHER_FORMATS.items():
        if re.match(pattern, start, re.DOTALL):
            raise PrecintoError(
                "bad-file", f"the table is {name}, which only a node can read", _UNREADABLE_HINT
            )
    try:
        return content.decode(encoding).rstrip("\x1a")
    except UnicodeDecodeError:
        hint = 'Pass the encoding to `tables.frame`, such as encoding="cp1252", or publish UTF-8.'
        raise PrecintoError("bad-file", f"the table is not valid {encoding}", hint) from None


def _split(lines: Iterable[str], separator: str, *, first: int = 1, strict: bool = False) -> Iterator[Line]:
    reader = csv.reader(lines, delimiter=separator, strict=strict)
    number = first
    try:
        for cells in reader:
            if any(map(str.strip, cells)):
                yield Line(number, first + reader.line_num - 1, cells)
            number = first + reader.line_num
    except csv.Error as error:
        detail = f"cannot read line {number} of the table: {error}"
        raise PrecintoError("bad-file", detail, "Close or remove the quote, and publish again.") from None
